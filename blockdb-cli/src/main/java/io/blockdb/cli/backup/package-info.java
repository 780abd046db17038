/**
 * The commands that create, verify and restore backups. The work is done in {@code io.blockdb.db.backup} and
 * {@code io.blockdb.db.restore}; this package parses options and reports results.
 *
 * <p>{@link BackupCommand} writes a snapshot backup. Continuous backups are written by a server:
 * {@link BackupVerifyCommand} checks one, and {@link BackupNewKeyCommand} generates its encryption key.
 * {@link RestoreCommand} restores either kind, which {@link BackupLocation} distinguishes, and checks its signatures
 * against the {@link BackupKeys}. Afterwards, {@link SigningAdvice} and {@link ProtectionAdvice} list what the operator
 * must still do.
 */
@NullMarked
package io.blockdb.cli.backup;

import org.jspecify.annotations.NullMarked;
