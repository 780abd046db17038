/**
 * Backup, restore, repair and the export of proofs.
 *
 * <p>{@code Backup}, {@code BackupRestore} and {@code DatabaseRepair} work with directories, and {@code CutBackup} and
 * {@code CutRestore} with all shards. {@code BucketWriter}, {@code BucketAudit} and {@code BucketRestore} make, check
 * and restore the continuous backup, and {@code BucketMaintenance} packs and repairs it.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.backup;

import org.jspecify.annotations.NullMarked;
