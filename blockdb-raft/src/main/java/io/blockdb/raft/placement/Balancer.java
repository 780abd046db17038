package io.blockdb.raft.placement;

import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.Voter;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Executes the rebalancing moves of {@link ClusterTopology#plan}. It runs on the leader of shard 0 and has no durable
 * state, so the next leader simply continues. One replica is copied at a time, and the old replica is removed only when
 * the new one serves.
 *
 * <p>Threading: not thread-safe.
 */
public final class Balancer {
    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);
    private static final Duration MOVE_TIMEOUT = Duration.ofSeconds(45);

    /**
     * The block count up to which a shard counts as new, with only signing keys in its ledger. Such shards are all
     * copied concurrently.
     */
    private static final long NEW_SHARD_BLOCKS_MAX = 8;

    /** The minimum interval between leadership transfers of one shard, because each transfer delays writes. */
    private static final long TRANSFER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * How long a move must keep failing before it is reported. Brief failures are normal, because members reject moves
     * during an election or another move.
     */
    private static final long FAILING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Function<Voter, Holder> holders;
    private final Map<Integer, Long> handedOverAt = new HashMap<>();
    private Set<RebalanceMove> previousMoves = Set.of();
    private final Set<RebalanceMove> loggedMoves = new HashSet<>();
    private final Map<RebalanceMove, Failure> failures = new HashMap<>();

    private record Failure(long since, String message) {}

    public Balancer(Calls calls) {
        this(server -> calls.at(server, Holder.class, 0, MOVE_TIMEOUT));
    }

    Balancer(Function<Voter, Holder> holders) {
        this.holders = holders;
    }

    /** Makes the next moves of the plan. Returns whether any move is currently possible. */
    public boolean step(ClusterTopology topology, ShardLayout layout) {
        List<RebalanceMove> possible = topology.plan(layout).stream()
                .filter(move -> move.waitsFor().isEmpty())
                .sorted(Comparator.comparing(move -> topology.of(move.shard(), move.member()) == null))
                .toList();
        Set<Integer> touched = new HashSet<>();
        boolean copying = false;
        for (RebalanceMove move : possible) {
            ReplicaStatus leader = Objects.requireNonNull(topology.leader(move.shard()));
            boolean copies = move.kind() == RebalanceMove.Kind.ADD && leader.blocks() > NEW_SHARD_BLOCKS_MAX;
            if ((copies && copying) || isTooSoon(move) || !touched.add(move.shard())) {
                continue;
            }
            ReplicaStatus replica = topology.of(move.shard(), move.member());
            // A copy that cannot begin, as on a member that fails to delete its former replica, delays no other shard.
            boolean cannotBegin = failures.containsKey(move) && (replica == null || replica.blocks() == 0);
            copying |= copies && !cannotBegin;
            // Make a move only if two plans in a row contain it. Servers respond at different times, so a single poll
            // may show a state that never existed.
            if (previousMoves.contains(move)) {
                execute(move, topology.serverOf(leader), replica);
                if (move.kind() == RebalanceMove.Kind.REMOVE) {
                    break; // A removal is slow, so the topology is stale now.
                }
            }
        }
        previousMoves = Set.copyOf(possible);
        loggedMoves.retainAll(previousMoves);
        failures.keySet().retainAll(previousMoves);
        return !touched.isEmpty();
    }

    /** Returns the error of a move that has been failing for more than a minute, or null if there is none. */
    public @Nullable String problem() {
        return failures.values().stream()
                .filter(failure -> System.nanoTime() - failure.since() > FAILING_NANOS)
                .map(Failure::message)
                .findFirst()
                .orElse(null);
    }

    private boolean isTooSoon(RebalanceMove move) {
        Long last = handedOverAt.get(move.shard());
        return move.kind() == RebalanceMove.Kind.LEAD
                && last != null
                && System.nanoTime() - last < TRANSFER_INTERVAL_NANOS;
    }

    private void execute(RebalanceMove move, Voter leader, @Nullable ReplicaStatus replica) {
        int shard = move.shard();
        String nodeId = move.member().nodeId();
        Holder member = holders.apply(move.member());
        Holder leading = holders.apply(leader);
        Level level = loggedMoves.add(move) ? Level.INFO : Level.DEBUG;
        LOG.atLevel(level).log("shard {}: {} on {} ({})", shard, move.kind(), nodeId, move.reason());
        try {
            switch (move.kind()) {
                case ADD -> member.adopt(shard, leader.raftAddress());
                case DELETE -> member.delete(shard, leader.raftAddress());
                case REMOVE -> {
                    if (replica != null && replica.serves()) {
                        member.retire(shard);
                    } else {
                        leading.expel(shard, nodeId);
                    }
                }
                case LEAD -> {
                    handedOverAt.put(shard, System.nanoTime());
                    leading.handOver(shard, nodeId);
                }
            }
            failures.remove(move);
        } catch (IOException e) {
            String message =
                    "shard " + shard + ": " + move.kind() + " on " + nodeId + " will be tried again: " + e.getMessage();
            LOG.atLevel(level).log(message);
            failures.compute(
                    move, (same, first) -> new Failure(first == null ? System.nanoTime() : first.since(), message));
        }
    }
}
