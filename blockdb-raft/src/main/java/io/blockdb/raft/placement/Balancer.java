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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Makes the moves of {@link ClusterTopology#plan}. It runs on the leader of shard 0 and stores nothing, so the next
 * leader goes on where it has stopped. One replica is copied at a time, and the old one leaves only when the new one
 * serves.
 *
 * <p>Threading: one thread at a time.
 */
public final class Balancer {
    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);
    private static final Duration ANSWER = Duration.ofSeconds(45);

    /** A ledger of a new cluster has only keys. All such ledgers are copied at once. */
    private static final long NEW_BLOCKS = 8;

    /** A change of the leader holds up writes, so a shard has one at most this often. */
    private static final long LEAD_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * Members refuse a move during an election or another move. So a move is reported once it has failed for this long.
     */
    private static final long FAILING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Calls calls;
    private final Map<Integer, Long> handedOverAt = new HashMap<>();
    private Set<RebalanceMove> before = Set.of();
    private final Set<RebalanceMove> announced = new HashSet<>();
    private final Map<RebalanceMove, Failure> failures = new HashMap<>();

    private record Failure(long since, String message) {}

    public Balancer(Calls calls) {
        this.calls = calls;
    }

    /** Makes the next moves. Returns whether any can be made. */
    public boolean step(ClusterTopology topology, ShardLayout layout) {
        List<RebalanceMove> possible = topology.plan(layout).stream()
                .filter(move -> move.waitsFor().isEmpty())
                .sorted(Comparator.comparing(move -> topology.of(move.shard(), move.member()) == null))
                .toList();
        Set<Integer> touched = new HashSet<>();
        boolean copying = false;
        for (RebalanceMove move : possible) {
            ReplicaStatus leader = Objects.requireNonNull(topology.leader(move.shard()));
            boolean copies = move.kind() == RebalanceMove.Kind.ADD && leader.blocks() > NEW_BLOCKS;
            if ((copies && copying) || isTooSoon(move) || !touched.add(move.shard())) {
                continue;
            }
            copying |= copies;
            // The servers answer at different moments, so one census may show a state that never was.
            if (before.contains(move)) {
                make(move, topology.serverOf(leader), topology.of(move.shard(), move.member()));
                if (move.kind() == RebalanceMove.Kind.REMOVE) {
                    break; // It takes a while, so the census is old now.
                }
            }
        }
        before = Set.copyOf(possible);
        announced.retainAll(before);
        failures.keySet().retainAll(before);
        return !touched.isEmpty();
    }

    /** Why a move has been failing for a minute; null if none has. */
    public @Nullable String problem() {
        return failures.values().stream()
                .filter(failure -> System.nanoTime() - failure.since() > FAILING_NANOS)
                .map(Failure::message)
                .findFirst()
                .orElse(null);
    }

    private boolean isTooSoon(RebalanceMove move) {
        Long last = handedOverAt.get(move.shard());
        return move.kind() == RebalanceMove.Kind.LEAD && last != null && System.nanoTime() - last < LEAD_NANOS;
    }

    private void make(RebalanceMove move, Voter leader, @Nullable ReplicaStatus replica) {
        int shard = move.shard();
        String nodeId = move.member().nodeId();
        Holder member = calls.at(move.member(), Holder.class, 0, ANSWER);
        Holder leading = calls.at(leader, Holder.class, 0, ANSWER);
        Level level = announced.add(move) ? Level.INFO : Level.DEBUG;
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
