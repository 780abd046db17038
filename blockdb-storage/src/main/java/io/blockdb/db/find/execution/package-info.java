/**
 * Executes queries, and keeps the secondary indexes up to date.
 *
 * <p>{@code QueryExecution} runs a query with {@code IndexSearch} if an index applies, and otherwise scans the table.
 * {@code TopHitsCollector} builds the page of results. {@code SearchBudget} enforces the scan limit, and
 * {@code IndexWorkBudget} abandons an index that costs more than a table scan.
 *
 * <p>{@code FieldIndexes} owns the indexes. They are derived from the ledger by {@code FieldIndexUpdater}, in the
 * background or when a query needs them. {@code UniqueLookup} serves the uniqueness check of writes,
 * {@code FieldIndexEraser} removes erased values, and {@code FieldIndexVerifier} compares the indexes with the ledger.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.find.execution;

import org.jspecify.annotations.NullMarked;
