/**
 * Keeps the history of PostgreSQL tables.
 *
 * <p><b>The rule.</b> An entry under a user's name shows only what that transaction changed, or is marked. No entry
 * shows a row that never existed. The application does not wait for the follower, except that DDL may wait for one
 * chunk.
 *
 * <p>{@code Connector} drives it, in one thread. Changes go from {@code ChangeStream} through
 * {@code TransactionAssembler} and {@code SourceTransaction} to {@code LedgerWriter}. {@code MigrationWatcher} notices
 * migrations, {@code PreviousVersionCheck} decides about marks, and {@code Comparisons} repairs and copies tables
 * between transactions. The check runs the same classes over a {@code LedgerOverlay} in memory.
 *
 * <p>These invariants keep the rule:
 *
 * <ol>
 *   <li><b>Exactly once.</b> Each batch writes the {@code Position}, on the condition that nobody else has. The slot is
 *       confirmed only up to a durable position. A restart needs nothing but the ledger and the slot.
 *   <li><b>A table is its id.</b> Names decide nothing in the stream, so a rename loses no change.
 *   <li><b>Notice before writing.</b> A change is applied only after a reading of its table's {@code SourceDefinition}
 *       that sees its transaction. Any difference that could hide changed rows starts a {@code Doubt}, which is durable
 *       first.
 *   <li><b>Outside a doubt, each record is its row at the position.</b> It may only lack appended columns that are
 *       null.
 *   <li><b>Inside a doubt, only fresh records are.</b> {@code Freshness} says which. No value of a stale record is
 *       carried over. A change of one is marked, unless the log has the whole old row. That row is then written first,
 *       under the follower's name.
 *   <li><b>A chunk never overwrites a change.</b> It is applied after a watermark that follows it, and only to stale
 *       keys.
 *   <li><b>A doubt ends only when no record is stale or incomplete.</b> A restart or a new cause makes all of them
 *       stale again.
 *   <li><b>An erased value does not come back.</b> Each write depends on the record that it replaces. A comparison that
 *       could meet an erased row under a new key halts, and only for its table.
 *   <li><b>No inserted event is dropped.</b> If its key has a record, it gets the next free derived {@code RowKey}.
 *   <li><b>No claim is dropped or moved.</b> All messages of a transaction decide its author, and its records keep
 *       them.
 *   <li><b>No loss is silent.</b> Up to the time that {@code SourceClock} has recorded, the ledger has each change of a
 *       table without a doubt, or one of its {@code TableBreaks} covers the change.
 *   <li><b>No lock depends on this process.</b> {@code ChunkReader} takes and frees it within one request.
 * </ol>
 *
 * <p>docs/internals/decisions/follow.md has the reasons.
 */
@NullMarked
package io.blockdb.postgres.follow;

import org.jspecify.annotations.NullMarked;
