/**
 * Integrates BlockDB with PostgreSQL, in both directions. The change data capture connector (package {@code follow})
 * records PostgreSQL's changes in the ledger through logical replication. The mirror (package {@code mirror})
 * replicates ledger tables to PostgreSQL, where they can be queried with SQL. The comment of {@code follow} describes
 * the connector's design, and defines the terms that the other packages use.
 *
 * <p>The connector and the mirror access BlockDB only through a {@code LedgerServer}, and report to the user only
 * through a {@code Reporter}. The caller supplies both, and prints each {@code Report}. The module belongs to the
 * command line, and is not a public API.
 *
 * <p>Most of its tests run the command line against a real PostgreSQL server, so they are in the module system-tests,
 * in the package io.blockdb.system.postgres.
 */
@NullMarked
package io.blockdb.postgres;

import org.jspecify.annotations.NullMarked;
