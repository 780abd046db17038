package io.blockdb.server.ledgers;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasureCopies;
import io.blockdb.server.node.MemberErasureStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Erases values and writes backups. Backups go to the one directory that the configuration names, so that a caller cannot
 * choose where the server writes.
 *
 * <p>Threading: any thread; one backup at a time.
 */
public final class MaintenanceService {
    /** Excludes names that lead out of the directory, and hidden files. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

    private final Node node;
    private final @Nullable Path backups;
    private final @Nullable ClusterBackup ofShards;
    private final BackupTask continuous;
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * An erasure that this member has carried out.
     *
     * @param commit its entry
     * @param copies where the value may remain
     * @param members how far each member is; empty without a cluster
     * @param backupPending whether the continuous backup may still have the value; null if there is none
     */
    public record ErasureSummary(
            Commit commit,
            ErasureCopies copies,
            List<MemberErasureStatus> members,
            @Nullable Boolean backupPending) {}

    /**
     * A backup.
     *
     * @param directory where it is
     * @param report what it has
     */
    public record Backup(Path directory, BackupReport report) {}

    MaintenanceService(Node node, @Nullable Path backups, BackupTask continuous) {
        NodeShards shards = node.shards();
        this.node = node;
        this.backups = backups;
        this.continuous = continuous;
        this.ofShards = shards == null ? null : new ClusterBackup(shards);
    }

    /**
     * Erases the value of an entry.
     *
     * @param patience how long to wait for the other members and the continuous backup
     */
    public ErasureSummary erase(
            LedgerTarget target, TableName table, byte[] key, long sequence, String reason, Duration patience)
            throws IOException {
        Node ledger = node.ledger(target.shard());
        BlockDb db = ledger.database();
        Commit commit =
                ledger.erase(table, key, sequence, reason, target.guard().confirmAdmin());
        // Copies of the value may have been erased after it.
        long last =
                Math.max(commit.sequence() + commit.entries() - 1, db.engine().newestErasure());
        long begin = System.nanoTime();
        List<MemberErasureStatus> members = ledger.awaitErased(commit, patience);
        continuous.awaitErased(target.shard(), last, patience.minusNanos(System.nanoTime() - begin));
        return new ErasureSummary(
                commit,
                db.copiesOf(sequence),
                members,
                continuous.isOn() ? continuous.isPending(target.shard(), last) : null);
    }

    /** Writes a backup of all ledgers. One ledger needs no majority for that, but a leader confirms the right. */
    public Backup backup(AccessGuard guard, String name) throws IOException {
        guard.now().requireAdmin();
        if (!node.leaderId().isEmpty()) {
            String unused = guard.confirmAdmin();
        }
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("name must be 1 to 100 letters, digits, dots, dashes and underscores,"
                    + " beginning with a letter or digit, is '" + name + "'");
        }
        if (backups == null) {
            throw new StoreException(
                    ErrorCode.CONFLICT,
                    "this server writes no backups: set backup_dir in [database] of its configuration");
        }
        if (!running.compareAndSet(false, true)) {
            throw new RunningException("backup");
        }
        try {
            Files.createDirectories(backups);
            Path target = backups.resolve(name).toAbsolutePath().normalize();
            return new Backup(
                    target,
                    ofShards != null
                            ? ofShards.write(target)
                            : node.database().backup(target, BackupOptions.DEFAULT, (done, total) -> {}));
        } finally {
            running.set(false);
        }
    }
}
