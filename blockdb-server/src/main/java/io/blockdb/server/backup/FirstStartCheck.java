package io.blockdb.server.backup;

import io.blockdb.base.DaemonThreads;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Options;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.db.copies.CopyList;
import io.blockdb.io.FileSystem;
import io.blockdb.server.backup.BackupConflict.Kind;
import io.blockdb.server.backup.BackupDecision.Action;
import io.blockdb.server.backup.BackupDecision.Standing;
import io.blockdb.server.backup.BackupFinding.Plain;
import io.blockdb.server.config.BackupSettings;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a data directory with its continuous backup before the server serves it, and carries out the
 * {@link BackupDecision}. This detects a directory that was restored, replaced by an older copy, or lost.
 * {@link LateStartCheck} compares again once the server runs.
 *
 * <p>Not thread-safe.
 */
public final class FirstStartCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FirstStartCheck.class);
    private static final long TIMEOUT_SECONDS = 15;

    /**
     * The timeout for reading the backup at an ordinary restart, which an outage of the bucket must not delay for long.
     */
    private static final long RESTART_TIMEOUT_SECONDS = 3;

    private final ServerConfig config;
    private final BackupState state;
    private final Path directory;
    private final FileSystem files;

    /** The backup's bucket, or null if no backup is configured. */
    private final @Nullable Bucket bucket;

    private final Standing standing;

    /** Whether this is an ordinary restart: the directory has used this backup before, and has no recorded conflict. */
    private final boolean ordinaryRestart;

    private boolean endRead;
    private Optional<BackupEnd> end = Optional.empty();

    public FirstStartCheck(ServerConfig config, BackupState state) throws IOException {
        this.config = config;
        this.state = state;
        this.directory = state.directory();
        this.files = state.environment().files();
        this.bucket = state.environment().bucket();
        this.standing = bucket != null && files.exists(directory.resolve("ledger")) ? state.standing() : Standing.NEW;
        this.ordinaryRestart =
                standing == Standing.CONTINUED && state.conflict().kind() == Kind.NONE;
    }

    /** Checks the directory of a standalone server, before it is opened for writing. */
    public void checkDirectory(Options options) throws BackupRefusedException {
        try {
            if (bucket == null) {
                if (MemberFiles.ledgerId(directory) == null) {
                    checkNewDatabase(Kind.REFUSED);
                }
            } else if (!ordinaryRestart
                    || (end(bucket).isPresent() && end.orElseThrow().isAfterLastClose(files, directory))) {
                BackupFinding found = compare(bucket, 0, options);
                decide(standing, found, Kind.REFUSED);
                if (found == Plain.MATCHING) {
                    state.recordMatch();
                    state.lag().recordBackupEnd(end.orElseThrow().time());
                }
            }
        } catch (BackupRefusedException rejection) {
            throw rejection;
        } catch (NoDatabaseException e) {
            checkNewDatabase(Kind.REFUSED);
        } catch (IOException e) {
            // The server opens the database next, and reports the actual problem.
            LOG.debug("{} was not compared with its backup: {}", directory, e.toString());
            decide(standing, Plain.UNKNOWN, Kind.REFUSED);
        }
    }

    /**
     * Checks a cluster member's directory before it is opened, but only if the directory records that the cluster must
     * not start. Without this check, the member would serve until a leader has compared again. Other members are not
     * checked, because they get missing blocks from the cluster.
     */
    public void checkMember(Options options) throws BackupRefusedException {
        if (bucket == null || state.conflict().kind() != Kind.REFUSED) {
            return;
        }
        try {
            if (config.get(ClusterSettings.SHARDS) == 1) {
                decide(standing, compare(bucket, 0, options), Kind.REFUSED);
            } else {
                // One shard is not enough to assess a fork of the whole database, so the start is allowed only if all
                // shards match.
                decide(standing, allShardsMatch(bucket, options) ? Plain.MATCHING : Plain.UNKNOWN, Kind.REFUSED);
            }
            if (state.conflict().kind() == Kind.REFUSED) {
                state.record(Kind.NONE, "");
            }
        } catch (BackupRefusedException rejection) {
            throw rejection;
        } catch (NoDatabaseException e) {
            state.record(Kind.REFUSED_AS_FOUNDER, state.conflict().reason());
        } catch (IOException e) {
            LOG.warn("{} was not compared with its backup: {}", directory, e.toString());
            decide(standing, Plain.UNKNOWN, Kind.REFUSED);
        }
    }

    private boolean allShardsMatch(Bucket backupBucket, Options options) throws IOException {
        for (int shard = 0; shard < config.get(ClusterSettings.SHARDS); shard++) {
            if (files.exists(directoryOf(shard)) && compare(backupBucket, shard, options) != Plain.MATCHING) {
                return false;
            }
        }
        return true;
    }

    /**
     * Checks a ledger from which this member is about to form a Raft group. A member does that only if no other member
     * has more blocks of the ledger.
     */
    public void checkLedger(int shard, BlockDb database) throws IOException {
        boolean empty = database.engine().publishedBlocks() == 0;
        if (shard == 0 && empty) {
            checkNewDatabase(Kind.REFUSED_AS_FOUNDER);
        } else if (bucket != null && !empty && standing != Standing.CONTINUED) {
            // If the directory has used the backup before, only the leader compares later. A cluster recovery records
            // its data loss only after this check, which would therefore reject it.
            decide(Standing.NEW, compare(bucket, shard, database), Kind.REFUSED_AS_FOUNDER);
        }
    }

    private void checkNewDatabase(Kind refusal) throws BackupRefusedException {
        Bucket named = bucket;
        if (named != null) {
            Optional<Plain> found = read(named, () -> ContinuousBackup.isIn(named) ? Plain.UNRELATED : Plain.ABSENT);
            decide(Standing.EMPTY, found.orElse(Plain.UNKNOWN), refusal);
        }
        LOG.info("Creating a new database in {}", directory);
    }

    /**
     * Carries out the {@link BackupDecision}: records any conflict, and throws if the server must not continue.
     *
     * @param refusal the kind of conflict to record in that case
     */
    private void decide(Standing own, BackupFinding found, Kind refusal) throws BackupRefusedException {
        BackupDecision decision = BackupDecision.of(directory, own, state.conflict(), found);
        if (decision.action() == Action.REFUSE) {
            state.record(refusal, decision.reason());
            throw new BackupRefusedException(decision.reason());
        }
        if (decision.action() == Action.SERVE_WITHOUT_BACKUP) {
            if (config.clustered()) {
                state.record(Kind.DIVERGED, decision.reason()); // The leader compares again later.
            } else {
                state.recordDivergenceAtStart(decision.reason());
            }
            LOG.warn("{}", decision.reason());
        }
    }

    private Path directoryOf(int shard) {
        return shard == 0 ? directory : directory.resolve("shards").resolve(Integer.toString(shard));
    }

    private BackupFinding compare(Bucket backupBucket, int shard, Options options) throws IOException {
        try (BlockDb database = BlockDb.open(directoryOf(shard), options.withReadOnly(true))) {
            if (standing == Standing.CONTINUED) {
                database.engine().requireWhole(); // A corrupt ledger is served read-only, uncompared.
            }
            return compare(backupBucket, shard, database);
        }
    }

    private BackupFinding compare(Bucket backupBucket, int shard, BlockDb database) throws IOException {
        long blocks = database.engine().publishedBlocks();
        BackupEnd found = blocks == 0 ? null : end(backupBucket).orElse(null);
        if (found == null) {
            return Plain.UNKNOWN;
        }
        if (shard == 0 && found.isOf(database.engine().ledgerId())) {
            mergeCopies(found.copies(), database);
        }
        return BackupFinding.of(
                backupBucket,
                BackupSettings.encryption(config),
                found,
                new BackupFinding.Database(
                        List.of(new ComparedLedger(shard, blocks, database.shardBackups()::frames)),
                        database.shard()::breakList,
                        database.principals()::list));
    }

    /**
     * Merges the continuous backup's list of snapshot backups into the data directory's list. That must happen now,
     * because nothing reads the old backup's list once the operator switches to a new URL.
     */
    private void mergeCopies(CopyList copies, BlockDb database) {
        try {
            database.shardBackups().updateCopies(config.get(ClusterSettings.NODE_ID), copies);
        } catch (IOException e) {
            LOG.warn("the list of snapshot backups could not be loaded from the continuous backup: {}", e.getMessage());
        }
    }

    private Optional<BackupEnd> end(Bucket from) {
        if (!endRead) {
            end = read(from, () -> ContinuousBackup.endOf(from, BackupSettings.encryption(config)));
            endRead = true;
        }
        return end;
    }

    /**
     * Reads from the bucket on another thread, with a timeout, because a mount or a connection may hang. Returns empty
     * if the read fails or times out.
     */
    private <T> Optional<T> read(Bucket from, Task<T> reading) {
        long seconds = ordinaryRestart ? RESTART_TIMEOUT_SECONDS : TIMEOUT_SECONDS;
        try {
            return Optional.of(Task.later(work -> DaemonThreads.start("blockdb-backup-end", work), reading)
                    .orTimeout(seconds, TimeUnit.SECONDS)
                    .join());
        } catch (CompletionException e) {
            Throwable cause = Task.cause(e);
            LOG.warn(
                    "the server cannot tell yet whether the continuous backup {} is ahead of it: {}",
                    from.url(),
                    cause instanceof TimeoutException ? "no answer in " + seconds + " seconds" : cause.getMessage());
            return Optional.empty();
        }
    }
}
