/**
 * The PostgreSQL connector: log-based change data capture from a logical replication slot (pgoutput) into the ledger.
 *
 * <p><b>Problem.</b> Logical decoding reports no rows for DDL such as a table rewrite, so a user's next change would
 * seem to include the migration's effects. The connector guarantees that an entry attributed to a user shows only what
 * that transaction changed, or else has a <i>mark</i> in its author, such as "may include a migration". Apart from
 * placeholders for unknown values, no entry shows a row that never existed.
 *
 * <p><b>Terms.</b> The <i>position</i> is the LSN up to which the ledger has all commits. A <i>part</i> is as much of a
 * transaction as fits into one batch. A table is <i>in doubt</i> while its records may differ from its rows, for
 * example during its initial load, or after a migration, a recording gap or a change with unknown values. Its records
 * are then <i>stale</i> until they are known to be <i>fresh</i> again. The <i>watermark</i> is the source time up to
 * which all changes are recorded.
 *
 * <h2>Steps and crash recovery</h2>
 *
 * <p>{@code Connector} runs these steps. Before them, {@code FollowSetup} stores a position with LSN 0, creates the
 * slot, and stores its LSN. After a crash in between, it drops the slot and creates it again.
 * <ol>
 *   <li><b>Receive.</b> {@code ChangeStream} delivers a committed transaction, and {@code TransactionAssembler} reads
 *       it to its commit, to determine the author. Nothing is stored yet, so after a crash the slot sends it again.
 *   <li><b>Detect migrations.</b> {@code MigrationWatcher} reads the definition of each changed table in a snapshot
 *       that includes the transaction. A difference that could hide changed rows puts the table in doubt, which is
 *       stored before the change. After a crash before that, the same difference is found again.
 *   <li><b>Check the old row.</b> For each change that {@code SourceTransaction} applies, {@code PreviousVersionCheck}
 *       determines whether the ledger has the row's previous version. If not, that version is written first with the
 *       connector as author, or the change is marked if it is unknown. Writing the previous version does not count the
 *       change as applied, so after a crash the change is replayed against the corrected record.
 *   <li><b>Write.</b> {@code LedgerWriter} writes a part's rows, its transaction record and the position in one atomic
 *       batch. Only then is the position confirmed to the slot. After a crash before the confirmation, the slot resends
 *       transactions, and those before the position are skipped. Inside a transaction of several parts, the position
 *       counts the applied changes, and the connector resumes after them.
 *   <li><b>Compare.</b> Between transactions, {@code Comparisons} has {@code TableRepair} read each table in doubt in
 *       chunks, and write the differences with the connector as author (an incremental snapshot). A marker committed to
 *       the WAL after each chunk orders it against the stream. After a crash, the written differences remain, but the
 *       table is still in doubt and all its records are stale, so its comparison starts over.
 *   <li><b>Record coverage.</b> {@code SourceClock} records the watermark, and {@code TableBreaks} derives the
 *       recording gaps, which are written no later than the table states that imply them. A crash therefore leaves at
 *       worst an older watermark, never a stored state without its gap. On the server, {@code service.BreakReader} adds
 *       both to query results.
 * </ol>
 *
 * <h2>Invariants</h2>
 * <ol>
 *   <li><b>Each change is applied exactly once.</b> Several changes of a key within one part become their net effect
 *       ({@code NetEffect}). Each batch of changes is conditional on the previous position ({@code LedgerWriter}), and
 *       the slot is confirmed only up to a position that BlockDB has acknowledged. A restart needs only the ledger and
 *       the slot ({@code FollowIT#randomChangesArriveExactlyOnceWhileEachProgramIsKilled}).
 *   <li><b>Changes are routed by OID,</b> never by name, so a rename loses none ({@code MigrationWatcher#nameOf}).
 *   <li><b>A migration is detected before any later change of its table is written</b>
 *       ({@code MigrationWatcher#awaitVisible}, {@code FollowHistoryTest#aChangeWaitsUntilQueriesSeeItsMigration}).
 *   <li><b>Unless its table is in doubt, each record equals its row at the position,</b> except that it may lack
 *       appended columns that are null ({@code SourceDefinition#isContinuedBy}). Erased rows, outbox events, excluded
 *       or hashed columns, and records that another client has written are exempt. {@code FollowCheck} compares all
 *       rows with their records, after it has run steps 1 to 3 for pending changes against a {@code LedgerOverlay} in
 *       memory.
 *   <li><b>In a table in doubt, only fresh records are trusted</b> ({@code Freshness}). No TOAST value is carried over
 *       from a stale record. An update or delete of a stale record is marked, unless the WAL has the whole old row, or
 *       the record is erased ({@code PreviousVersionCheck#ofOldRow}).
 *   <li><b>A chunk never overwrites a change.</b> It is applied only after the stream has passed its marker, and only
 *       to stale keys and unknown values ({@code TableRepair#apply}).
 *   <li><b>A comparison ends only when no record is stale or has unknown values</b> ({@code TableRepair#step}), apart
 *       from events whose rows have left their outbox, or when the table was dropped. A new cause of doubt, like a
 *       restart, makes all records stale again.
 *   <li><b>An erased value does not come back.</b> Each write is conditional on the record that it replaces
 *       ({@code RowWrite#resolve}). A comparison that could meet an erased row under a new key halts, for that table
 *       only ({@code FollowRowsTest#rewrittenKeysDoNotBringAnErasedValueBack}).
 *   <li><b>No outbox insert in the stream is dropped.</b> If its key already has a record, it gets the next free
 *       derived key ({@code PreviousVersionCheck#freeEventKey}, {@code FollowEventsTest}). The exception, as in any
 *       table, is a row without a usable key, which causes a recording gap ({@code SourceTransaction#skip}).
 *   <li><b>No attribution is dropped or moved to another user.</b> All messages of a transaction determine its author
 *       ({@code TransactionAuthor}), and its transaction records keep them ({@code PartClaims},
 *       {@code FollowAuthorsTest}).
 *   <li><b>No loss is silent.</b> Up to the watermark, each change of a table that is not in doubt is in the ledger, or
 *       lies in a recording gap ({@code FollowHistoryTest#eachChangeHasItsTrueUserOrLiesInAGap}).
 *   <li><b>A stalled connector holds no table lock.</b> {@code ChunkReader} takes and releases its lock within one
 *       request, so a comparison blocks only DDL, for at most one chunk
 *       ({@code FollowHistoryIT#aSuspendedFollowerKeepsNoLock}).
 * </ol>
 *
 * <p><b>Threads.</b> The thread that calls {@code Connector#run} applies all changes, and makes all writes to BlockDB.
 * {@code ChangeStream} has a reader thread, which also sends the confirmations, and {@code ChunkReader} reads the next
 * chunk in a short-lived thread while the previous one is written. An advisory lock admits one connector of each name.
 *
 * <p><b>Tests.</b> {@code FollowHistoryTest} checks the whole history against {@code HistoryOracle} under random writes
 * and migrations, and {@code FollowHistoryIT} does so while killing the connector. The rationale and the rejected
 * alternatives are in docs/internals/decisions/follow.md.
 */
@NullMarked
package io.blockdb.postgres.follow;

import org.jspecify.annotations.NullMarked;
