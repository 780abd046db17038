/**
 * Replicates BlockDB tables to a PostgreSQL schema, where they can be queried with SQL, and checks that replica.
 *
 * <p>{@code MirrorJob} is the entry point, and reconnects after failures. {@code Mirror} reads the change stream
 * ({@code MirrorFeed}), and writes each entry as a row ({@code RowWriter}). It commits the rows together with the
 * stream position ({@code MirrorCatalog}), so each entry is copied exactly once. {@code MirroredTable} defines the
 * views, which have a {@code FieldColumn} for each top-level JSON field.
 *
 * <p>Erasures are applied to the replica too, and {@code ErasedRows} preserves them across a rebuild.
 * {@code MirrorCheck} compares the rows and definitions with the ledger.
 */
@NullMarked
package io.blockdb.postgres.mirror;

import org.jspecify.annotations.NullMarked;
