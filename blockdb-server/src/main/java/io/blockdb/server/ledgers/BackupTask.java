package io.blockdb.server.ledgers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.server.config.BackupSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the continuous backup in a thread of its own, while this node leads. It reads from the ledgers and keeps no queue,
 * so a bucket that fails costs neither time nor space. The other members ask the bucket only how far an erasure is.
 *
 * <p>Threading: any thread.
 */
public final class BackupTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupTask.class);

    private static final long RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** Between two rounds while somebody waits for an erasure, or a cut needs a later one. */
    private static final long HURRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A server keeps one time stamp an hour, so it is enough to look for new ones this often. */
    private static final long STAMPS_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long the last upload may hold up a server that stops. */
    private static final long CLOSE_MILLIS = 3000;

    private final Node node;
    private final ServerConfig config;
    private final Bucket dataDirectory;
    private final @Nullable Thread thread;

    private volatile boolean leads;
    private volatile boolean closing;
    private volatile String stopped = "";
    private volatile String problem = "";
    private volatile long erasuresLeft;

    /** The bucket has all that was written before this time, or since this node leads if that is later. */
    private volatile long completeNanos;

    @GuardedBy("this")
    private List<Long> erasedBelow = List.of();

    /** How many threads wait for an erasure or a round. */
    @GuardedBy("this")
    private int waiting;

    @GuardedBy("this")
    private long rounds;

    /** After a failure, no erasure is tried before this time. Only the thread uses these. */
    private long eraseAtNanos = System.nanoTime();

    private String eraseProblem = "";
    private long stampsAtNanos = System.nanoTime();

    /** Begins to work, if the settings name a bucket. */
    public BackupTask(Node node, ServerConfig config) {
        this.node = node;
        this.config = config;
        this.dataDirectory = Buckets.open(
                config.get(DatabaseSettings.DATA_DIR).toAbsolutePath().toString(), Map.of());
        BackupFeed feed = BackupFeed.of(node);
        Bucket bucket = config.backupBucket();
        if (bucket == null) {
            thread = null;
        } else {
            ContinuousBackup backup =
                    new ContinuousBackup(bucket, config.get(BackupSettings.LOCK), feed.shards(), feed.cuts());
            thread = new Thread(() -> run(backup), "blockdb-backup");
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Adds the metrics and the warning of the backup. */
    public void bindTo(Metrics metrics, Warnings warnings) {
        warnings.derive("backup", this::problem);
        metrics.gauge("blockdb_backup_enabled", "1 if a continuous backup is configured.", () -> isOn() ? 1 : 0);
        metrics.gauge("blockdb_backup_active", "1 if this server writes the continuous backup.", () -> leads ? 1 : 0);
        metrics.gauge(
                "blockdb_backup_stopped",
                "1 if the continuous backup has stopped until the server starts again.",
                () -> stopped.isEmpty() ? 0 : 1);
        metrics.gauge(
                "blockdb_backup_lag_seconds",
                "Age of the newest moment that the continuous backup has in full.",
                () -> (double) lag().toMillis() / 1000);
        metrics.gauge(
                "blockdb_backup_pending_erasures",
                "Erased values that the continuous backup has yet to remove.",
                () -> leads ? (double) erasuresLeft : 0);
    }

    /** Whether a backup is configured. */
    public boolean isOn() {
        return thread != null;
    }

    /** Whether this node writes the backup now. */
    public boolean isActive() {
        return leads;
    }

    /** Whether only a new start with other settings helps. */
    public boolean hasStopped() {
        return !stopped.isEmpty();
    }

    /** What is wrong, as a sentence; empty if nothing is. */
    public String problem() {
        return stopped.isEmpty() ? problem : stopped;
    }

    /** Writes that are older than this are in the backup. Zero unless this node writes it. */
    public Duration lag() {
        return leads ? Duration.ofNanos(System.nanoTime() - completeNanos) : Duration.ZERO;
    }

    /** Whether the bucket may still have the value that the entry with a sequence has erased. */
    synchronized boolean isPending(int shard, long erasure) {
        return isOn() && (erasedBelow.isEmpty() || erasedBelow.get(shard) <= erasure);
    }

    /** Waits until an erasure is no longer pending, or the time is over. */
    void awaitErased(int shard, long erasure, Duration patience) {
        await(() -> !isPending(shard, erasure), patience);
    }

    /** Waits until {@link #isPending} knows what the leader has done before this call, or the time is over. */
    synchronized void refresh(Duration patience) {
        long wanted = rounds + 2; // The next one may have begun already.
        await(() -> leads || hasEnded(wanted), patience);
    }

    private synchronized boolean hasEnded(long round) {
        return rounds >= round;
    }

    private synchronized void await(BooleanSupplier done, Duration patience) {
        long deadline = System.nanoTime() + patience.toNanos();
        waiting++;
        notifyAll();
        try {
            while (isOn() && !done.getAsBoolean() && !closing && !hasStopped() && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            waiting--;
        }
    }

    private void run(ContinuousBackup backup) {
        long interval = config.get(BackupSettings.INTERVAL).toNanos();
        long retry = 0;
        for (boolean last = false; !last && !hasStopped(); ) {
            long begin = System.nanoTime();
            last = closing;
            long pause = interval;
            try {
                pause = round(backup, begin) ? interval : Math.min(interval, HURRY_NANOS);
                report(leads ? eraseProblem : "");
                retry = 0;
            } catch (BackupRefusedException refused) {
                stopped =
                        "the continuous backup has stopped: " + refused.getMessage() + ". Then start the server again";
                LOG.error("{}", stopped);
            } catch (IOException | RuntimeException | OutOfMemoryError failure) {
                report("the continuous backup fails, and is tried again: " + text(failure));
                retry = Math.min(RETRY_NANOS_MAX, Math.max(Math.min(interval, HURRY_NANOS), 2 * retry));
                pause = retry;
                begin = System.nanoTime();
            }
            erasuresLeft = backup.erasuresLeft();
            if (!endRound(backup.erasedBelow(), begin, pause)) {
                return;
            }
        }
    }

    /** Returns false if the next round should come at once. */
    private boolean round(ContinuousBackup backup, long begin) throws IOException {
        boolean open = node.opened().isDone();
        boolean leader = open && node.leaderId().equals(node.nodeId());
        if (leader && !leads) {
            completeNanos = begin;
            backup.forget();
        }
        leads = leader;
        if (!leader) {
            if (open && isAwaited()) {
                backup.follow();
            }
            return open;
        }
        if (!backup.copy()) {
            return false;
        }
        completeNanos = begin;
        if (begin - eraseAtNanos >= 0) {
            erase(backup);
        }
        if (closing || begin - stampsAtNanos >= 0) {
            stampsAtNanos = begin + STAMPS_NANOS;
            backup.copyStamps(dataDirectory);
        }
        return true;
    }

    /** A bucket that refuses to delete must not hold up the blocks. */
    private void erase(ContinuousBackup backup) {
        try {
            backup.erase();
            eraseProblem = "";
        } catch (IOException failure) {
            long pause = eraseProblem.isEmpty() ? 0 : RETRY_NANOS_MAX;
            eraseAtNanos = System.nanoTime() + pause;
            eraseProblem = "the continuous backup cannot remove an erased value, and tries again: " + text(failure);
        }
    }

    private static String text(Throwable failure) {
        return failure.getClass() == IOException.class || failure instanceof Bucket.RefusedException
                ? Objects.toString(failure.getMessage())
                : failure.toString();
    }

    private void report(String now) {
        if (now.isEmpty() != problem.isEmpty() && !closing) {
            if (now.isEmpty()) {
                LOG.info("the continuous backup no longer fails on this server");
            } else {
                LOG.warn("{}", now);
            }
        }
        problem = now;
    }

    private synchronized boolean isAwaited() {
        return waiting > 0;
    }

    /** Publishes the result, and waits for the next round. Returns false if the thread was interrupted. */
    private synchronized boolean endRound(List<Long> erased, long begin, long pause) {
        erasedBelow = erased;
        rounds++;
        notifyAll();
        try {
            while (!closing) {
                long left = begin + (waiting > 0 ? Math.min(pause, HURRY_NANOS) : pause) - System.nanoTime();
                if (left <= 0) {
                    break;
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            return !Thread.currentThread().isInterrupted();
        } catch (InterruptedException e) {
            return false;
        }
    }

    /** Uploads the last blocks if that is quick. The next start or the next leader uploads what is left. */
    @Override
    public void close() {
        synchronized (this) {
            closing = true;
            notifyAll();
        }
        if (thread != null) {
            try {
                thread.join(CLOSE_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            thread.interrupt();
        }
    }
}
