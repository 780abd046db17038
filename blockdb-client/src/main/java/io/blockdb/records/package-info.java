/**
 * Stores Java objects and their history in an embedded database or on a server. Start with
 * {@link io.blockdb.records.Ledger}, which returns the {@link io.blockdb.records.Records} of each table. This package
 * only converts calls, results and failures; the database validates every write. {@code Records} and the relay both
 * access it through a {@code Backend}.
 *
 * <h2>Reading changes</h2>
 *
 * <p>A query reads one or more {@code Selection}s: a record, a table, or the rows that belong to one entity.
 * {@code ChangeReader} merges their changes, and {@code PastReader} lists their state at a time. Both use the engine's
 * activity log and diff, and add no index. {@code SourceCommits} finds each change's commit time and reason in the
 * batch that the relay wrote. {@code ChangesTest} runs them on each kind of database.
 *
 * <h2>Outbox relay</h2>
 *
 * <p>An application cannot commit atomically to both its JDBC database, the <i>source</i>, and BlockDB.
 * {@link io.blockdb.records.Outbox} solves this with a transactional outbox: a polling {@link io.blockdb.records.Relay}
 * sends each row at least once, and the ledger deduplicates. The relay keeps no durable state of its own, and takes no
 * lock, so several may run at once.
 * <ol>
 *   <li><b>Add.</b> Just before the application commits, {@code Outbox#add} inserts its writes as one row with a random
 *       id. After a crash, the row exists exactly if the transaction committed.
 *   <li><b>Read.</b> {@code RowMover} reads up to 1,000 of the oldest committed rows. This changes nothing, so after a
 *       crash the next attempt reads them again.
 *   <li><b>Check.</b> The source must be bound to this ledger, and {@code LossCheck} looks up the markers whose ids
 *       step 6 last stored. If one is missing, as after a restore, {@code LossCheck} writes a recording gap, and
 *       delivery stops until a newer backup is restored or the operator accepts the loss. The gap's key is
 *       deterministic, so repeating this step after a crash records the loss once.
 *   <li><b>Write.</b> {@code Markers} writes each row as one batch, which ends with a deduplication <i>marker</i>: a
 *       put of the row's id, on the condition that this key is absent. A delete of a record that the ledger lacks is
 *       only noted in the marker. After a crash, the ledger has the whole batch or none of it. The row is sent again,
 *       and counts as delivered if its marker exists.
 *   <li><b>Sync.</b> {@code Backend#sync} makes the markers durable, and with them their batches. If BlockDB lost an
 *       acknowledged batch in a crash before this step, the attempt fails, and the row is still in the outbox to be
 *       sent again.
 *   <li><b>Delete.</b> In one SQL transaction, {@code OutboxTable#delete} removes the rows, and stores the id of each
 *       shard's newest marker. It does nothing if another relay has deleted rows since step 2. After a crash before its
 *       commit, the rows are sent again and deduplicated.
 * </ol>
 *
 * <p>About once a minute, unless the source has never had a row, an attempt runs step 3 even if there are no rows, and
 * ends by recording the source's watermark. A crash before that only leaves the watermark older than necessary.
 *
 * <h2>Rows from Hibernate</h2>
 *
 * <p>The Hibernate library reads each written SQL row before and after its transaction's changes, and adds the new
 * state with hashes of the old. A large transaction becomes several outbox rows. Before step 4, {@code RowComparison}
 * compares the hashes with the ledger's record. If they differ, the batch also gets a recording gap, and a warning in
 * the reference of its end user. Until the table's initial load has finished, a missing record normally causes only the
 * warning. These writes are conditional on the compared versions, and every attempt compares again.
 *
 * <h2>Invariants</h2>
 * <ul>
 *   <li>Each committed row is written exactly once, and no other row is. {@code Markers#writeOnce} deduplicates, and
 *       {@code OutboxTable} reads only with READ COMMITTED.
 *   <li>The writes of one record arrive in commit order, provided that the application holds that record's row lock in
 *       step 1. The comment of {@code RowMover} gives the argument.
 *   <li>A row is deleted only after its marker is durable ({@code RowMover#syncAndDelete}). A rejected row is never
 *       skipped, and blocks the rows behind it, except for independent ones that were sent with it.
 *   <li>A source delivers to only one ledger ({@code RowMover#requirePairing}), and delivers nothing after a detected
 *       loss until the markers are restored, or the loss is both recorded and accepted ({@code LossCheck#run}).
 * </ul>
 *
 * <h2>Threads and tests</h2>
 *
 * <p>Each relay has one thread that runs the attempts and all their SQL. Calls to the ledger run on a pool of up to 32
 * threads, so that closing the relay can interrupt them without interrupting a JDBC driver.
 *
 * <p>{@code OutboxTest} crashes or overtakes a relay at each call to the ledger, and {@code OutboxSourcesTest} kills
 * relay processes. {@code RelayLossTest} covers step 3, and {@code RowOutboxTest} the comparison. The rejected
 * alternatives are in docs/internals/decisions/outbox.md, and the formats in docs/internals/formats.md.
 */
@NullMarked
package io.blockdb.records;

import org.jspecify.annotations.NullMarked;
