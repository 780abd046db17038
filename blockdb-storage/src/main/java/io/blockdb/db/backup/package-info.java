/**
 * Writes and checks backups.
 *
 * <p>{@code Backup} copies one ledger into a directory, and {@code CutBackup} all shards. {@code BucketWriter} writes
 * the continuous backup, {@code BucketMaintainer} packs and repairs it, and {@code BucketAudit} checks it.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.backup;

import org.jspecify.annotations.NullMarked;
