package io.blockdb.server.node;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.Principals;
import io.blockdb.db.RevisionScope;
import io.blockdb.raft.RaftMember;
import io.blockdb.raft.ShardService;
import io.blockdb.raft.ShardedMember;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The shards of a member's cluster. It exists before the member has started.
 *
 * <p>Threading: any thread.
 */
public final class NodeShards {
    /** How long a member that starts waits for all shards. Afterwards it serves those that work, and is not ready. */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final MemberNode member;
    private final CompletableFuture<Shards> created = new CompletableFuture<>();
    private final ShardedStore store = new ShardedStore(this::all, this::node);

    /**
     * The way to call an interface on any shard.
     *
     * @param <T> the interface
     */
    @FunctionalInterface
    public interface ServiceLocator<T> {
        /** @throws UnavailableException if this member does not serve now */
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

    /** Waits until all shards work and this member's replicas have caught up. Then compares their definitions. */
    void awaitAll(Consumer<String> waitingFor) {
        long begin = System.nanoTime();
        while (!member.isStopped() && System.nanoTime() - begin < START_NANOS) {
            String problem = problem(created.join().replicas().topology());
            problem = problem.isEmpty() ? compareDefinitions() : problem;
            if (problem.isEmpty()) {
                return;
            }
            waitingFor.accept(problem);
            LockSupport.parkNanos(LOOK_NANOS);
        }
    }

    /** Returns why that has failed; empty if it has not. */
    private String compareDefinitions() {
        try {
            created.join().agreement().compareAvailable();
            return "";
        } catch (IOException | RuntimeException e) {
            return "the definitions of the shards cannot be compared: " + e.getMessage();
        }
    }

    /** What is wrong with a shard or with a replica of this member; empty if nothing is. */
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

    /** The replicas, also while this member waits for a majority or was removed. Null unless they are open. */
    @Nullable
    ShardedMember running() {
        return created.isDone() && !member.isStopped() ? created.join().replicas() : null;
    }

    void close() throws IOException {
        created.join().replicas().close();
    }

    /** As {@link ShardedMember#duties}; empty unless the replicas are open. */
    public List<DutyStatus> duties() {
        ShardedMember replicas = running();
        return replicas == null ? List.of() : replicas.duties();
    }

    /** As {@code DefinitionAgreement.warning}. */
    public String definitionWarning() {
        return created.isDone() ? created.join().agreement().warning() : "";
    }

    /** The number of shards. */
    public int count() {
        return member.config.get(ClusterSettings.SHARDS);
    }

    /**
     * All shards as one database.
     *
     * @throws UnavailableException if this member does not serve now
     */
    public Shards all() throws UnavailableException {
        member.member();
        return created.join();
    }

    /** The id of a shard's ledger, even if this member does not hold it. */
    public LedgerId ledgerOf(int shard) throws IOException {
        return all().layout().ledger(shard);
    }

    /** The member that leads a ledger; empty if that is not known. */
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

    /** All shards as one store. */
    public ShardedStore store() {
        return store;
    }

    /**
     * This member's replica of one shard, as a node with one ledger. It is unavailable while the member holds none. Do
     * not write keys of clients to it.
     */
    public Node node(int shard) {
        return new OneShard(shard);
    }

    /**
     * As {@link ShardedMember#offer}.
     *
     * @param implementation makes the implementation for one call, from the number of a shard that this member holds
     */
    public <T> ServiceLocator<T> offer(Class<T> type, Duration patience, IntFunction<T> implementation) {
        CompletableFuture<ShardService<T>> offered = created.thenApply(
                shards -> shards.replicas().offer(type, patience, (shard, replica) -> implementation.apply(shard)));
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

        /** A copy that waits for its deletion is in no group, and gets no erasure. */
        @Override
        public List<ErasedValue.Member> awaitErased(Commit erasure, Duration patience) throws UnavailableException {
            List<ErasedValue.Member> all = new ArrayList<>(super.awaitErased(erasure, patience));
            for (ReplicaStatus copy : created.join().replicas().lastTopology().of(shard)) {
                if (all.stream().noneMatch(known -> known.id().equals(copy.nodeId()))) {
                    all.add(new ErasedValue.Member(copy.nodeId(), true, false, false));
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

        /** The member owns the replica. */
        @Override
        public void close() {}
    }
}
