package io.blockdb.raft.placement;

import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.Voter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discovers which servers hold which shards, by polling them. The Raft groups are the only record of shard locations.
 * The cached locations may be stale, which is safe because a server rejects calls for a shard that it no longer holds.
 *
 * <p>Threading: thread-safe.
 */
public final class ShardLocator {
    private static final Logger LOG = LoggerFactory.getLogger(ShardLocator.class);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    private final String ownAddress;
    private final Supplier<List<ReplicaStatus>> local;
    private final Calls calls;
    private final Executor workers;

    /** How many polls in a row a server must miss before calls to it are cancelled. A busy server may miss one. */
    private static final int MISSED_POLLS_MAX = 2;

    /** The replicas that each other server has last reported. */
    private final Map<Voter, List<ReplicaStatus>> lastReports = new ConcurrentHashMap<>();

    /** For each unreachable server, how many polls in a row it has missed. */
    private final Map<Voter, Integer> missedPolls = new ConcurrentHashMap<>();

    private final Set<OpenCall> callsInFlight = ConcurrentHashMap.newKeySet();

    private record OpenCall(Voter server, int shard, Context.CancellableContext context) {}

    private volatile ClusterTopology newest = new ClusterTopology(List.of(), List.of());

    /**
     * Creates a locator that has not polled yet.
     *
     * @param local supplies the status of this server's replicas
     */
    public ShardLocator(String ownAddress, Supplier<List<ReplicaStatus>> local, Calls calls, Executor workers) {
        this.ownAddress = ownAddress;
        this.local = local;
        this.calls = calls;
        this.workers = workers;
    }

    /** Returns the cached result of the last {@link #refresh}. */
    public ClusterTopology newest() {
        return newest;
    }

    /**
     * Polls all servers in any known replica's configuration, and returns the new topology. Blocks for up to a second.
     */
    public ClusterTopology refresh() {
        List<ReplicaStatus> all = new ArrayList<>(local.get());
        // Poll each address once. Shard 0 comes first, because its configuration has each server's newest peer ID.
        Map<String, Voter> byAddress = new TreeMap<>();
        Stream.concat(all.stream(), newest.replicas().stream().filter(ReplicaStatus::serves))
                .flatMap(replica -> replica.voters().stream())
                .forEach(voter -> byAddress.putIfAbsent(voter.raftAddress(), voter));
        byAddress.remove(ownAddress);
        Set<Voter> others = new LinkedHashSet<>(byAddress.values());
        lastReports.keySet().retainAll(others);
        missedPolls.keySet().retainAll(others);
        others.stream()
                .map(server -> CompletableFuture.supplyAsync(() -> replicasOf(server), workers))
                .toList()
                .forEach(answer -> all.addAll(answer.join()));
        ClusterTopology topology = new ClusterTopology(all.get(0).voters(), List.copyOf(all));
        newest = topology;
        return topology;
    }

    private List<ReplicaStatus> replicasOf(Voter server) {
        try {
            List<ReplicaStatus> replicas =
                    calls.at(server, Holder.class, 0, POLL_TIMEOUT).replicas();
            lastReports.put(server, replicas);
            missedPolls.remove(server);
            return replicas;
        } catch (IOException e) {
            LOG.debug("{} does not say which shards it holds", server, e);
            missedPolls.merge(server, 1, Integer::sum);
            return List.of();
        }
    }

    /**
     * Returns the other servers that serve a shard, in order of preference: the leader if it is reachable, then
     * reachable followers, then unreachable servers.
     */
    public List<Voter> holders(int shard) {
        Deque<Voter> reachable = new ArrayDeque<>();
        List<Voter> others = new ArrayList<>();
        lastReports.forEach((server, replicas) -> {
            for (ReplicaStatus replica : replicas) {
                if (replica.shard() != shard || !replica.serves()) {
                    continue;
                }
                if (missedPolls.containsKey(server)) {
                    others.add(server);
                } else if (replica.leads()) {
                    reachable.addFirst(server);
                } else {
                    reachable.addLast(server);
                }
            }
        });
        reachable.addAll(others);
        return List.copyOf(reachable);
    }

    /**
     * Returns the members that are missing from a topology because they did not respond, and that may have a replica of
     * a shard: their last report included one, or this server has no report from them.
     */
    public List<Voter> unreachableHolders(ClusterTopology topology, int shard) {
        List<Voter> holders = new ArrayList<>();
        for (Voter member : topology.members()) {
            List<ReplicaStatus> report = lastReports.get(member);
            boolean mayHold = report == null || report.stream().anyMatch(replica -> replica.shard() == shard);
            if (mayHold && topology.of(0, member) == null) {
                holders.add(member);
            }
        }
        return holders;
    }

    /**
     * A remote call to one server.
     *
     * @param <R> the result type
     */
    @FunctionalInterface
    public interface Call<R> {
        /** Makes the call to {@code server}, and returns its result. */
        R on(Voter server) throws IOException;
    }

    /**
     * Makes a call to a server that holds a shard. {@link #cancelCallsToUnreachable} may cancel the call, which then
     * fails as if its response were lost.
     */
    public <R> R callWhileReachable(Voter server, int shard, Call<R> call) throws IOException {
        OpenCall running = new OpenCall(server, shard, Context.ROOT.withCancellation());
        Context before = running.context().attach();
        callsInFlight.add(running);
        try {
            return call.on(server);
        } finally {
            callsInFlight.remove(running);
            running.context().detachAndCancel(before, null);
        }
    }

    /** Cancels the calls in flight to unreachable servers, if a reachable server also serves the shard. */
    public void cancelCallsToUnreachable() {
        for (OpenCall call : callsInFlight) {
            if (missedPolls.getOrDefault(call.server(), 0) >= MISSED_POLLS_MAX
                    && holders(call.shard()).stream().anyMatch(holder -> !missedPolls.containsKey(holder))) {
                call.context().cancel(null);
            }
        }
    }
}
