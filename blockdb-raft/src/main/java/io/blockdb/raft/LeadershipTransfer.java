package io.blockdb.raft;

import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.ReplicaStatus;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * Executes an operator's request to transfer leadership, on the member that received it. In each round, it looks up the
 * leaders of the selected shards, and asks those that must change to transfer leadership. A shard is finished when a
 * lookup shows the wanted leader, so a lost response never causes a second transfer. An unsharded cluster is treated as
 * shard 0.
 *
 * <p>Threading: an instance serves one request on one thread.
 */
public final class LeadershipTransfer {
    /** How long to keep trying while no shard finishes, which allows for an election. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long RETRY_MILLIS = 50;

    /**
     * Which leadership to transfer, and to whom.
     *
     * @param from the node ID of the member whose leadership is transferred; null for whichever member leads
     * @param to the node ID of the new leader; null for any other healthy member
     * @param shard the only shard to transfer; null for all, in which case those that {@code to} does not hold keep
     *     their leader
     */
    public record Request(
            @Nullable String from,
            @Nullable String to,
            @Nullable Long shard) {}

    /** The node IDs of a shard's leader before and after a request. They are equal if nothing was transferred. */
    public record Result(int shard, String formerLeader, String leader) {}

    /** The leader and the voters of one Raft group. The leader is null if none is known. */
    record Group(@Nullable Leader leader, List<Voter> voters) {
        static Group of(RaftMember member) {
            RaftPeer leader = member.group().leader();
            return new Group(
                    leader == null ? null : new Leader(Voter.nameOf(leader.getId()), leader.getAddress()),
                    member.group().members().all().stream().map(Voter::of).toList());
        }

        static Group of(ClusterTopology topology, int shard) {
            ReplicaStatus leader = topology.leader(shard);
            return new Group(
                    leader == null ? null : new Leader(leader.nodeId(), leader.raftAddress()), topology.voters(shard));
        }
    }

    private record Leader(String nodeId, String raftAddress) {}

    private final RaftHost host;
    private final Request request;
    private final Supplier<List<Group>> lookup;
    private final Map<Integer, String> formerLeaders = new HashMap<>();

    /** @param lookup returns the current state of each shard's Raft group, indexed by shard */
    LeadershipTransfer(RaftHost host, Request request, Supplier<List<Group>> lookup) {
        this.host = host;
        this.request = request;
        this.lookup = lookup;
    }

    /**
     * Transfers the leadership of the selected shards. A failure in one shard does not stop the others.
     *
     * @param results receives the result of each shard that succeeds, even if this method then throws
     * @throws MemberRefusedException if a transfer is not possible; the message gives the reason
     * @throws IOException if a shard has no leader, or its leader does not respond
     */
    void run(Consumer<Result> results) throws IOException {
        List<Group> groups = lookup.get();
        Set<Integer> pending = select(groups);
        int selected = pending.size();
        NavigableMap<Integer, IOException> failures = new TreeMap<>();
        long lastProgress = host.config.clock().nanos();
        while (true) {
            for (int shard : List.copyOf(pending)) {
                try {
                    Result result = step(shard, groups.get(shard));
                    failures.remove(shard);
                    if (result != null) {
                        results.accept(result);
                        pending.remove(shard);
                    }
                    lastProgress = host.config.clock().nanos();
                } catch (MemberRefusedException e) {
                    failures.put(shard, e);
                    pending.remove(shard);
                    lastProgress = host.config.clock().nanos();
                } catch (IOException e) {
                    failures.put(shard, e);
                }
            }
            if (pending.isEmpty() || host.config.clock().nanos() - lastProgress > TIMEOUT_NANOS) {
                break;
            }
            host.calls.pause(RETRY_MILLIS);
            groups = lookup.get();
        }
        if (!failures.isEmpty()) {
            throw groups.size() == 1 ? failures.firstEntry().getValue() : summarise(failures, selected);
        }
    }

    /** Checks the names and the shard in the request, and returns the shards that it selects. */
    private Set<Integer> select(List<Group> groups) throws MemberRefusedException {
        requireMember(groups, request.from());
        requireMember(groups, request.to());
        Long shard = request.shard();
        if (shard == null) {
            return new TreeSet<>(IntStream.range(0, groups.size()).boxed().toList());
        }
        if (shard < 0 || shard >= groups.size()) {
            throw new MemberRefusedException("there is no shard " + shard + ": "
                    + (groups.size() == 1
                            ? "this cluster is not sharded"
                            : "the shards are 0 to " + (groups.size() - 1)));
        }
        return new TreeSet<>(List.of(shard.intValue()));
    }

    private static void requireMember(List<Group> groups, @Nullable String nodeId) throws MemberRefusedException {
        if (nodeId != null && groups.stream().noneMatch(group -> ClusterTopology.names(group.voters(), nodeId))) {
            throw new MemberRefusedException(
                    "there is no member '" + nodeId + "'; the members are " + names(groups.get(0)));
        }
    }

    /** Returns the result if the shard has the wanted leader. Otherwise has its leader transfer, and returns null. */
    private @Nullable Result step(int shard, Group group) throws IOException {
        Leader leader = group.leader();
        if (leader == null) {
            throw new IOException("there is no leader now: a majority of the members must reach each other");
        }
        String former = formerLeaders.computeIfAbsent(shard, unused -> leader.nodeId());
        String from = request.from();
        String to = request.to();
        Result result = new Result(shard, former, leader.nodeId());
        if ((from != null && !from.equals(former))
                || (to == null ? !former.equals(leader.nodeId()) : to.equals(leader.nodeId()))) {
            return result;
        }
        if (to != null && !ClusterTopology.names(group.voters(), to)) {
            if (request.shard() == null) {
                return result;
            }
            throw new MemberRefusedException("'" + to + "' holds no replica of it; choose one of " + names(group));
        }
        RaftMember local = host.member(shard);
        if (local != null && leader.nodeId().equals(host.config.nodeId())) {
            local.membership().yieldLeadership(to);
        } else {
            host.calls.ofShard(shard).yieldLeadership(leader.nodeId(), leader.raftAddress(), to);
        }
        return null;
    }

    private static String names(Group group) {
        return String.join(
                ", ", group.voters().stream().map(Voter::nodeId).sorted().toList());
    }

    /** Returns the failure of the lowest shard, with the numbers of all shards that failed. */
    private static IOException summarise(NavigableMap<Integer, IOException> failures, int selected) {
        IOException first = failures.firstEntry().getValue();
        String message = "shard " + failures.firstKey() + ": " + first.getMessage();
        if (selected > 1) {
            message += ". The request failed for " + failures.size() + " of " + selected + " shards "
                    + failures.keySet() + "; 'cluster status' shows the leaders";
        }
        return first instanceof MemberRefusedException
                ? new MemberRefusedException(message)
                : new IOException(message, first);
    }
}
