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
 * Carries the questions of the program that runs this member to another one. An answer may take long, but nobody waits
 * for a member that is silent and does not lead.
 *
 * <p>Threading: {@link #tick} in one thread at a time; {@link #forward} in any.
 */
final class RequestForwarder {
    /** Longer than a question may wait for locks and for a commit. */
    private static final long ANSWER_MILLIS = 30_000;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Map<Long, PendingRequest> open = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();

    private record PendingRequest(RaftPeer member, CompletableFuture<byte[]> answer) {}

    RequestForwarder(ReplicationGroup group, MemberChannels channels, PeerDirectory peerDirectory) {
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
    }

    /** As {@link RaftMember#ask}. */
    CompletableFuture<byte[]> forward(String nodeId, byte[] question) {
        RaftPeer member = group.find(nodeId);
        if (member == null) {
            return CompletableFuture.failedFuture(new IOException("the cluster has no member '" + nodeId + "'"));
        }
        CompletableFuture<byte[]> answer = MemberService.ask(channels.to(member), question, ANSWER_MILLIS);
        long number = numbers.incrementAndGet();
        open.put(number, new PendingRequest(member, answer));
        return answer.whenComplete((bytes, failure) -> open.remove(number));
    }

    /** Called once a second. May take seconds. */
    void tick() {
        Set<RaftPeer> asked = new HashSet<>();
        open.values().forEach(question -> asked.add(question.member()));
        asked.remove(group.leader());
        for (RaftPeer member : asked) {
            if (isSilent(member)) {
                IOException silence = new IOException(Voter.nameOf(member.getId()) + " does not answer");
                open.values().stream()
                        .filter(question -> question.member().equals(member))
                        .forEach(question -> question.answer().completeExceptionally(silence));
            }
        }
    }

    /** Asks twice, because a busy member may miss one call. */
    private boolean isSilent(RaftPeer member) {
        return IntStream.range(0, 2).allMatch(attempt -> peerDirectory.fetchInfo(member) == null);
    }
}
