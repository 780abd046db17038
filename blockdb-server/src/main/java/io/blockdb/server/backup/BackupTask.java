package io.blockdb.server.backup;

import static io.blockdb.server.backup.BackupUploader.HURRY;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.copies.BackupInUseException;
import io.blockdb.db.copies.BackupMissingException;
import io.blockdb.db.copies.BucketMaintenance;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.io.Environment;
import io.blockdb.server.anchors.BackupProgress;
import io.blockdb.server.config.BackupSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the continuous backup while this node is the leader. Uploads, maintenance and lease renewal each have a thread.
 * Uploads read from the ledgers and need no queue, so a failing bucket neither delays writes nor consumes space. A
 * follower reads the bucket only to see whether the backup exists and how far erasures have got, unless the follower
 * must upload as it stops.
 *
 * <p>Thread-safe.
 */
public final class BackupTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupTask.class);

    private static final Duration INTERVAL_MAX = Duration.ofSeconds(30);

    /** The interval between two checks of the lease, whether this server holds it or waits for it. */
    private static final Duration LEASE_CHECK_INTERVAL = Duration.ofSeconds(3);

    /**
     * How long a background task may go without progress before it is reported as stuck. It is long because signing a
     * large ledger for the first time reports no progress.
     */
    private static final Duration STUCK_AFTER = Duration.ofMinutes(30);

    /**
     * The longest normal wait for another writer's lease to expire. A longer wait means that the other writer is alive.
     */
    private static final Duration WAIT_MAX = Duration.ofMinutes(5);

    /** The polling interval while the shutdown waits for the final upload. */
    private static final Duration SHUTDOWN_PAUSE = Duration.ofMillis(50);

    private final Node node;
    private final Environment.Clock clock;
    private final Duration interval;

    /**
     * The interval at which the background tasks look for work. It is shorter if the object locks are short, because
     * the objects must then be locked again or packed sooner.
     */
    private final Duration period;

    private final Bucket dataDirectory;
    private final String keyId;

    /** The writer of the backup, or null if no backup is configured. */
    private final @Nullable ContinuousBackup backup;

    private final @Nullable FinalUpload finalUpload;

    private final BackupState state;
    private final BackupMembers members;
    private final NodeBackupHost host;
    private final MemberCopies copies;
    private final LateStartCheck startCheck;
    private final BackupUploader uploader;
    private final BackupProgress progress;
    private final Duty copying;

    /**
     * The background task that renews the lease. Health reports omit it, because {@link #copying} also attempts a
     * failed renewal, and reports the failure.
     */
    private final Duty leasing;

    /**
     * The background task that removes erased values. It shares the maintenance thread with {@link #locking} and
     * {@link #packing}. They are separate tasks, so that a task that keeps failing does not block the others.
     */
    private final Duty erasing;

    private final Duty locking;
    private final Duty packing;

    private volatile boolean closing;
    private volatile String stopReason = "";

    /** A message about the other process that holds the lease, or empty if this server is not waiting for the lease. */
    private volatile String otherWriter = "";

    /** When the current wait for the lease began, by the monotonic clock. */
    private volatile long waitingSinceNanos;

    private final ErasureWaiters waiters;

    /** Why the final upload has failed, or null if it has not. */
    private volatile @Nullable String finalUploadFailure;

    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Wraps a shard so that each read counts as progress of the background tasks. Otherwise a first upload, which may
     * take hours, would be reported as stuck.
     */
    private record Observed(BackupUploader uploader, int shard, List<Duty> duties) implements BackupShard {
        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            duties.forEach(Duty::progress);
            return uploader.source(shard).syncedFrames(from, end);
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            duties.forEach(Duty::progress);
            return uploader.source(shard).sign(blocks);
        }
    }

    /** A small unit of backup maintenance, which returns whether there may be more to do. */
    private interface Work {
        boolean run(BucketMaintenance maintenance) throws IOException;
    }

    /** Starts the backup's background tasks, if a bucket is configured. */
    public BackupTask(Node node, ServerConfig config, BackupState state, NodeDuties duties) {
        this(node, BackupFeed.of(node), new NodeReplicas(node), config, state, duties);
    }

    BackupTask(
            Node node,
            BackupFeed feed,
            OwnReplicas replicas,
            ServerConfig config,
            BackupState state,
            NodeDuties duties) {
        BackupEnvironment environment = state.environment();
        Bucket bucket = environment.bucket();
        this.clock = environment.clock();
        this.state = state;
        this.node = node;
        this.interval = config.get(BackupSettings.INTERVAL);
        Duration lock = config.get(BackupSettings.LOCK);
        this.period = lock.isZero()
                ? INTERVAL_MAX
                : Collections.min(List.of(INTERVAL_MAX, lock.dividedBy(8).plus(HURRY)));
        this.dataDirectory = state.directoryAsBucket();
        BackupEncryption keys = readKeys(config);
        this.keyId = keys.ids().stream().findFirst().orElse("");
        this.members = new BackupMembers(node, config.clustered(), clock, bucket == null ? null : state.lag());
        this.host = new NodeBackupHost(node, config.clustered(), state, members, keyId);
        this.copies = new MemberCopies(node, config.clustered(), environment, duties);
        this.startCheck = new LateStartCheck(node, bucket, keys, feed, state, members);
        this.uploader = new BackupUploader(node, interval, feed, replicas, state, members, host, startCheck, copies);
        this.copying = duty("backup", "writing the continuous backup", this::round)
                .overdueAfter(Duration.ofHours(1))
                .behind("seconds", () -> uploader.leads() ? lag().toSeconds() : 0);
        this.waiters = new ErasureWaiters(copying::wake);
        this.leasing = new Duty("backup_lease", "renewing the lease on the continuous backup", this::keepLease, clock)
                .every(LEASE_CHECK_INTERVAL)
                .retryAfter(LEASE_CHECK_INTERVAL, LEASE_CHECK_INTERVAL);
        this.erasing = duty(
                        "backup_erasure",
                        "removing erased values from the backup",
                        () -> maintain(work -> work.erase(isAwaited())))
                .check(
                        DutyStatus.State.PAUSED,
                        () -> blocksErasures() ? "waiting for the background task 'backup' to recover" : null)
                .check(DutyStatus.State.FAILING, () -> finding(BucketMaintenance::unfit))
                .check(DutyStatus.State.FAILING, () -> finding(BucketMaintenance::archived))
                .behind("values", () -> blocksErasures() ? -1 : erasuresLeft());
        this.locking = duty(
                        "backup_locks",
                        "renewing the locks of the backup",
                        () -> maintain(BucketMaintenance::renewLocks))
                .check(DutyStatus.State.OVERDUE, () -> finding(BucketMaintenance::unlocked));
        this.packing = duty(
                        "backup_packs",
                        "compacting and repairing the backup",
                        () -> maintain(work -> (!closing || work.damage() != null) && work.pack(dataDirectory)))
                .check(DutyStatus.State.OVERDUE, () -> finding(BucketMaintenance::damage));
        List<Duty> all = List.of(copying, erasing, locking, packing);
        all.forEach(duties.ofServer()::add);
        if (bucket == null) {
            this.backup = null;
            this.finalUpload = null;
            this.progress = BackupProgress.NONE;
            return;
        }
        List<BackupShard> shards = IntStream.range(0, feed.shards().size())
                .<BackupShard>mapToObj(shard -> new Observed(uploader, shard, all))
                .toList();
        LeaderProgress leader = new LeaderProgress(node, this::restorableBlocks);
        BackupShutdown shutdown = new BackupShutdown(
                node,
                config.clustered(),
                config.get(ServerSettings.SHUTDOWN_TIMEOUT),
                replicas,
                state,
                members,
                leader);
        this.progress = leader;
        this.backup = new ContinuousBackup(bucket, keys, BucketPolicy.of(lock, clock), host, shards, uploader::takeCut);
        this.finalUpload =
                new FinalUpload(backup, bucket, keys, uploader, replicas, members, shutdown, this::canEraseMore);
        environment.start("backup-maintenance", erasing, locking, packing);
        var unused = node.opened().thenRun(this::recordOpened);
        environment.start("backup_lease", leasing);
        environment.start("backup", copying);
        copying.wake();
    }

    private void recordOpened() {
        state.recordOpened();
        try {
            state.lag().recordFirstBlock(host.firstBlockMicros());
        } catch (IOException | IllegalArgumentException e) {
            LOG.debug("the backup's lag counts from the start, because the first block cannot be read", e);
        }
        state.lag().save();
    }

    /**
     * Reads the backup's encryption keys. The key file was checked at startup. If it has become unreadable since, the
     * backup is stopped.
     */
    private BackupEncryption readKeys(ServerConfig config) {
        try {
            return BackupSettings.encryption(config);
        } catch (IOException e) {
            stopReason = e.getMessage() + ". Then start the server again";
            return BackupEncryption.NONE;
        }
    }

    /** Returns the id of the key that encrypts the backup, or an empty string if there is none. */
    public String keyId() {
        return keyId;
    }

    /** Returns the tracker of all members' snapshot backups, whose list is also stored in the continuous backup. */
    public MemberCopies copies() {
        return copies;
    }

    /**
     * Returns the locations of this database's former continuous backups that may contain a block with the given
     * timestamp, in microseconds since the epoch.
     */
    public List<String> formerLocations(long micros) throws IOException {
        return host.formerLocations(micros);
    }

    /**
     * Returns every warning about continuous backups that the storage engine may add to an erasure. The engine assumes
     * that no server is running, so the server removes these warnings.
     */
    public List<String> warningsWithoutServer() throws IOException {
        return host.formerBackups().warningsWithoutServer(0);
    }

    /** Returns a view of how many blocks the backup has, whichever member writes it. */
    public BackupProgress progress() {
        return progress;
    }

    private long restorableBlocks(int shard, boolean urgent) {
        if (hasStopped()) {
            return Long.MAX_VALUE;
        }
        // A backup that is failing, or waiting for the lease, keeps its own retry schedule.
        if (urgent && copying.failure() == null && !isWaiting() && uploader.requestUpload()) {
            copying.wake();
        }
        return uploader.restorableBlocks(shard);
    }

    private @Nullable String finding(Function<BucketMaintenance, @Nullable String> query) {
        return backup != null && uploader.writes() ? query.apply(backup.maintenance()) : null;
    }

    private long erasuresLeft() {
        return backup != null && uploader.writes() ? backup.erasuresLeft() : 0;
    }

    /**
     * Returns whether erasures cannot reach the backup because this leader uploads no blocks. An erasure entry is found
     * only when its block is uploaded, so the number of pending erasures is then unknown.
     */
    private boolean blocksErasures() {
        return uploader.leads() && (hasStopped() || isWaiting() || copying.keepsFailing());
    }

    private Duty duty(String name, String work, Duty.Step step) {
        return new Duty(name, work, step, clock)
                .every(period)
                .retryAfter(Collections.min(List.of(interval, Duration.ofSeconds(1))), INTERVAL_MAX)
                .awaitedWhen(() -> isAwaited())
                .stuckAfter(STUCK_AFTER);
    }

    /** Registers the backup's metrics and health warnings. */
    public void bindTo(Metrics metrics, Warnings warnings) {
        warnings.derive("backup", this::problem);
        node.reportWarning(this::lastingProblem);
        warnings.derive(
                "backup_packs", () -> sentence("goes on without packs", finding(BucketMaintenance::packsBlocked)));
        warnings.derive(
                "backup_unsigned",
                () -> sentence("lacks signatures of its newest blocks", finding(BucketMaintenance::unsigned)));
        metrics.gauge("blockdb_backup_enabled", "1 if a continuous backup is configured.", () -> isOn() ? 1 : 0);
        metrics.gauge(
                "blockdb_backup_active", "1 if this server writes the continuous backup.", () -> isActive() ? 1 : 0);
        metrics.gauge(
                "blockdb_backup_stopped",
                "1 if the continuous backup has stopped until the next restart, or its files are missing.",
                () -> hasStopped() || (uploader.leads() && startCheck.isBackupMissing()) ? 1 : 0);
        metrics.gauge(
                "blockdb_backup_lag_seconds",
                "Age of the latest point in time that is fully backed up.",
                () -> (double) lag().toMillis() / 1000);
        metrics.gauge(
                "blockdb_backup_pending_erasures", "Erased values that the continuous backup has yet to remove.", () ->
                        (double) erasuresLeft());
    }

    /**
     * Returns the earliest expiry of the object locks that a restore needs ({@link BucketMaintenance#lockedUntil}), or
     * null if it is unknown or this node is not the leader.
     */
    public @Nullable Instant lockedUntil() {
        return backup != null && uploader.leads() ? backup.maintenance().lockedUntil() : null;
    }

    /**
     * Returns the backup's canonical location ({@link Bucket#location}), or an empty string if no backup is configured.
     */
    public String location() {
        return state.address().location();
    }

    /** Returns whether a continuous backup is configured. */
    public boolean isOn() {
        return backup != null;
    }

    /** Returns the backup's state as {@code /health} reports it. */
    public String stateName() {
        if (hasStopped() || !startCheck.ahead().isEmpty()) {
            return "stopped";
        }
        if (!problem().isEmpty()) {
            return isWaiting() ? "waiting" : "failing";
        }
        return uploader.hasBegun() ? "active" : "standby";
    }

    /** Returns whether this node currently writes the backup. */
    private boolean isActive() {
        return uploader.leads() && !isWaiting();
    }

    /** Returns whether this node would write the backup, but is waiting for another process's lease. */
    private boolean isWaiting() {
        return !otherWriter.isEmpty();
    }

    /** Returns whether the backup has stopped until the server is restarted. */
    private boolean hasStopped() {
        return !stopReason.isEmpty();
    }

    /**
     * Returns a message, with advice, if the backup has blocks that the database lacks. Returns null unless this member
     * or the leader has found that.
     */
    public @Nullable String whyAhead() {
        return isOn() ? startCheck.whyAhead() : null;
    }

    /**
     * Returns a future that completes with the reason if the server must exit. That happens, for example, if the data
     * directory was restored or rolled back, and the backup is ahead of the database.
     */
    public CompletableFuture<IOException> refusal() {
        return startCheck.refusal();
    }

    /** Returns a sentence that describes the backup's most serious problem, or an empty string if there is none. */
    public String problem() {
        return Stream.of(
                        sentence("has stopped", stopReason),
                        sentence("has stopped", startCheck.ahead()),
                        sentence("fails, and is tried again", copying.failure()),
                        sentence("waits", otherWriter),
                        sentence("is damaged, and not yet repaired", finding(BucketMaintenance::damage)),
                        sentence(
                                "cannot remove an erased value, and tries again",
                                uploader.leads() ? erasing.failure() : null),
                        sentence("may still have an erased value", finding(BucketMaintenance::archived)),
                        sentence("is not locked", finding(BucketMaintenance::unlocked)))
                .filter(sentence -> !sentence.isEmpty())
                .findFirst()
                .orElse("");
    }

    /**
     * Returns the backup's {@link #problem}, unless it is transient: a single failure, as at a leader change, or the
     * normal wait for the lease.
     */
    private String lastingProblem() {
        boolean isTransient =
                isWaiting() ? isWaitUsual() && !state.isCloned() : copying.failure() != null && !copying.keepsFailing();
        return isTransient && !hasStopped() ? "" : problem();
    }

    private boolean isWaitUsual() {
        return clock.nanos() - waitingSinceNanos < WAIT_MAX.toNanos();
    }

    private static String sentence(String state, @Nullable String reason) {
        return reason == null || reason.isEmpty() ? "" : "the continuous backup " + state + ": " + reason;
    }

    /**
     * Returns the backup lag: all writes older than this are in the backup. Zero if no backup is configured, or the
     * leader's release does not send its lag.
     */
    public Duration lag() {
        return !isOn() || members.isLagUnknown() ? Duration.ZERO : state.lag().get();
    }

    /**
     * Returns whether the backup may still contain an erased value.
     *
     * @param erasure the sequence of the erasure entry, not that of the value
     */
    public boolean isPending(int shard, long erasure) {
        return erasure >= pendingFrom(shard);
    }

    /**
     * Returns the lowest sequence of an erasure entry that may not have been carried out in the backup, or
     * {@link Long#MAX_VALUE} if no backup is configured.
     */
    public long pendingFrom(int shard) {
        if (backup == null) {
            return Long.MAX_VALUE;
        }
        List<Long> erasedBelow = backup.erasedBelow();
        return erasedBelow.isEmpty() ? 0 : erasedBelow.get(shard);
    }

    /**
     * Waits until the erasure entry with the given sequence has been carried out in the backup, the backup stops, or
     * the timeout expires.
     */
    public void awaitErased(int shard, long erasure, Duration timeout) {
        waiters.await(() -> isIdleForGood() || !isPending(shard, erasure), timeout);
    }

    /**
     * On a follower, waits until {@link #isPending} reflects the erasures that the leader has carried out before this
     * call, or the timeout expires.
     */
    public void refresh(Duration timeout) {
        waiters.awaitRound(() -> isIdleForGood() || uploader.leads(), timeout);
    }

    /** Returns whether a request, or the shutdown, is waiting for the background tasks. */
    private boolean isAwaited() {
        return closing || !waiters.isEmpty();
    }

    private boolean isIdleForGood() {
        return !isOn() || closing || hasStopped();
    }

    private StepResult round() throws IOException {
        try {
            if (hasStopped()) {
                return StepResult.stopped(stopReason);
            }
            // Wait until the database is open. A rejected start must not record the backup as seen, or the next start
            // would be checked less strictly.
            if (!BackupShutdown.isOpen(node)) {
                return StepResult.STANDBY.nextIn(HURRY);
            }
            StepResult result = closing ? finalRound() : uploader.round(Objects.requireNonNull(backup), isAwaited());
            otherWriter = "";
            erasing.wake();
            boolean hurry = result.equals(StepResult.MORE) || isAwaited();
            // Even with a long upload interval, a server must soon notice that it has become leader, or that its lease
            // is not being renewed.
            Duration pause = hurry ? HURRY : LEASE_CHECK_INTERVAL;
            return result.nextIn(closing ? HURRY : Collections.min(List.of(uploader.untilDue(), pause)));
        } catch (BackupInUseException inUse) {
            return awaitLease(inUse);
        } catch (BackupMissingException missing) {
            throw missing; // Retry, because the disk may be mounted again.
        } catch (BackupRefusedException rejection) {
            return stop(rejection);
        } finally {
            waiters.signalEndOfRound();
        }
    }

    private StepResult finalRound() throws IOException {
        try {
            Objects.requireNonNull(finalUpload).attempt();
        } finally {
            packing.wake(); // That task repairs any corruption that the attempt has found.
        }
        return StepResult.STANDBY;
    }

    private StepResult awaitLease(BackupInUseException inUse) {
        if (!isWaiting()) {
            waitingSinceNanos = clock.nanos();
        }
        otherWriter = String.valueOf(inUse.getMessage());
        Duration pause = isWaitUsual() || closing ? LEASE_CHECK_INTERVAL : INTERVAL_MAX;
        Duration untilExpiry = Objects.requireNonNullElse(inUse.untilExpiry(), pause);
        return StepResult.paused(otherWriter).nextIn(Collections.min(List.of(pause, untilExpiry)));
    }

    private StepResult stop(BackupRefusedException rejection) {
        String ahead = startCheck.ahead();
        stopReason = ahead.isEmpty() ? rejection.getMessage() + ". Then start the server again" : ahead;
        return StepResult.stopped(stopReason);
    }

    /**
     * Exchanges lease tokens with the other members. The leader also sends them any {@link BackupConflict}, and renews
     * the lease. Runs on its own thread, so that a slow upload or a long interval does not let the lease expire.
     */
    private StepResult keepLease() throws IOException {
        ContinuousBackup writer = Objects.requireNonNull(backup);
        if (closing || !BackupShutdown.isOpen(node)) {
            return StepResult.STANDBY;
        }
        members.exchangeTokens();
        state.lag().saveIfDue();
        // Do not wait for the comparison with the backup, because a leader of an older release never reports that it
        // has succeeded. That leader stops this member if the backup is ahead.
        if (members.runsOlderRelease(node.leaderId())) {
            state.endUncompared();
        }
        if (node.leaderId().equals(node.nodeId())) {
            startCheck.tellMembers(!hasStopped() && !writer.restorableBlocks().isEmpty());
            if (!hasStopped()) {
                writer.keepLease();
            }
        }
        return StepResult.DONE;
    }

    private boolean canEraseMore() {
        return erasuresLeft() > 0 && erasing.failure() == null && finding(BucketMaintenance::archived) == null;
    }

    private StepResult maintain(Work work) throws IOException {
        if (!uploader.writes() || hasStopped()) {
            return StepResult.STANDBY;
        }
        try {
            // Pause briefly, or one background task would occupy the shared thread until it has nothing left to do.
            return work.run(Objects.requireNonNull(backup).maintenance())
                    ? StepResult.MORE.nextIn(Duration.ofMillis(1))
                    : StepResult.DONE;
        } catch (BackupRefusedException rejection) {
            uploader.report(rejection);
            copying.wake();
            throw rejection;
        } finally {
            waiters.signal();
        }
    }

    /**
     * Returns whether the final upload has failed, and no other member has taken it over. Call it after {@link #close}.
     */
    public boolean lacksLastWrites() {
        return finalUploadFailure != null;
    }

    /** Advances the {@link BackupShutdown}, and returns whether {@link #close} can stop waiting. */
    boolean continueShutdown() {
        members.announceStop();
        if (finalUpload == null) {
            return true;
        }
        BackupShutdown shutdown = finalUpload.shutdown();
        if (!closing) {
            shutdown.begin();
            closing = true;
            waiters.signal();
            copying.wake();
        }
        if (hasStopped() || !startCheck.ahead().isEmpty()) {
            shutdown.giveUp(problem());
        }
        return shutdown.step();
    }

    /**
     * Waits until the backup has the writes that this server has acknowledged, another member takes them over, or the
     * upload fails. Then stops the background tasks. Call it once the server acknowledges no more writes.
     */
    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        while (!continueShutdown() && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(SHUTDOWN_PAUSE.toNanos());
        }
        List.of(copying, leasing, erasing, locking, packing).forEach(Duty::interrupt);
        if (finalUpload == null) {
            return;
        }
        finalUploadFailure = finalUpload.shutdown().finish();
        Instant locked = lockedUntil();
        if (locked != null) {
            LOG.warn(
                    "the first lock of the continuous backup ends at {}. If no server runs until then, extend the locks"
                            + " in the bucket",
                    locked);
        }
        String unsigned = finding(BucketMaintenance::unsigned);
        if (finalUploadFailure != null) {
            LOG.error(
                    "the final upload has not succeeded, so the backup may lack the last writes: {}",
                    finalUploadFailure);
        } else if (unsigned != null) {
            LOG.warn(
                    "the newest blocks of the continuous backup are not signed, so 'restore --key' would"
                            + " reject them. The next start signs them if it can: {}",
                    unsigned);
        }
    }
}
