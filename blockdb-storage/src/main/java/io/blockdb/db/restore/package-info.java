/**
 * Creates a data directory from a backup, and verifies it before it can be opened. Only the ledgers are restored, and
 * the indexes are rebuilt.
 *
 * <p>{@code BackupRestore} restores the snapshot backup of one ledger, {@code CutRestore} that of all shards, and
 * {@code BucketRestore} a continuous backup. Each works in a temporary directory inside the target, which
 * {@code RestoreTarget} manages, so an interrupted restore leaves nothing that opens as a database.
 *
 * <p>A point-in-time recovery or a salvage omits later blocks, but must not undo their erasures, legal holds, retention
 * periods and revocations. {@code LedgerRestoreWriter} writes the blocks and repeats the later erasures, with
 * {@code LiftedHolds} releasing the holds that would forbid them. {@code LaterProtections} collects the other
 * protections, {@code ProtectionPlan} turns them into batches, and {@code ProtectionCarrier} commits those through a
 * {@code RestoredLedger}. For an abandoned fork, {@code ForkCommands} generates the equivalent CLI commands instead.
 * docs/internals/decisions/copies.md gives the reasons.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.restore;

import org.jspecify.annotations.NullMarked;
