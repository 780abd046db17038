package io.blockdb.raft;

import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.locks.LockEndpoint;
import io.blockdb.raft.locks.LockHost;
import io.blockdb.raft.locks.LockStreams;
import io.blockdb.service.Task;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Connects the cluster-wide lock manager to this server's replica of shard 0, whose Raft group contains all members.
 *
 * <p>Threading: thread-safe.
 */
final class RaftLockHost implements LockHost {
    private final RaftHost host;

    /**
     * The last known Raft address for each peer ID. It is cached because a member may be removed between
     * {@link #members} and {@link #connect}.
     */
    private final Map<String, String> addresses = new ConcurrentHashMap<>();

    RaftLockHost(RaftHost host) {
        this.host = host;
    }

    private RaftMember shardZero() {
        return Objects.requireNonNull(host.member(0));
    }

    @Override
    public String self() {
        return host.peerId();
    }

    @Override
    public List<String> members() {
        ReplicationGroup group = shardZero().group();
        RaftPeer leader = group.leader();
        String leaderId = leader == null ? "" : leader.getId().toString();
        return group.peers().stream()
                .map(this::remember)
                .sorted(Comparator.comparing((String id) -> !id.equals(leaderId))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    private String remember(RaftPeer member) {
        String id = member.getId().toString();
        addresses.put(id, member.getAddress());
        return id;
    }

    @Override
    public LockEndpoint connect(String member, LockEndpoint replies) {
        return LockStreams.connect(host.channels.to(Objects.requireNonNull(addresses.get(member)), member), replies);
    }

    @Override
    public long blocks() {
        return shardZero().engine().publishedBlocks();
    }

    @Override
    public CompletableFuture<Void> awaitCurrent() {
        return Task.start(shardZero()::awaitCurrent);
    }
}
