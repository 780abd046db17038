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
 * Finds out which servers hold which shards, by asking them. The Raft groups are the only record of that. What is known
 * here may be old; a server that does not hold a shard any more refuses calls for it.
 *
 * <p>Threading: any thread.
 */
public final class ShardLocator {
    private static final Logger LOG = LoggerFactory.getLogger(ShardLocator.class);
    private static final Duration ANSWER = Duration.ofSeconds(1);

    private final String ownAddress;
    private final Supplier<List<ReplicaStatus>> local;
    private final Calls calls;
    private final Executor workers;

    /** A busy server may miss one census. */
    private static final int SILENT_CENSUSES = 2;

    /** The last answer of each other server. */
    private final Map<Voter, List<ReplicaStatus>> answers = new ConcurrentHashMap<>();

    /** How many censuses in a row each silent server has missed. */
    private final Map<Voter, Integer> silent = new ConcurrentHashMap<>();

    private final Set<OpenCall> open = ConcurrentHashMap.newKeySet();

    private record OpenCall(Voter server, int shard, Context.CancellableContext context) {}

    private volatile ClusterTopology newest = new ClusterTopology(List.of(), List.of());

    /** @param local the replicas of this server */
    public ShardLocator(String ownAddress, Supplier<List<ReplicaStatus>> local, Calls calls, Executor workers) {
        this.ownAddress = ownAddress;
        this.local = local;
        this.calls = calls;
        this.workers = workers;
    }

    /** The result of the last {@link #refresh}. */
    public ClusterTopology newest() {
        return newest;
    }

    /** Asks all servers that any replica names. Takes up to a second. */
    public ClusterTopology refresh() {
        List<ReplicaStatus> all = new ArrayList<>(local.get());
        // An address has one server. Shard 0 comes first, because it has the newest id of each.
        Map<String, Voter> byAddress = new TreeMap<>();
        Stream.concat(all.stream(), newest.replicas().stream().filter(ReplicaStatus::serves))
                .flatMap(replica -> replica.voters().stream())
                .forEach(voter -> byAddress.putIfAbsent(voter.raftAddress(), voter));
        byAddress.remove(ownAddress);
        Set<Voter> others = new LinkedHashSet<>(byAddress.values());
        answers.keySet().retainAll(others);
        silent.keySet().retainAll(others);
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
                    calls.at(server, Holder.class, 0, ANSWER).replicas();
            answers.put(server, replicas);
            silent.remove(server);
            return replicas;
        } catch (IOException e) {
            LOG.debug("{} does not say which shards it holds", server, e);
            silent.merge(server, 1, Integer::sum);
            return List.of();
        }
    }

    /** The other servers that serve a shard: first those that answer, and of them the leader. */
    public List<Voter> holders(int shard) {
        Deque<Voter> answering = new ArrayDeque<>();
        List<Voter> others = new ArrayList<>();
        answers.forEach((server, replicas) -> {
            for (ReplicaStatus replica : replicas) {
                if (replica.shard() != shard || !replica.serves()) {
                    continue;
                }
                if (silent.containsKey(server)) {
                    others.add(server);
                } else if (replica.leads()) {
                    answering.addFirst(server);
                } else {
                    answering.addLast(server);
                }
            }
        });
        answering.addAll(others);
        return List.copyOf(answering);
    }

    /**
     * A call to a server.
     *
     * @param <R> its result
     */
    @FunctionalInterface
    public interface Call<R> {
        /** Makes the call. */
        R on(Voter server) throws IOException;
    }

    /** Makes a call to a holder of a shard. {@link #cancelCallsToUnreachable} may end it, as if its answer was lost. */
    public <R> R callWhileReachable(Voter server, int shard, Call<R> call) throws IOException {
        OpenCall running = new OpenCall(server, shard, Context.ROOT.withCancellation());
        Context before = running.context().attach();
        open.add(running);
        try {
            return call.on(server);
        } finally {
            open.remove(running);
            running.context().detachAndCancel(before, null);
        }
    }

    /** Ends the calls to silent servers for which another holder can answer. */
    public void cancelCallsToUnreachable() {
        for (OpenCall call : open) {
            if (silent.getOrDefault(call.server(), 0) >= SILENT_CENSUSES
                    && holders(call.shard()).stream().anyMatch(holder -> !silent.containsKey(holder))) {
                call.context().cancel(null);
            }
        }
    }
}
