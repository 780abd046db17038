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
 * Compares a data directory with its continuous backup before it is served, and carries out the {@link BackupDecision}.
 * The directory may have been restored, replaced by an older copy, or lost. {@link LateStartCheck} compares again once
 * the server runs.
 *
 * <p>Threading: one thread at a time.
 */
public final class FirstStartCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FirstStartCheck.class);
    private static final long PATIENCE_SECONDS = 15;

    /** An outage of the bucket must not hold up an ordinary restart for long. */
    private static final long RESTART_PATIENCE_SECONDS = 3;

    private final ServerConfig config;
    private final BackupState state;
    private final Path directory;
    private final FileSystem files;

    /** Null if there is nothing to check. */
    private final @Nullable Bucket bucket;

    private final Standing standing;

    /** Whether the directory has continued the backup, and knows of no conflict. */
    private final boolean ordinary;

    private boolean endRead;
    private Optional<BackupEnd> end = Optional.empty();

    public FirstStartCheck(ServerConfig config, BackupState state) throws IOException {
        this.config = config;
        this.state = state;
        this.directory = state.directory();
        this.files = state.environment().files();
        this.bucket = state.environment().bucket();
        this.standing = bucket != null && files.exists(directory.resolve("ledger")) ? state.standing() : Standing.NEW;
        this.ordinary = standing == Standing.CONTINUED && state.conflict().kind() == Kind.NONE;
    }

    /** Checks the directory of a single server, before it is opened for writing. */
    public void checkDirectory(Options options) throws BackupRefusedException {
        try {
            if (bucket == null) {
                if (MemberFiles.ledgerId(directory) == null) {
                    checkNewDatabase(Kind.REFUSED);
                }
            } else if (!ordinary
                    || (end(bucket).isPresent() && end.orElseThrow().isAfterLastClose(files, directory))) {
                BackupFinding found = compare(bucket, 0, options);
                decide(standing, found, Kind.REFUSED);
                if (found == Plain.MATCHING) {
                    state.recordMatch();
                    state.lag().recordBackupEnd(end.orElseThrow().time());
                }
            }
        } catch (BackupRefusedException refused) {
            throw refused;
        } catch (NoDatabaseException e) {
            checkNewDatabase(Kind.REFUSED);
        } catch (IOException e) {
            // The server opens it next, and reports what is wrong.
            LOG.debug("{} was not compared with its backup: {}", directory, e.toString());
            decide(standing, Plain.UNKNOWN, Kind.REFUSED);
        }
    }

    /**
     * Checks the directory of a member whose cluster was refused. Otherwise it would serve until a leader has compared
     * again. Any other member may lack blocks, because it gets them from the cluster.
     */
    public void checkMember(Options options) throws BackupRefusedException {
        if (bucket == null || state.conflict().kind() != Kind.REFUSED) {
            return;
        }
        try {
            if (config.get(ClusterSettings.SHARDS) == 1) {
                decide(standing, compare(bucket, 0, options), Kind.REFUSED);
            } else {
                // One shard says too little about a fork of the whole database, so only a match of all ends the
                // refusal.
                decide(standing, allShardsMatch(bucket, options) ? Plain.MATCHING : Plain.UNKNOWN, Kind.REFUSED);
            }
            if (state.conflict().kind() == Kind.REFUSED) {
                state.record(Kind.NONE, "");
            }
        } catch (BackupRefusedException refused) {
            throw refused;
        } catch (NoDatabaseException e) {
            state.record(Kind.REFUSED_AS_FOUNDER, state.conflict().reason());
        } catch (IOException e) {
            LOG.warn("{} was not compared with its backup: {}", directory, e.toString());
            decide(standing, Plain.UNKNOWN, Kind.REFUSED);
        }
    }

    private boolean allShardsMatch(Bucket with, Options options) throws IOException {
        for (int shard = 0; shard < config.get(ClusterSettings.SHARDS); shard++) {
            if (files.exists(directoryOf(shard)) && compare(with, shard, options) != Plain.MATCHING) {
                return false;
            }
        }
        return true;
    }

    /** Checks a ledger from which a member forms a group. It does that only if no other one has more blocks of it. */
    public void checkLedger(int shard, BlockDb database) throws IOException {
        boolean empty = database.engine().publishedBlocks() == 0;
        if (shard == 0 && empty) {
            checkNewDatabase(Kind.REFUSED_AS_FOUNDER);
        } else if (bucket != null && !empty && standing != Standing.CONTINUED) {
            // A recovery records its loss only after this check, so the leader judges a directory that has continued
            // the backup.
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

    /** @param refusal what to record if the server must not go on */
    private void decide(Standing own, BackupFinding found, Kind refusal) throws BackupRefusedException {
        BackupDecision decision = BackupDecision.of(directory, own, state.conflict(), found);
        if (decision.action() == Action.REFUSE) {
            state.record(refusal, decision.reason());
            throw new BackupRefusedException(decision.reason());
        }
        if (decision.action() == Action.SERVE_WITHOUT_BACKUP) {
            if (config.clustered()) {
                state.record(Kind.DIVERGED, decision.reason()); // The leader judges what the cluster has committed.
            } else {
                state.recordDivergenceAtStart(decision.reason());
            }
            LOG.warn("{}", decision.reason());
        }
    }

    private Path directoryOf(int shard) {
        return shard == 0 ? directory : directory.resolve("shards").resolve(Integer.toString(shard));
    }

    private BackupFinding compare(Bucket with, int shard, Options options) throws IOException {
        try (BlockDb database = BlockDb.open(directoryOf(shard), options.withReadOnly(true))) {
            if (standing == Standing.CONTINUED) {
                database.engine().requireWhole(); // A damaged ledger is served for reading.
            }
            return compare(with, shard, database);
        }
    }

    private BackupFinding compare(Bucket with, int shard, BlockDb database) throws IOException {
        long blocks = database.engine().publishedBlocks();
        BackupEnd found = blocks == 0 ? null : end(with).orElse(null);
        if (found == null) {
            return Plain.UNKNOWN;
        }
        if (shard == 0 && found.isOf(database.engine().ledgerId())) {
            keep(found.copies(), database);
        }
        return BackupFinding.of(
                with,
                BackupSettings.encryption(config),
                found,
                new BackupFinding.Database(
                        List.of(new ComparedLedger(shard, blocks, database.shardBackups()::frames)),
                        database.shard()::breakList,
                        database.principals()::list));
    }

    /** If the operator goes on with a new URL, nothing reads this list again. */
    private void keep(CopyList copies, BlockDb database) {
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

    /** Reads in another thread, because a mount or a connection may hang. Empty if that fails. */
    private <T> Optional<T> read(Bucket from, Task<T> reading) {
        long seconds = ordinary ? RESTART_PATIENCE_SECONDS : PATIENCE_SECONDS;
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
