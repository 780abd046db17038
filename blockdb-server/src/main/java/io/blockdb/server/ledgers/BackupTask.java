package io.blockdb.server.ledgers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.server.config.BackupSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the continuous backup as a duty, while this node leads. It reads from the ledgers and keeps no queue,
 * so a bucket that fails costs neither time nor space. The other members ask the bucket only how far an erasure is.
 *
 * <p>Threading: any thread.
 */
public final class BackupTask implements AutoCloseable {
    /** Between two rounds while somebody waits for an erasure, or a cut needs a later one. */
    private static final Duration HURRY = Duration.ofMillis(200);

    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

    /** Signing a large ledger for the first time is one long step. */
    private static final Duration STUCK_AFTER = Duration.ofMinutes(30);

    /** A server keeps one time stamp an hour, so it is enough to look for new ones this often. */
    private static final long STAMPS_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long the last upload may hold up a server that stops. */
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(3);

    private final Node node;
    private final Duration interval;
    private final Bucket dataDirectory;

    /** Null if the settings name no bucket. */
    private final @Nullable ContinuousBackup backup;

    private final Duty copying;

    /** Its steps are part of those of {@link #copying}. A bucket that refuses to delete must not hold up the blocks. */
    private final Duty erasing;

    private volatile boolean leads;
    private volatile boolean closing;
    private volatile String stopped = "";
    private volatile long erasuresLeft;

    /** The bucket has all that was written before this time, or since this node leads if that is later. */
    private volatile long completeNanos;

    @GuardedBy("this")
    private List<Long> erasedBelow = List.of();

    /** How many threads wait for an erasure or a round. */
    private final AtomicInteger waiting = new AtomicInteger();

    @GuardedBy("this")
    private long rounds;

    /** Whether a round that began after {@link #close} has ended. */
    @GuardedBy("this")
    private boolean finished;

    /** Only the rounds use it. */
    private long stampsAtNanos = System.nanoTime();

    /** Shows each read of a shard as progress, because a first upload may take hours. */
    private record Observed(BackupShard shard, Duty duty) implements BackupShard {
        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            duty.progress();
            return shard.syncedFrames(from, end);
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            duty.progress();
            return shard.sign(blocks);
        }
    }

    /** Begins to work, if the settings name a bucket. */
    public BackupTask(Node node, ServerConfig config, NodeDuties duties) {
        this.node = node;
        this.interval = config.get(BackupSettings.INTERVAL);
        this.dataDirectory = Buckets.open(
                config.get(DatabaseSettings.DATA_DIR).toAbsolutePath().toString(), Map.of());
        this.copying = duty("backup", "writing the continuous backup", this::round)
                .overdueAfter(Duration.ofHours(1))
                .behind("seconds", () -> lag().toSeconds());
        this.erasing = duty("backup_erasure", "removing erased values from the backup", this::erase)
                .check(
                        DutyStatus.State.PAUSED,
                        () -> blocksErasures() ? "it waits until the duty 'backup' works again" : null)
                .behind("values", () -> blocksErasures() ? -1 : leads ? erasuresLeft : 0);
        BackupFeed feed = BackupFeed.of(node);
        List<BackupShard> shards = feed.shards().stream()
                .<BackupShard>map(shard -> new Observed(shard, copying))
                .toList();
        Bucket bucket = config.backupBucket();
        this.backup = bucket == null
                ? null
                : new ContinuousBackup(bucket, config.get(BackupSettings.LOCK), shards, feed.cuts());
        duties.ofServer().add(copying);
        duties.ofServer().add(erasing);
        if (backup != null) {
            copying.start();
            copying.wake();
        }
    }

    /** Erasures follow the blocks. So while no block is copied, nobody knows how many of them wait. */
    private boolean blocksErasures() {
        return leads && (hasStopped() || copying.keepsFailing());
    }

    private Duty duty(String name, String work, Duty.Step step) {
        return new Duty(name, work, step)
                .every(interval)
                .retryAfter(Collections.min(List.of(interval, Duration.ofSeconds(1))), PAUSE_MAX)
                .awaitedWhen(() -> closing || waiting.get() > 0)
                .stuckAfter(STUCK_AFTER);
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
        return backup != null;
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
        if (hasStopped()) {
            return "the continuous backup has stopped: " + stopped;
        }
        String failure = copying.failure();
        if (failure != null) {
            return "the continuous backup fails, and is tried again: " + failure;
        }
        failure = leads ? erasing.failure() : null;
        return failure == null
                ? ""
                : "the continuous backup cannot remove an erased value, and tries again: " + failure;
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
        await(() -> closing || !isPending(shard, erasure), patience);
    }

    /** Waits until {@link #isPending} knows what the leader has done before this call, or the time is over. */
    synchronized void refresh(Duration patience) {
        long wanted = rounds + 2; // The next one may have begun already.
        await(() -> closing || leads || hasEnded(wanted), patience);
    }

    private synchronized boolean hasEnded(long round) {
        return rounds >= round;
    }

    private synchronized boolean isFinished() {
        return finished;
    }

    private synchronized void await(BooleanSupplier done, Duration patience) {
        if (!isOn() || done.getAsBoolean()) {
            return;
        }
        long deadline = System.nanoTime() + patience.toNanos();
        if (waiting.incrementAndGet() == 1 || closing) {
            copying.wake();
        }
        try {
            while (!done.getAsBoolean() && !hasStopped() && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            waiting.decrementAndGet();
        }
    }

    private StepResult round() throws IOException {
        ContinuousBackup writer = Objects.requireNonNull(backup);
        long begin = System.nanoTime();
        boolean last = closing;
        try {
            if (!node.opened().isDone()) {
                return StepResult.STANDBY.nextIn(HURRY);
            }
            StepResult result = copy(writer, begin);
            boolean hurry = result.equals(StepResult.MORE) || waiting.get() > 0;
            Duration time = hurry ? Collections.min(List.of(interval, HURRY)) : interval;
            return result.nextIn(time.minusNanos(System.nanoTime() - begin));
        } catch (BackupRefusedException refused) {
            stopped = refused.getMessage() + ". Then start the server again";
            return StepResult.stopped(stopped);
        } finally {
            erasuresLeft = writer.erasuresLeft();
            endRound(writer.erasedBelow(), last);
        }
    }

    private StepResult copy(ContinuousBackup writer, long begin) throws IOException {
        boolean leader = node.leaderId().equals(node.nodeId());
        if (leader && !leads) {
            completeNanos = begin;
            writer.forget();
        }
        leads = leader;
        if (!leader) {
            erasing.attempt();
            if (waiting.get() > 0 && !closing) {
                writer.follow();
            }
            return StepResult.STANDBY;
        }
        if (!writer.copy()) {
            return StepResult.MORE;
        }
        completeNanos = begin;
        erasing.attempt();
        if (closing || begin - stampsAtNanos >= 0) {
            writer.copyStamps(dataDirectory);
            stampsAtNanos = begin + STAMPS_NANOS;
        }
        return StepResult.DONE;
    }

    private StepResult erase() throws IOException {
        if (!leads) {
            return StepResult.STANDBY;
        }
        Objects.requireNonNull(backup).erase();
        return StepResult.DONE;
    }

    /** Publishes the result to those who wait. */
    private synchronized void endRound(List<Long> erased, boolean last) {
        erasedBelow = erased;
        rounds++;
        finished |= last;
        notifyAll();
    }

    /** Uploads the last blocks if that is quick. The next start or the next leader uploads what is left. */
    @Override
    public synchronized void close() {
        closing = true;
        notifyAll();
        await(this::isFinished, CLOSE_PATIENCE);
        erasing.cancel();
        copying.interrupt();
    }
}
