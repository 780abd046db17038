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
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;

/**
 * A member of a cluster with shards. It holds some of them, knows where the others are, and moves them while it leads
 * shard 0.
 *
 * <p>With read-only options it changes nothing in the data directory, and keeps the files of Raft in a temporary one.
 * It must then have all shards, and no peers.
 *
 * <p>Threading: any thread.
 */
public final class ShardedMember implements AutoCloseable {
    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final Duration BUSY = Duration.ofMillis(200);

    /** How long {@link #remove} waits. The request that asks for it has little more. */
    private static final long REMOVE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Resources resources;
    private final @Nullable Path temporary;
    private final RaftHost host;
    private final LocalReplicas local;
    private final ExecutorService workers = Executors.newCachedThreadPool(DaemonThreads.named("blockdb-shards"));
    private final Calls calls;
    private final ShardLocator locator;
    private final Duties duties = new Duties();

    /** Members whose removal was asked for here, and was not answered with success yet. */
    private final Set<String> removing = ConcurrentHashMap.newKeySet();

    private volatile @Nullable ShardLayout layout;

    /** Whether this member has once held all shards that it should. */
    private volatile boolean placed;

    /**
     * Creates a member that does not run yet. All shards share the memory and the open files that the options give one
     * database.
     *
     * @throws IOException if the port is taken, or the JVM has too little direct memory
     */
    public ShardedMember(MemberConfig config, ShardSettings settings) throws IOException {
        RaftSettings.requireMemory(settings.shards()); // Any member may come to hold all of them.
        Options one = config.options();
        // Each shard reports the settings that do not fit when it is opened.
        Options fitted = HeapSizing.fit(one, HeapBudget.PROCESS.heap(), new ArrayList<>());
        this.resources = new Resources(
                fitted.pageCacheSize(),
                Math.min(one.memtableSizeLimit() * one.memtablesMax(), HeapBudget.PROCESS.memtables()),
                Math.max(2, Runtime.getRuntime().availableProcessors() / 2));
        Options each = one.withResources(resources)
                .withOpenSegmentsMax(Math.max(4, one.openSegmentsMax() / settings.shards()))
                .withOpenSstablesMax(Math.max(16, one.openSstablesMax() / settings.shards()));
        this.temporary = one.readOnly() ? Files.createTempDirectory("blockdb-raft-") : null;
        try {
            this.host = new RaftHost(config.at(temporary == null ? config.directory() : temporary, each), settings);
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
     * Starts all replicas, and returns that of shard 0 before it belongs to a cluster.
     *
     * @throws IOException if a database cannot be opened, or was created with other settings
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

    /** Frees what all replicas have shared. */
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

    /** Runs a duty about once a second, until this member is closed. */
    public void start(Duty duty) {
        duties.add(duty.every(IDLE).retryAfter(IDLE, IDLE)).start();
        duty.wake();
    }

    /**
     * The result of a step of such a duty.
     *
     * @param busy whether the next step should come sooner
     * @param problem why a part of the work has been failing for long; null if none has
     */
    public static StepResult result(boolean busy, @Nullable String problem) {
        if (problem != null) {
            return new StepResult(DutyStatus.State.FAILING, BUSY, problem);
        }
        return busy ? StepResult.MORE.nextIn(BUSY) : StepResult.DONE;
    }

    /** Sets what tells why no shard may erase in the background now. Until it is set, none does. */
    public void pauseErasureWhile(Supplier<@Nullable String> reason) {
        local.pauseErasureWhile(reason);
    }

    /** How the duties that concern all shards are doing. */
    public List<DutyStatus> duties() {
        return duties.status();
    }

    /** Runs tasks that may block. It has a thread for each. */
    public Executor workers() {
        return workers;
    }

    /** The number of shards. */
    public int count() {
        return host.settings.shards();
    }

    /**
     * The ledgers of the shards.
     *
     * @throws NotServedException until this server has founded or copied shard 0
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
     * Offers an interface on every replica of this server, and returns the way to call it on any shard. All members
     * must offer the same interfaces.
     *
     * @param patience how long a caller waits for another member
     * @param implementation makes the implementation for one call, from the number of a shard and its replica
     */
    public <T> ShardService<T> offer(
            Class<T> type, Duration patience, BiFunction<Integer, RaftMember, T> implementation) {
        ShardService<T> service = new ShardService<>(type, implementation, patience, local, locator, calls);
        IntStream.range(0, count()).forEach(service::serve);
        return service;
    }

    /** This server's replica of a shard in whatever state, or null. */
    public @Nullable RaftMember held(int shard) {
        return host.member(shard);
    }

    /** This server's replica of a shard if it takes requests, or null. It may move away a moment later. */
    public @Nullable RaftMember serving(int shard) {
        return local.serving(shard);
    }

    /** As {@link #serving}. Unless the result is null, the replica waits for {@link #release} before it moves away. */
    public @Nullable RaftMember acquire(int shard) {
        return local.acquire(shard);
    }

    /** Ends the use that {@link #acquire} has begun. */
    public void release(int shard) {
        local.release(shard);
    }

    /** Asks all servers for the state of their replicas. Takes up to a second. */
    public ClusterTopology topology() {
        return locator.refresh();
    }

    /** The newest {@link #topology}. It is about a second old. */
    public ClusterTopology lastTopology() {
        return locator.newest();
    }

    /**
     * Why the next member may not be stopped yet; empty if this one holds and follows all that it should.
     *
     * <p>That is each shard that has this member as a voter, also under an id that it has lost. After its start it is
     * also each shard that is planned for it. Later moves do not count, or a change of the members would make all
     * unready at once.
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
     * @throws MemberRefusedException if it cannot be removed, and why
     * @throws NotServedException if shards are still moving; the next call goes on waiting
     */
    public void remove(String nodeId) throws IOException {
        long begin = System.nanoTime();
        ClusterTopology topology = topology();
        boolean goesOn = !ClusterTopology.names(topology.members(), nodeId)
                && (removing.contains(nodeId) || shardsOn(topology, nodeId) > 0);
        if (!goesOn) {
            Objects.requireNonNull(host.member(0)).remove(nodeId);
        }
        removing.add(nodeId);
        for (long left; (left = shardsOn(topology(), nodeId)) > 0; ) {
            if (System.nanoTime() - begin > REMOVE_NANOS) {
                throw new NotServedException(
                        "'" + nodeId + "' was removed, but " + left + " of its shards have not moved yet."
                                + " Keep its server running, and repeat the request until it succeeds."
                                + " 'cluster balance --plan' shows what the moves wait for, such as a member that is down");
            }
            LockSupport.parkNanos(BUSY.toNanos());
        }
        removing.remove(nodeId);
    }

    private long shardsOn(ClusterTopology topology, String nodeId) {
        return IntStream.range(1, count())
                .filter(shard -> ClusterTopology.names(topology.voters(shard), nodeId)
                        || (topology.of(shard).isEmpty() && !topology.members().isEmpty()))
                .count();
    }

    /** Answers the calls in progress, hands over every lead, and closes all databases. */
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
