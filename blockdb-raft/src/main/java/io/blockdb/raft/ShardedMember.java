package io.blockdb.raft;

import io.blockdb.base.DaemonThreads;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Options;
import io.blockdb.db.Resources;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.open.HeapSizing;
import io.blockdb.memory.HeapBudget;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.placement.Balancer;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.Holder;
import io.blockdb.raft.placement.Placement;
import io.blockdb.raft.placement.ReplicaStatus;
import io.blockdb.raft.placement.ShardLocator;
import io.blockdb.service.NotServedException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;

/**
 * A server in a sharded cluster. It holds replicas of some shards, tracks the locations of the others, and rebalances
 * the shards while it is the leader of shard 0.
 *
 * <p>With read-only options, the member changes nothing in the data directory, and keeps its Raft files in a temporary
 * directory. It must then hold all shards and have no peers.
 *
 * <p>Threading: thread-safe.
 */
public final class ShardedMember implements AutoCloseable {
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(200);

    /**
     * How long {@link #remove} waits for shards to move. This is slightly less than the timeout of the client's
     * request.
     */
    private static final long REMOVE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Resources resources;
    private final @Nullable Path temporary;
    private final RaftHost host;
    private final LocalReplicas local;
    private final ExecutorService workers = Executors.newCachedThreadPool(DaemonThreads.named("blockdb-shards"));
    private final Calls calls;
    private final ShardLocator locator;
    private final Duties duties = new Duties();

    /**
     * The node IDs of members whose removal was requested at this server, and has not yet been reported as successful.
     */
    private final Set<String> removing = ConcurrentHashMap.newKeySet();

    private volatile @Nullable ShardLayout layout;

    /** Whether this member has, at some time since startup, held all the shards that are planned for it. */
    private volatile boolean placed;

    /**
     * Creates a member without starting it. All shards share the memory and file limits that the options specify for
     * one database.
     *
     * @throws IOException if the Raft port is in use, or the JVM has too little direct memory
     */
    public ShardedMember(MemberConfig config, ShardSettings settings) throws IOException {
        RaftSettings.requireMemory(settings.shards()); // Any member may come to hold every shard.
        Options serverOptions = config.options();
        // Discard the warnings: each shard reports the settings that exceed the heap when it is opened.
        Options fitted = HeapSizing.fit(serverOptions, HeapBudget.PROCESS.heap(), new ArrayList<>());
        this.resources = new Resources(
                fitted.pageCacheSize(),
                Math.min(
                        serverOptions.memtableSizeLimit() * serverOptions.memtablesMax(),
                        HeapBudget.PROCESS.memtables()),
                Math.max(2, Runtime.getRuntime().availableProcessors() / 2));
        Options shardOptions = serverOptions
                .withResources(resources)
                .withOpenSegmentsMax(Math.max(4, serverOptions.openSegmentsMax() / settings.shards()))
                .withOpenSstablesMax(Math.max(16, serverOptions.openSstablesMax() / settings.shards()));
        this.temporary = serverOptions.readOnly() ? Files.createTempDirectory("blockdb-raft-") : null;
        try {
            this.host =
                    new RaftHost(config.at(temporary == null ? config.directory() : temporary, shardOptions), settings);
        } catch (IOException | RuntimeException e) {
            freeShared();
            throw e;
        }
        this.calls = new Calls(host.channels, workers);
        this.local = new LocalReplicas(host, calls, config.directory());
        this.locator = new ShardLocator(config.raftAddress(), local::replicas, calls, workers);
        calls.serve(Holder.class, 0, local);
    }

    /**
     * Starts all local replicas, and returns the replica of shard 0 without waiting for it to form or join a cluster.
     *
     * @throws IOException if a database cannot be opened, or was created with other shard settings
     */
    public RaftMember start() throws IOException {
        try {
            RaftMember first = local.openAll();
            host.start(List.of(calls.service()));
            Balancer balancer = new Balancer(calls);
            start(new Duty("shard_locations", "finding the shards", this::locate));
            start(new Duty(
                    "shard_moves",
                    "moving shards",
                    () -> first.isLeader() && first.waitingFor().isEmpty() ? move(balancer) : StepResult.STANDBY));
            return first;
        } catch (IOException | RuntimeException e) {
            host.closeAfter(e);
            freeShared();
            throw e;
        }
    }

    /** Releases the resources that all replicas share, and deletes the temporary Raft directory if there is one. */
    private void freeShared() throws IOException {
        resources.close();
        if (temporary != null) {
            FileUtils.deleteFully(temporary);
        }
    }

    private StepResult locate() throws IOException {
        ClusterTopology topology = locator.refresh();
        locator.cancelCallsToUnreachable();
        long led = topology.replicas().stream().filter(ReplicaStatus::leads).count();
        return result(!notReadyReason().isEmpty() || led < count(), null);
    }

    private StepResult move(Balancer balancer) throws IOException {
        return result(balancer.step(locator.refresh(), layout()), balancer.problem());
    }

    /** Runs a background task about once a second, until this member is closed. */
    public void start(Duty duty) {
        duties.add(duty.every(IDLE_INTERVAL).retryAfter(IDLE_INTERVAL, IDLE_INTERVAL))
                .start();
        duty.wake();
    }

    /**
     * Builds the result of one step of a background task that was started with {@link #start(Duty)}.
     *
     * @param busy whether more work is pending, so that the next step should run after 200 ms
     * @param problem why some of the work has been failing for a long time; null if none has
     */
    public static StepResult result(boolean busy, @Nullable String problem) {
        if (problem != null) {
            return new StepResult(DutyStatus.State.FAILING, BUSY_INTERVAL, problem);
        }
        return busy ? StepResult.MORE.nextIn(BUSY_INTERVAL) : StepResult.DONE;
    }

    /**
     * Sets the supplier of a reason to pause background erasure in all shards. Erasure may run while the supplier
     * returns null. Erasure is paused until this method is called.
     */
    public void pauseErasureWhile(Supplier<@Nullable String> reason) {
        local.pauseErasureWhile(reason);
    }

    /** Returns the status of the background tasks that span all shards. */
    public List<DutyStatus> duties() {
        return duties.status();
    }

    /** Returns an executor for tasks that may block. Its thread pool is unbounded. */
    public Executor workers() {
        return workers;
    }

    /** Returns the number of shards in the cluster. */
    public int count() {
        return host.settings.shards();
    }

    /**
     * Returns the shard layout, which identifies the ledger of each shard.
     *
     * @throws NotServedException until this server has created or copied shard 0
     */
    public ShardLayout layout() throws IOException {
        ShardLayout known = layout;
        RaftMember first = host.member(0);
        if (known == null && first != null && first.openDatabase().engine().head() != null) {
            known = first.openDatabase().shard().layout();
            layout = known;
        }
        if (known == null) {
            throw new NotServedException("this server does not belong to a cluster yet");
        }
        return known;
    }

    /**
     * Serves an RPC interface on every replica of this server, and returns a client that calls it on any shard. All
     * members must offer the same interfaces.
     *
     * @param timeout the timeout of a call to another member
     * @param implementation creates the implementation for one call, from a shard number and the local replica of that
     *     shard
     */
    public <T> ShardService<T> offer(
            Class<T> type, Duration timeout, BiFunction<Integer, RaftMember, T> implementation) {
        ShardService<T> service = new ShardService<>(type, implementation, timeout, local, locator, calls);
        IntStream.range(0, count()).forEach(service::serve);
        return service;
    }

    /** Returns this server's replica of a shard, whether or not it serves, or null if the server holds none. */
    public @Nullable RaftMember held(int shard) {
        return host.member(shard);
    }

    /**
     * Returns this server's replica of a shard if it accepts requests, and otherwise null. The replica is not pinned,
     * and may move away at any time.
     */
    public @Nullable RaftMember serving(int shard) {
        return local.serving(shard);
    }

    /**
     * Returns and pins this server's replica of a shard, or returns null if no local replica accepts requests. A move
     * of a pinned replica waits up to 10 seconds for {@link #release}.
     */
    public @Nullable RaftMember acquire(int shard) {
        return local.acquire(shard);
    }

    /** Unpins the replica that {@link #acquire} returned. */
    public void release(int shard) {
        local.release(shard);
    }

    /** Queries all servers for the state of their replicas. Blocks for up to a second. */
    public ClusterTopology topology() {
        return locator.refresh();
    }

    /** Returns the cached result of the last {@link #topology} query, which is about a second old. */
    public ClusterTopology lastTopology() {
        return locator.newest();
    }

    /** Returns the members that did not respond when a topology was polled, but may have a replica of a shard. */
    public List<Voter> unreachableHolders(ClusterTopology topology, int shard) {
        return locator.unreachableHolders(topology, shard);
    }

    /**
     * Returns why this member is not ready, or an empty string if a rolling restart may stop the next member.
     *
     * <p>The member must have a healthy replica of each shard that lists it as a voter, even under a Raft peer ID that
     * the member has lost. Until the member is ready for the first time, it also needs each shard that the placement
     * plans for it. Moves that are planned later do not count, or one membership change would make all members unready
     * at once.
     */
    public String notReadyReason() throws IOException {
        ClusterTopology topology = lastTopology();
        RaftMember first = host.member(0);
        Voter self = Voter.of(host.files.self());
        if (first == null
                || !first.waitingFor().isEmpty()
                || !topology.members().contains(self)) {
            return "this server does not belong to a cluster yet";
        }
        Placement planned = placed ? null : topology.placement(layout());
        for (int shard = 0; shard < count(); shard++) {
            boolean needed = ClusterTopology.names(topology.voters(shard), self.nodeId())
                    || (planned != null && planned.holders(shard).contains(self.nodeId()));
            String reason = needed && !local.isLeaving(shard) ? notReadyReason(topology, shard, self) : "";
            if (!reason.isEmpty()) {
                return "shard " + shard + ": " + reason;
            }
        }
        placed = true;
        return "";
    }

    private String notReadyReason(ClusterTopology topology, int shard, Voter self) {
        RaftMember member = host.member(shard);
        if (topology.leader(shard) == null) {
            return "it has no leader with a majority now";
        }
        if (member == null || !topology.voters(shard).contains(self)) {
            return "waiting until it is copied to this member";
        }
        return member.notReadyReason();
    }

    /**
     * Removes a member, and returns when other members have taken over its shards.
     *
     * @throws MemberRefusedException if the member cannot be removed; the message gives the reason
     * @throws NotServedException if shards are still moving; calling again continues the wait
     */
    public void remove(String nodeId) throws IOException {
        long begin = System.nanoTime();
        ClusterTopology topology = topology();
        boolean alreadyRemoved = !ClusterTopology.names(topology.members(), nodeId)
                && (removing.contains(nodeId) || shardsOn(topology, nodeId) > 0);
        if (!alreadyRemoved) {
            Objects.requireNonNull(host.member(0)).remove(nodeId);
        }
        removing.add(nodeId);
        for (long remainingShards; (remainingShards = shardsOn(topology(), nodeId)) > 0; ) {
            if (System.nanoTime() - begin > REMOVE_TIMEOUT_NANOS) {
                throw new NotServedException(
                        "'" + nodeId + "' was removed, but " + remainingShards + " of its shards have not moved yet."
                                + " Keep its server running, and repeat the request until it succeeds."
                                + " 'cluster balance --plan' shows what the moves wait for, such as a member that is down");
            }
            LockSupport.parkNanos(BUSY_INTERVAL.toNanos());
        }
        removing.remove(nodeId);
    }

    private long shardsOn(ClusterTopology topology, String nodeId) {
        return IntStream.range(1, count())
                .filter(shard -> ClusterTopology.names(topology.voters(shard), nodeId)
                        || (topology.of(shard).isEmpty() && !topology.members().isEmpty()))
                .count();
    }

    /** Transfers the leadership of one or all shards at an operator's request; see {@link LeadershipTransfer}. */
    public void transferLeadership(LeadershipTransfer.Request request, Consumer<LeadershipTransfer.Result> results)
            throws IOException {
        new LeadershipTransfer(host, request, this::groups).run(results);
    }

    private List<LeadershipTransfer.Group> groups() {
        ClusterTopology topology = topology();
        return IntStream.range(0, count())
                .mapToObj(shard -> LeadershipTransfer.Group.of(topology, shard))
                .toList();
    }

    /** Finishes the calls in progress, transfers the leadership of all shards, and closes all databases. */
    @Override
    public void close() throws IOException {
        duties.cancel();
        local.stop();
        Closeable shared = this::freeShared;
        try (shared) {
            host.close();
        } finally {
            duties.interrupt();
            workers.shutdownNow();
        }
    }
}
