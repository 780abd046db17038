/**
 * Access control: principals with their roles and grants, and the passwords and API tokens that authenticate them.
 *
 * <p>Everything here is pure: it uses no files, clocks, random numbers or threads. {@code db.Principals} stores
 * principals in the ledger; the server authenticates requests.
 */
@NullMarked
package io.blockdb.access;

import org.jspecify.annotations.NullMarked;
