package io.blockdb.server.backup;

import io.blockdb.base.DaemonThreads;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.copies.CopyList;
import io.blockdb.server.config.BackupSettings;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.Task;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses to serve a restored directory whose continuous backup is ahead, because the later blocks may erase values.
 *
 * <p>It needs no marker. No backup has the file in which a server records that it has continued a URL. So the check runs at
 * each start until that has happened, also after a write from the command line, or a restore by an older release. If the
 * bucket cannot be read, the server starts, and {@link LateStartCheck} compares later.
 *
 * <p>Threading: one thread at a time.
 */
public final class FirstStartCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FirstStartCheck.class);
    private static final long PATIENCE_SECONDS = 15;

    private final ServerConfig config;
    private final Path directory;

    /** Null if there is nothing to check. */
    private final @Nullable Bucket bucket;

    private @Nullable BackupEnd end;

    public FirstStartCheck(ServerConfig config) throws IOException {
        this.config = config;
        this.directory = config.get(DatabaseSettings.DATA_DIR);
        Bucket named = Files.exists(directory.resolve("ledger")) ? config.backupBucket() : null;
        if (named != null) {
            NodeBackupHost.requireNoRefusal(directory, named.url());
        }
        this.bucket = named == null || NodeBackupHost.hasSeen(directory, named.url()) ? null : named;
    }

    /** Checks the directory of a single server, before it is opened for writing. */
    public void checkDirectory(Options options) throws BackupRefusedException {
        if (bucket == null) {
            return;
        }
        try (BlockDb database = BlockDb.open(directory, options.withReadOnly(true))) {
            checkLedger(0, database);
        } catch (BackupRefusedException ahead) {
            if (!Files.exists(directory.resolve("PAST"))) {
                throw ahead;
            }
            // The operator has asked for the past, and such a server is not ready.
            LOG.warn("{}", ahead.getMessage());
        } catch (IOException e) {
            // The server opens it next, and reports what is wrong.
            LOG.debug("{} was not compared with its backup: {}", directory, e.toString());
        }
    }

    /** Checks one ledger. A member does that only if no other one has more blocks of it. */
    public void checkLedger(int shard, BlockDb database) throws IOException {
        long blocks = database.engine().publishedBlocks();
        if (bucket == null || blocks == 0) {
            return;
        }
        if (end == null) {
            end = readEnd(bucket);
        }
        if (shard == 0 && end.isOf(database.engine().ledgerId())) {
            keep(end.copies(), database);
        }
        end.requireNotAhead(shard, blocks, database.shardBackups()::frames);
    }

    /** If the operator goes on with a new URL, nothing reads this list again. */
    private void keep(CopyList copies, BlockDb database) {
        try {
            database.shardBackups().updateCopies(config.get(ClusterSettings.NODE_ID), copies);
        } catch (IOException e) {
            LOG.warn("the list of backup copies was not taken from the continuous backup: {}", e.getMessage());
        }
    }

    /** Reads in another thread, because a mount or a connection may hang. */
    private BackupEnd readEnd(Bucket from) {
        CompletableFuture<BackupEnd> reading = Task.later(
                work -> DaemonThreads.start("blockdb-backup-end", work),
                () -> ContinuousBackup.endOf(from, BackupSettings.encryption(config)));
        try {
            return reading.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            Throwable cause = Task.cause(e);
            LOG.warn(
                    "the server starts, but cannot tell yet whether the continuous backup {} is ahead of it: {}",
                    from.url(),
                    cause instanceof TimeoutException
                            ? "no answer in " + PATIENCE_SECONDS + " seconds"
                            : cause.getMessage());
            return new BackupEnd(from.url(), List.of(), CopyList.EMPTY);
        }
    }
}
