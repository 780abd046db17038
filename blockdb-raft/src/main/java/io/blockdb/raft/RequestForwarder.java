package io.blockdb.raft;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Forwards application-level requests to another member. A response may take up to 30 seconds, but a request fails
 * early if its target stops responding and is not the leader.
 *
 * <p>Threading: {@link #forward} is thread-safe. Only one thread at a time may call {@link #tick}.
 */
final class RequestForwarder {
    /**
     * The timeout of a forwarded request. It exceeds the time that a request may spend waiting for locks and for a
     * commit.
     */
    private static final long RESPONSE_TIMEOUT_MILLIS = 30_000;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Map<Long, PendingRequest> pending = new ConcurrentHashMap<>();
    private final AtomicLong requestIds = new AtomicLong();

    private record PendingRequest(RaftPeer member, CompletableFuture<byte[]> answer) {}

    RequestForwarder(ReplicationGroup group, MemberChannels channels, PeerDirectory peerDirectory) {
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
    }

    /**
     * Sends a request to the member named {@code nodeId}. The future fails if there is no such member, or no response
     * arrives.
     */
    CompletableFuture<byte[]> forward(String nodeId, byte[] request) {
        RaftPeer member = group.find(nodeId);
        if (member == null) {
            return CompletableFuture.failedFuture(new IOException("the cluster has no member '" + nodeId + "'"));
        }
        CompletableFuture<byte[]> answer = MemberService.ask(channels.to(member), request, RESPONSE_TIMEOUT_MILLIS);
        long number = requestIds.incrementAndGet();
        pending.put(number, new PendingRequest(member, answer));
        return answer.whenComplete((bytes, failure) -> pending.remove(number));
    }

    /**
     * Fails the pending requests to members that no longer respond, except those to the leader. Called once a second,
     * and may block for seconds.
     */
    void tick() {
        Set<RaftPeer> targets = new HashSet<>();
        pending.values().forEach(request -> targets.add(request.member()));
        targets.remove(group.leader());
        for (RaftPeer member : targets) {
            if (isUnreachable(member)) {
                IOException silence = new IOException(Voter.nameOf(member.getId()) + " does not answer");
                pending.values().stream()
                        .filter(request -> request.member().equals(member))
                        .forEach(request -> request.answer().completeExceptionally(silence));
            }
        }
    }

    /** Returns whether a member fails two status requests in a row. A busy member may miss one. */
    private boolean isUnreachable(RaftPeer member) {
        return IntStream.range(0, 2).allMatch(attempt -> peerDirectory.fetchInfo(member) == null);
    }
}
