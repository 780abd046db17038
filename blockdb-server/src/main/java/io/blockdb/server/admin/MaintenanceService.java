package io.blockdb.server.admin;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.KeyRange;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.copies.CopyList;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.backup.ClusterBackup;
import io.blockdb.server.backup.MemberCopies;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.service.Consistency;
import io.blockdb.service.Entry;
import io.blockdb.service.ErasedRecord;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.KeyChange;
import io.blockdb.service.LocalStore;
import io.blockdb.service.Maintenance;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreException;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Erases values, rotates signing keys and writes snapshot backups. Backups go only to the configured directory, so that
 * a caller cannot choose where the server writes.
 *
 * <p>Threading: thread-safe. Only one backup runs at a time.
 */
public final class MaintenanceService {
    /**
     * The default timeout for which an erasure waits for the other members and the continuous backup. It is shorter
     * than the clients' timeout.
     */
    public static final Duration ERASE_PATIENCE = Duration.ofSeconds(10);

    /** Matches a valid backup name. It excludes path traversal and hidden files. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

    private final Node node;
    private final @Nullable Path backups;
    private final @Nullable ClusterBackup clusterBackup;
    private final BackupTask continuous;
    private final ErasureResumption resumption;
    private final RemainingCopies remaining;
    private final CrossShardRenames renames;
    private final AtomicBoolean backupRunning = new AtomicBoolean();

    MaintenanceService(Node node, @Nullable Path backups, BackupTask continuous, ProofService proofs) {
        NodeShards shards = node.shards();
        this.node = node;
        this.backups = backups;
        this.continuous = continuous;
        this.resumption = new ErasureResumption(node);
        this.remaining = new RemainingCopies(node, continuous);
        this.renames = new CrossShardRenames(proofs);
        this.clusterBackup = shards == null ? null : new ClusterBackup(shards);
    }

    /**
     * Returns the maintenance operations on a ledger, restricted to the caller's permissions. A backup always covers
     * all ledgers.
     */
    public Maintenance of(LedgerTarget target) {
        return new Guarded(target);
    }

    /** Validates a snapshot backup's name, and returns its directory. Throws if snapshot backups are disabled. */
    public Path directory(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("name must be 1 to 100 letters, digits, dots, dashes and underscores,"
                    + " beginning with a letter or digit, is '" + name + "'");
        }
        if (backups == null) {
            throw new StoreException(
                    ErrorCode.CONFLICT,
                    "snapshot backups are disabled on this server: set backup_dir in [database] of its configuration");
        }
        return backups.resolve(name).toAbsolutePath().normalize();
    }

    private final class Guarded implements Maintenance {
        private final LedgerTarget target;

        Guarded(LedgerTarget target) {
            this.target = target;
        }

        @Override
        public ErasedValue erase(
                TableName table, byte[] key, long sequence, String reason, String author, @Nullable Duration timeout)
                throws IOException {
            Node ledger = node.ledger(target.shard());
            CopyList before = continuous.copies().refresh();
            Commit commit = ledger.erase(table, key, sequence, reason, confirmed(author));
            ErasureCopies copies = withWarnings(ledger.database().copiesOf(sequence), table, key, sequence);
            return awaitOthers(commit, copies, before, timeout);
        }

        @Override
        public ErasedRecord eraseRevisions(
                TableName table,
                byte[] key,
                RevisionScope scope,
                String reason,
                String author,
                @Nullable Duration timeout)
                throws IOException {
            CopyList before = continuous.copies().refresh();
            ErasedRevisions done =
                    node.ledger(target.shard()).eraseRevisions(table, key, scope, reason, confirmed(author));
            Commit last = done.last();
            if (last == null) {
                return new ErasedRecord(
                        done.erased(), done.remaining(), null, done.copies().warnings());
            }
            ErasureCopies copies = withWarnings(done.copies(), table, key, 0);
            return new ErasedRecord(
                    done.erased(), done.remaining(), awaitOthers(last, copies, before, timeout), copies.warnings());
        }

        /**
         * Adds warnings about copies of an erased value that a single ledger cannot detect, such as those in other
         * shards or on other members. The storage engine's warnings about continuous backups are replaced with the
         * server's own.
         *
         * @param from a lower bound on the sequence numbers of the erased values
         */
        private ErasureCopies withWarnings(ErasureCopies copies, TableName table, byte[] key, long from)
                throws IOException {
            Node ledger = node.ledger(target.shard());
            List<String> warnings = new ArrayList<>();
            if (clusterBackup != null) {
                warnings.addAll(renames.warnings(target, ledger.database(), table, key));
            }
            warnings.addAll(copies.warnings());
            warnings.removeAll(continuous.warningsWithoutServer());
            StoreSnapshot now =
                    Task.await(new LocalStore(ledger).read(ReadPoint.NOW.consistency(Consistency.EVENTUAL, 0)));
            Entry oldest = now.history(table, key, from, 1, 0).revisions().get(0);
            warnings.addAll(remaining.warnings(target.shard(), oldest.requirePlace()));
            return new ErasureCopies(copies.quarantined(), copies.backups(), warnings);
        }

        /** Confirms that the caller is an admin, and returns the author string to record in the ledger. */
        private String confirmed(String author) throws IOException {
            return Author.parse(author).through(target.guard().confirmAdmin()).toString();
        }

        /**
         * Waits until the other members and the continuous backup have erased the value, and returns their status. One
         * timeout covers both waits.
         */
        private ErasedValue awaitOthers(
                Commit commit, ErasureCopies copies, CopyList before, @Nullable Duration timeout) throws IOException {
            Duration effectiveTimeout = Objects.requireNonNullElse(timeout, ERASE_PATIENCE);
            Node ledger = node.ledger(target.shard());
            // Also wait for later erasures, which may have removed copies of the value.
            long last = Math.max(
                    commit.sequence() + commit.entries() - 1,
                    ledger.database().engine().newestErasure());
            long begin = System.nanoTime();
            MemberCopies.Named named = continuous.copies().complete(before, copies.backups());
            List<ErasedValue.Member> members = ledger.awaitErased(commit, effectiveTimeout);
            continuous.awaitErased(target.shard(), last, effectiveTimeout.minusNanos(System.nanoTime() - begin));
            return new ErasedValue(
                    commit,
                    new ErasureCopies(copies.quarantined(), named.backups(), copies.warnings()),
                    members,
                    continuous.isOn() ? continuous.isPending(target.shard(), last) : null,
                    named.members());
        }

        @Override
        public List<String> resumeErasure(boolean dryRun, String author) throws IOException {
            String ahead = continuous.whyAhead();
            if (ahead != null) {
                throw new RefusedException(
                        RefusedException.Reason.RETAINED, List.of(), "the erasure is not resumed, because " + ahead);
            }
            return resumption.resume(dryRun, confirmed(author));
        }

        @Override
        public KeyRotation changeKey(KeyChange change, String author) throws IOException {
            return node.ledger(target.shard()).rotateKey(change, confirmed(author));
        }

        @Override
        public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept) throws IOException {
            return node.ledger(target.shard()).reportStolenKey(keyId, kept, confirmed(""));
        }

        /**
         * Writes a snapshot backup. Without shards, this also works without a quorum. The caller's admin role is
         * therefore confirmed with the leader only if there is one.
         */
        @Override
        public BackupReport backup(Path name, BackupOptions options, CopyProgress progress) throws IOException {
            target.guard().now().requireAdmin();
            if (!node.leaderId().isEmpty()) {
                String unused = target.guard().confirmAdmin();
            }
            Path directory = directory(name.toString());
            target.guard().logRead("backup", null, KeyRange.all());
            if (!backupRunning.compareAndSet(false, true)) {
                throw new RunningException("backup");
            }
            try {
                Files.createDirectories(directory.getParent());
                return clusterBackup != null
                        ? clusterBackup.write(directory)
                        : node.database()
                                .backup(
                                        directory,
                                        new BackupOptions(options.withKeys(), options.link(), node.watermark()),
                                        progress);
            } finally {
                backupRunning.set(false);
                continuous.copies().announce(); // An unfinished backup of shards also contains values.
            }
        }
    }
}
