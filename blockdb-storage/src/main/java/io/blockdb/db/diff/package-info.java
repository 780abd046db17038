/**
 * Diffs and the audit trail: what has changed between two points in time, and who changed it.
 *
 * <p>{@code DiffExecution} finds the keys that changed between two {@code DiffBound} positions, through the index or
 * with {@code WrittenKeys} through the ledger. {@code ChangeBuilder} derives each key's change from its revisions, and
 * a verifying client applies the same rules to receipts. {@code LargeValues} loads large values last.
 *
 * <p>{@code ActivityScan} lists single entries, newest first, and {@code AdminChange} describes the administrative
 * ones. Both kinds of query resolve author filters with {@code AuthorSearch}, and describe their scope with
 * {@code SearchSummary}.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.diff;

import org.jspecify.annotations.NullMarked;
