package io.blockdb.raft;

import io.blockdb.raft.ReplicaStatus.Voter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which servers hold which shards, by asking them. The Raft groups are the only record of that. What is known
 * here may be old; a server that does not hold a shard any more refuses calls for it.
 *
 * <p>Threading: any thread.
 */
final class Whereabouts {
    private static final Logger LOG = LoggerFactory.getLogger(Whereabouts.class);
    private static final Duration ANSWER = Duration.ofSeconds(1);

    private final String ownAddress;
    private final LocalReplicas local;
    private final Calls calls;
    private final Executor workers;

    /** The last answer of each other server, by its address. */
    private final Map<String, List<ReplicaStatus>> answers = new ConcurrentHashMap<>();

    private final Set<String> silent = ConcurrentHashMap.newKeySet();
    private volatile Census newest = new Census(List.of(), List.of());

    Whereabouts(String ownAddress, LocalReplicas local, Calls calls, Executor workers) {
        this.ownAddress = ownAddress;
        this.local = local;
        this.calls = calls;
        this.workers = workers;
    }

    /** The result of the last {@link #ask}. */
    Census newest() {
        return newest;
    }

    /** Asks all servers that any replica names. Takes up to a second. */
    Census ask() {
        List<ReplicaStatus> all = new ArrayList<>(local.replicas());
        Set<String> others = Stream.concat(
                        all.stream(), newest.replicas().stream().filter(ReplicaStatus::serves))
                .flatMap(replica -> replica.voters().stream())
                .map(Voter::raftAddress)
                .filter(address -> !address.equals(ownAddress))
                .collect(Collectors.toCollection(TreeSet::new));
        answers.keySet().retainAll(others);
        silent.retainAll(others);
        others.stream()
                .map(address -> CompletableFuture.supplyAsync(() -> replicasOf(address), workers))
                .toList()
                .forEach(answer -> all.addAll(answer.join()));
        Census census = new Census(all.get(0).voters(), List.copyOf(all));
        newest = census;
        return census;
    }

    private List<ReplicaStatus> replicasOf(String address) {
        try {
            List<ReplicaStatus> replicas =
                    calls.at(address, Holder.class, 0, ANSWER).replicas();
            answers.put(address, replicas);
            silent.remove(address);
            return replicas;
        } catch (IOException e) {
            LOG.debug("{} does not say which shards it holds", address, e);
            silent.add(address);
            return List.of();
        }
    }

    /** Addresses of the other servers that serve a shard: first those that answer, and of them the leader. */
    List<String> holders(int shard) {
        Deque<String> answering = new ArrayDeque<>();
        List<String> others = new ArrayList<>();
        answers.forEach((address, replicas) -> {
            for (ReplicaStatus replica : replicas) {
                if (replica.shard() != shard || !replica.serves()) {
                    continue;
                }
                if (silent.contains(address)) {
                    others.add(address);
                } else if (replica.leads()) {
                    answering.addFirst(address);
                } else {
                    answering.addLast(address);
                }
            }
        });
        answering.addAll(others);
        return List.copyOf(answering);
    }
}
