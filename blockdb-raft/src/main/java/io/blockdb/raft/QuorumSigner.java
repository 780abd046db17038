package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.CannotSignException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;

/** Collects the signatures of a majority of the members under one checkpoint. */
final class QuorumSigner {
    /** A member may have to read back what it has not signed before. */
    private static final long SIGN_MILLIS = 30_000;

    /** How long the others get once a majority has signed. A verifier may ask for more signatures than a majority. */
    private static final long GRACE_MILLIS = 500;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;

    QuorumSigner(ReplicationGroup group, MemberChannels channels, PeerDirectory peerDirectory) {
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
    }

    /**
     * Adds the signatures of the others to a checkpoint of this member.
     *
     * @throws CannotSignException if fewer members than a majority have signed it
     */
    Checkpoint collect(Checkpoint own) throws IOException {
        byte[] note = own.note().getBytes(UTF_8);
        List<CompletableFuture<Checkpoint>> asked = new ArrayList<>();
        List<CompletableFuture<Checkpoint>> expected = new ArrayList<>();
        for (RaftPeer member : group.others()) {
            CompletableFuture<Checkpoint> answer = MemberService.cosign(channels.to(member), note, SIGN_MILLIS)
                    .thenApply(signed -> requireSame(own, signed));
            asked.add(answer);
            if (!peerDirectory.wasUnreachable(member)) {
                expected.add(answer);
            }
        }
        int members = asked.size() + 1;
        QuorumReplies.await(asked, signed -> true, members / 2);
        QuorumReplies.all(expected)
                .completeOnTimeout(false, GRACE_MILLIS, TimeUnit.MILLISECONDS)
                .join();

        List<Checkpoint> signed = asked.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
        if (signed.size() < members / 2) {
            throw new CannotSignException((signed.size() + 1) + " of " + members
                    + " members have signed, which is no majority: "
                    + String.join(
                            "; ",
                            asked.stream()
                                    .map(QuorumReplies::failure)
                                    .filter(why -> !why.isEmpty())
                                    .toList()));
        }
        return signed.stream().reduce(own, Checkpoint::withSignaturesOf);
    }

    /** @throws IllegalArgumentException if the member has signed something else */
    private static Checkpoint requireSame(Checkpoint own, Checkpoint signed) {
        Checkpoint unused = own.withSignaturesOf(signed);
        return signed;
    }
}
