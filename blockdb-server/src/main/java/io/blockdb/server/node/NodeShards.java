package io.blockdb.server.node;

import static java.util.stream.Collectors.toCollection;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.Principals;
import io.blockdb.db.RevisionScope;
import io.blockdb.raft.LeadershipTransfer;
import io.blockdb.raft.RaftMember;
import io.blockdb.raft.ShardService;
import io.blockdb.raft.ShardedMember;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.ReplicaStatus;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.ErasedValue;
import io.blockdb.shards.ShardedStore;
import io.blockdb.shards.Shards;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Gives a cluster member access to all shards, individually or as one store. The object exists before the member has
 * started.
 *
 * <p>Threading: thread-safe.
 */
public final class NodeShards {
    /**
     * How long a starting member waits for all shards. Afterwards it serves the shards that work, but reports that it
     * is not ready.
     */
    private static final long STARTUP_WAIT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final MemberNode member;
    private final CompletableFuture<Shards> created = new CompletableFuture<>();
    private final ShardedStore store = new ShardedStore(this::all, this::node);

    /**
     * Supplies the client that calls an RPC interface on any shard, once this member serves.
     *
     * @param <T> the interface
     */
    @FunctionalInterface
    public interface ServiceLocator<T> {
        /**
         * Returns the client for the interface.
         *
         * @throws UnavailableException if this member does not serve now
         */
        ShardService<T> service() throws UnavailableException;
    }

    NodeShards(MemberNode member) {
        this.member = member;
    }

    RaftMember start(MemberConfig settings) throws IOException {
        ServerConfig config = member.config;
        ShardedMember replicas = new ShardedMember(
                settings,
                new ShardSettings(
                        count(),
                        config.get(ClusterSettings.REPLICATION_FACTOR),
                        config.get(ClusterSettings.MOVE_BYTES_PER_SECOND)));
        RaftMember first = replicas.start();
        created.complete(new Shards(replicas, settings));
        return first;
    }

    /**
     * Waits up to a minute until all shards have a leader, this member's replicas have caught up, and the shards'
     * definitions have been compared. Reports each reason for waiting to {@code waitingFor}.
     */
    void awaitAll(Consumer<String> waitingFor) {
        long begin = System.nanoTime();
        while (!member.isStopped() && System.nanoTime() - begin < STARTUP_WAIT_NANOS) {
            String problem = problem(created.join().replicas().topology());
            problem = problem.isEmpty() ? compareDefinitions() : problem;
            if (problem.isEmpty()) {
                return;
            }
            waitingFor.accept(problem);
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /**
     * Compares the definitions of the available shards, such as their tables. Returns why the comparison failed, or an
     * empty string if it ran.
     */
    private String compareDefinitions() {
        try {
            created.join().agreement().compareAvailable();
            return "";
        } catch (IOException | RuntimeException e) {
            return "the definitions of the shards cannot be compared: " + e.getMessage();
        }
    }

    /** Returns a problem of any shard or local replica, or an empty string if there is none. */
    String problem() {
        ClusterTopology topology = created.join().replicas().lastTopology();
        String problem = problem(topology);
        int wanted = Math.min(
                member.config.get(ClusterSettings.REPLICATION_FACTOR),
                topology.members().size());
        for (int shard = 1; shard < count() && problem.isEmpty(); shard++) {
            if (topology.voters(shard).size() < wanted) {
                problem = "shard " + shard + " has " + topology.voters(shard).size() + " of " + wanted
                        + " replicas: see 'cluster balance --plan'";
            }
        }
        return problem;
    }

    private String problem(ClusterTopology topology) {
        for (int shard = 1; shard < count(); shard++) {
            if (topology.leader(shard) == null || topology.of(shard).stream().noneMatch(ReplicaStatus::serves)) {
                return "shard " + shard + " has no leader with a majority now";
            }
            boolean votes = topology.voters(shard).stream()
                    .anyMatch(voter -> voter.nodeId().equals(member.nodeId()));
            for (ReplicaStatus replica : topology.of(shard)) {
                if (votes && replica.nodeId().equals(member.nodeId()) && !replica.serves()) {
                    return "shard " + shard + " on this member: " + replica.problem();
                }
            }
        }
        return "";
    }

    /**
     * Returns this server's replicas, or null if they are not open. They are returned even while the server waits for a
     * quorum, or after it was removed.
     */
    @Nullable
    ShardedMember running() {
        return created.isDone() && !member.isStopped() ? created.join().replicas() : null;
    }

    void close() throws IOException {
        created.join().replicas().close();
    }

    /**
     * Returns the status of the background tasks that span all shards, or an empty list unless the replicas are open.
     */
    public List<DutyStatus> duties() {
        ShardedMember replicas = running();
        return replicas == null ? List.of() : replicas.duties();
    }

    /**
     * Returns a warning about definitions that differ between shards and cannot be reconciled automatically, or an
     * empty string if there are none.
     */
    public String definitionWarning() {
        return created.isDone() ? created.join().agreement().warning() : "";
    }

    /** Returns the configured number of shards. */
    public int count() {
        return member.config.get(ClusterSettings.SHARDS);
    }

    /**
     * Returns all shards as one database.
     *
     * @throws UnavailableException if this member does not serve now
     */
    public Shards all() throws UnavailableException {
        member.member();
        return created.join();
    }

    /** Returns the ID of a shard's ledger, even if this member does not hold the shard. */
    public LedgerId ledgerOf(int shard) throws IOException {
        return all().layout().ledger(shard);
    }

    /** Returns the node ID of the member that leads the ledger with this ID, or an empty string if that is unknown. */
    String leaderOf(String ledger) {
        try {
            ShardedMember replicas = all().replicas();
            int shard = store.ledgers().indexOf(ledger);
            RaftMember held = replicas.held(shard);
            if (held != null) {
                return held.leaderId();
            }
            ReplicaStatus leader = replicas.lastTopology().leader(shard);
            return leader == null ? "" : leader.nodeId();
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the store that routes requests to all shards. */
    public ShardedStore store() {
        return store;
    }

    /**
     * Returns this member's replica of one shard as an unsharded node, which is unavailable while the member holds no
     * such replica. Do not write client records through it, because that bypasses shard routing.
     */
    public Node node(int shard) {
        return new OneShard(shard);
    }

    /**
     * Serves an RPC interface on every local replica once the member has started, and returns the supplier of a client
     * for it. See {@link ShardedMember#offer}.
     *
     * @param implementation creates the implementation for one call, from the number of a shard that this member holds
     */
    public <T> ServiceLocator<T> offer(Class<T> type, Duration timeout, IntFunction<T> implementation) {
        CompletableFuture<ShardService<T>> offered = created.thenApply(
                shards -> shards.replicas().offer(type, timeout, (shard, replica) -> implementation.apply(shard)));
        return () -> {
            member.member();
            return offered.join();
        };
    }

    private final class OneShard extends ReplicaNode {
        private final int shard;

        OneShard(int shard) {
            super(member.config, member.disk(), member.clock);
            this.shard = shard;
        }

        @Override
        @Nullable
        RaftMember started() {
            return created.isDone() ? created.join().replicas().held(shard) : null;
        }

        @Override
        RaftMember member() throws UnavailableException {
            RaftMember held = started();
            if (held == null || !held.waitingFor().isEmpty()) {
                throw new UnavailableException("this member does not serve shard " + shard + " now");
            }
            return held;
        }

        @Override
        public Commit erase(TableName table, byte[] key, long sequence, String reason, String author)
                throws IOException {
            all().agreement().requireErasable(table, shard);
            return super.erase(table, key, sequence, reason, author);
        }

        @Override
        public ErasedRevisions eraseRevisions(
                TableName table, byte[] key, RevisionScope scope, String reason, String author) throws IOException {
            all().agreement().requireErasable(table, shard);
            return super.eraseRevisions(table, key, scope, reason, author);
        }

        /**
         * Waits for the shard's members to complete an erasure, and also lists leftover replicas as incomplete. A
         * replica that awaits deletion is in no Raft group, so it never receives the erasure. An unreachable member
         * counts as incomplete unless it is known to have no replica.
         */
        @Override
        public List<ErasedValue.Member> awaitErased(Commit erasure, Duration timeout) throws UnavailableException {
            List<ErasedValue.Member> all = new ArrayList<>(super.awaitErased(erasure, timeout));
            Set<String> listed = all.stream().map(ErasedValue.Member::id).collect(toCollection(HashSet::new));
            ShardedMember replicas = created.join().replicas();
            ClusterTopology topology = replicas.lastTopology();
            for (ReplicaStatus copy : topology.of(shard)) {
                if (listed.add(copy.nodeId())) {
                    all.add(new ErasedValue.Member(copy.nodeId(), true, false, false));
                }
            }
            for (Voter holder : replicas.unreachableHolders(topology, shard)) {
                if (listed.add(holder.nodeId())) {
                    all.add(new ErasedValue.Member(holder.nodeId(), false, false, false));
                }
            }
            return all;
        }

        @Override
        public void checkRoom() throws IOException {
            member.checkRoom();
        }

        @Override
        public Principals principals() throws UnavailableException {
            return member.principals();
        }

        @Override
        boolean isStopped() {
            return member.isStopped();
        }

        @Override
        public void awaitOpen() throws IOException {
            member.awaitOpen();
        }

        @Override
        public CompletableFuture<?> opened() {
            return member.opened();
        }

        @Override
        public long openings() {
            return member.openings();
        }

        @Override
        public void addMember(String nodeId, String raftAddress) throws IOException {
            member.addMember(nodeId, raftAddress);
        }

        @Override
        public void removeMember(String nodeId) throws IOException {
            member.removeMember(nodeId);
        }

        @Override
        public void transferLeadership(LeadershipTransfer.Request request, Consumer<LeadershipTransfer.Result> results)
                throws IOException {
            member.transferLeadership(request, results);
        }

        /** Does nothing, because the {@link MemberNode} owns and closes the replica. */
        @Override
        public void close() {}
    }
}
