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
 * Runs the continuous backup while this node leads: the uploads, the maintenance and the lease, each in a thread. It
 * reads from the ledgers and keeps no queue, so a bucket that fails costs neither time nor space. The other members ask
 * the bucket only how far an erasure is.
 *
 * <p>Threading: any thread.
 */
public final class BackupTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupTask.class);

    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

    /** Between two looks at the lease, whether this server holds it or waits for it. */
    private static final Duration LEASE_PAUSE = Duration.ofSeconds(3);

    /** Signing a large ledger for the first time is one long step. */
    private static final Duration STUCK_AFTER = Duration.ofMinutes(30);

    /** A longer wait for another writer shows that it is alive. */
    private static final Duration WAIT_MAX = Duration.ofMinutes(5);

    /** Between two steps of the shutdown. */
    private static final Duration SHUTDOWN_PAUSE = Duration.ofMillis(50);

    private final Node node;
    private final Environment.Clock clock;
    private final Duration interval;

    /** Between two looks at the work. A short lock needs its renewal and its pack sooner. */
    private final Duration period;

    private final Bucket dataDirectory;
    private final String keyId;

    /** Null if the settings name no bucket. */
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

    /** Health does not list it. If a renewal fails here, {@link #copying} tries it too, and reports that. */
    private final Duty leasing;

    /** These three share a thread. A bucket that refuses one of them must not hold up the others. */
    private final Duty erasing;

    private final Duty locking;
    private final Duty packing;

    private volatile boolean closing;
    private volatile String stopped = "";

    /** Who else writes to the bucket, as a sentence; or empty. */
    private volatile String otherWriter = "";

    /** When the present wait for {@link #otherWriter} began. */
    private volatile long waitingSinceNanos;

    private final ErasureWaiters waiters;

    /** Why the final upload has failed; null if it has not. */
    private volatile @Nullable String finalUploadFailure;

    private final AtomicBoolean closed = new AtomicBoolean();

    /** Shows each read of a shard as progress, because a first upload may take hours. */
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

    /** A piece of the maintenance. Returns whether there may be more to do. */
    private interface Work {
        boolean run(BucketMaintenance maintenance) throws IOException;
    }

    /** Begins to work, if the settings name a bucket. */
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
                ? PAUSE_MAX
                : Collections.min(List.of(PAUSE_MAX, lock.dividedBy(8).plus(HURRY)));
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
                .every(LEASE_PAUSE)
                .retryAfter(LEASE_PAUSE, LEASE_PAUSE);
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

    /** The start has checked the file. If it has gone since then, nothing is uploaded. */
    private BackupEncryption readKeys(ServerConfig config) {
        try {
            return BackupSettings.encryption(config);
        } catch (IOException e) {
            stopped = e.getMessage() + ". Then start the server again";
            return BackupEncryption.NONE;
        }
    }

    /** The id of the key that encrypts the backup; empty if there is none. */
    public String keyId() {
        return keyId;
    }

    /** The list of backup copies, which the continuous backup keeps too. */
    public MemberCopies copies() {
        return copies;
    }

    /** The continuous backups that this database has left behind, and that may have a block with this time. */
    public List<String> formerLocations(long micros) throws IOException {
        return host.formerLocations(micros);
    }

    /** All warnings that the engine may give about continuous backups, because it does not know that a server runs. */
    public List<String> warningsWithoutServer() throws IOException {
        return host.formerBackups().warningsWithoutServer(0);
    }

    /** How far the backup is, whichever member writes it. */
    public BackupProgress progress() {
        return progress;
    }

    private long restorableBlocks(int shard, boolean urgent) {
        if (hasStopped()) {
            return Long.MAX_VALUE;
        }
        // A backup that fails or waits keeps its own pauses.
        if (urgent && copying.failure() == null && !isWaiting() && uploader.requestUpload()) {
            copying.wake();
        }
        return uploader.restorableBlocks(shard);
    }

    private @Nullable String finding(Function<BucketMaintenance, @Nullable String> question) {
        return backup != null && uploader.writes() ? question.apply(backup.maintenance()) : null;
    }

    private long erasuresLeft() {
        return backup != null && uploader.writes() ? backup.erasuresLeft() : 0;
    }

    /** Erasures follow the blocks. So while no block is copied, nobody knows how many of them wait. */
    private boolean blocksErasures() {
        return uploader.leads() && (hasStopped() || isWaiting() || copying.keepsFailing());
    }

    private Duty duty(String name, String work, Duty.Step step) {
        return new Duty(name, work, step, clock)
                .every(period)
                .retryAfter(Collections.min(List.of(interval, Duration.ofSeconds(1))), PAUSE_MAX)
                .awaitedWhen(() -> isAwaited())
                .stuckAfter(STUCK_AFTER);
    }

    /** Adds the metrics and the warning of the backup. */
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

    /** As {@link BucketMaintenance#lockedUntil}; null unless this node writes the backup. */
    public @Nullable Instant lockedUntil() {
        return backup != null && uploader.leads() ? backup.maintenance().lockedUntil() : null;
    }

    /** As {@link Bucket#location}; empty if no backup is configured. */
    public String location() {
        return state.address().location();
    }

    /** Whether a backup is configured. */
    public boolean isOn() {
        return backup != null;
    }

    /** The state in {@code /health}. */
    public String stateName() {
        if (hasStopped() || !startCheck.ahead().isEmpty()) {
            return "stopped";
        }
        if (!problem().isEmpty()) {
            return isWaiting() ? "waiting" : "failing";
        }
        return uploader.hasBegun() ? "active" : "standby";
    }

    /** Whether this node writes the backup now. */
    private boolean isActive() {
        return uploader.leads() && !isWaiting();
    }

    /** Whether this node would write the backup, but another database does. */
    private boolean isWaiting() {
        return !otherWriter.isEmpty();
    }

    /** Whether only a new start with other settings helps. */
    private boolean hasStopped() {
        return !stopped.isEmpty();
    }

    /**
     * Says that the backup has blocks that the database lacks, and what to do. Null unless the leader has found that.
     */
    public @Nullable String whyAhead() {
        return isOn() ? startCheck.whyAhead() : null;
    }

    /** Completes if the server must stop, because it was restored or copied back, and the backup is ahead. */
    public CompletableFuture<IOException> refusal() {
        return startCheck.refusal();
    }

    /** What is wrong, as a sentence; empty if nothing is. */
    public String problem() {
        return Stream.of(
                        sentence("has stopped", stopped),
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

    /** As {@link #problem}, but not the single failure at a change of the leader, or the usual wait for the lease. */
    private String lastingProblem() {
        boolean passing =
                isWaiting() ? isWaitUsual() && !state.isCloned() : copying.failure() != null && !copying.keepsFailing();
        return passing && !hasStopped() ? "" : problem();
    }

    private boolean isWaitUsual() {
        return clock.nanos() - waitingSinceNanos < WAIT_MAX.toNanos();
    }

    private static String sentence(String state, @Nullable String reason) {
        return reason == null || reason.isEmpty() ? "" : "the continuous backup " + state + ": " + reason;
    }

    /**
     * Writes that are older than this are in the backup. Zero without a backup, and under a leader of an older release.
     */
    public Duration lag() {
        return !isOn() || members.isLagUnknown() ? Duration.ZERO : state.lag().get();
    }

    /** Whether the bucket may still have the value that the entry with a sequence has erased. */
    public boolean isPending(int shard, long erasure) {
        return erasure >= pendingFrom(shard);
    }

    /** The first sequence for which {@link #isPending} holds; {@link Long#MAX_VALUE} without a backup. */
    public long pendingFrom(int shard) {
        if (backup == null) {
            return Long.MAX_VALUE;
        }
        List<Long> erasedBelow = backup.erasedBelow();
        return erasedBelow.isEmpty() ? 0 : erasedBelow.get(shard);
    }

    /** Waits until an erasure is no longer pending, or the time is over. */
    public void awaitErased(int shard, long erasure, Duration patience) {
        waiters.await(() -> isIdleForGood() || !isPending(shard, erasure), patience);
    }

    /** Waits until {@link #isPending} knows what the leader has done before this call, or the time is over. */
    public void refresh(Duration patience) {
        waiters.awaitRound(() -> isIdleForGood() || uploader.leads(), patience);
    }

    /** Whether a request, or the shutdown, is waiting for the background tasks. */
    private boolean isAwaited() {
        return closing || !waiters.isEmpty();
    }

    private boolean isIdleForGood() {
        return !isOn() || closing || hasStopped();
    }

    private StepResult round() throws IOException {
        try {
            if (hasStopped()) {
                return StepResult.stopped(stopped);
            }
            // A refused start must not record the backup as seen, or the next start would not be checked.
            if (!BackupShutdown.isOpen(node)) {
                return StepResult.STANDBY.nextIn(HURRY);
            }
            StepResult result = closing ? finalRound() : uploader.round(Objects.requireNonNull(backup), isAwaited());
            otherWriter = "";
            erasing.wake();
            boolean hurry = result.equals(StepResult.MORE) || isAwaited();
            // Even with a long interval, a server must soon notice that it leads, or that its lease is not renewed.
            Duration pause = hurry ? HURRY : LEASE_PAUSE;
            return result.nextIn(closing ? HURRY : Collections.min(List.of(uploader.untilDue(), pause)));
        } catch (BackupInUseException inUse) {
            return awaitLease(inUse);
        } catch (BackupMissingException missing) {
            throw missing; // The disk may be mounted again.
        } catch (BackupRefusedException refused) {
            return stop(refused);
        } finally {
            waiters.signalEndOfRound();
        }
    }

    private StepResult finalRound() throws IOException {
        try {
            Objects.requireNonNull(finalUpload).attempt();
        } finally {
            packing.wake(); // It repairs the damage that the attempt may have found.
        }
        return StepResult.STANDBY;
    }

    private StepResult awaitLease(BackupInUseException inUse) {
        if (!isWaiting()) {
            waitingSinceNanos = clock.nanos();
        }
        otherWriter = String.valueOf(inUse.getMessage());
        Duration pause = isWaitUsual() || closing ? LEASE_PAUSE : PAUSE_MAX;
        Duration untilExpiry = Objects.requireNonNullElse(inUse.untilExpiry(), pause);
        return StepResult.paused(otherWriter).nextIn(Collections.min(List.of(pause, untilExpiry)));
    }

    private StepResult stop(BackupRefusedException refused) {
        String ahead = startCheck.ahead();
        stopped = ahead.isEmpty() ? refused.getMessage() + ". Then start the server again" : ahead;
        return StepResult.stopped(stopped);
    }

    /** Runs beside the rounds, so that a slow upload or a long interval does not let the lease expire. */
    private StepResult keepLease() throws IOException {
        ContinuousBackup writer = Objects.requireNonNull(backup);
        if (closing || !BackupShutdown.isOpen(node)) {
            return StepResult.STANDBY;
        }
        members.exchangeTokens();
        state.lag().saveIfDue();
        if (members.runsOlderRelease(node.leaderId())) {
            state.endUncompared(); // That leader reports no match. It stops this member if the backup is ahead.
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
            // Without a pause, one duty would keep the thread until it has nothing left to do.
            return work.run(Objects.requireNonNull(backup).maintenance())
                    ? StepResult.MORE.nextIn(Duration.ofMillis(1))
                    : StepResult.DONE;
        } catch (BackupRefusedException refused) {
            uploader.report(refused);
            copying.wake();
            throw refused;
        } finally {
            waiters.signal();
        }
    }

    /** After {@link #close}: whether the final upload has failed, and no other member has taken it over. */
    public boolean lacksLastWrites() {
        return finalUploadFailure != null;
    }

    /** Takes a step of the {@link BackupShutdown}, and returns whether {@link #close} need not wait any longer. */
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

    /** Waits until the backup has the writes that this server has acknowledged. Call it when no more can follow. */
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
