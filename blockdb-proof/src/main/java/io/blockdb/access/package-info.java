/**
 * The value types of role-based access control.
 *
 * <p>A {@link io.blockdb.access.Principal} is a user or service account. It has {@link io.blockdb.access.Grant}s, each
 * of which gives it a {@link io.blockdb.access.Role} for one table or for all. It authenticates with a password
 * ({@link io.blockdb.access.PasswordHash}), an API token ({@link io.blockdb.access.ApiToken} and
 * {@link io.blockdb.access.TokenText}), or a single sign-on {@link io.blockdb.access.Identity}. A principal can also
 * represent a {@link io.blockdb.access.Group}, whose members then receive its grants.
 *
 * <p>This package uses no files, clocks, random numbers or threads. {@code db.Principals} stores principals in the
 * ledger, and the server authenticates requests.
 */
@NullMarked
package io.blockdb.access;

import org.jspecify.annotations.NullMarked;
