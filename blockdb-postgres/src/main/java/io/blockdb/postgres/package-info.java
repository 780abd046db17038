/**
 * Connects BlockDB and PostgreSQL. The package {@code follow} records the changes of PostgreSQL in the ledger, and
 * {@code mirror} copies the ledger to PostgreSQL. The caller supplies a {@code LedgerServer} and a {@code Reporter},
 * and prints each {@code Report}. The module is a part of the command line, and no API.
 *
 * <p>Most of its tests drive the command line against a real PostgreSQL, so they are in the module system-tests, in the
 * package io.blockdb.system.postgres.
 */
@NullMarked
package io.blockdb.postgres;

import org.jspecify.annotations.NullMarked;
