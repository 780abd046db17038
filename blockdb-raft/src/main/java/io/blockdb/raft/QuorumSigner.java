package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.CannotSignException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/** Collects the signatures of a majority of the members under one checkpoint. */
final class QuorumSigner {
    /** A member may have to read back what it has not signed before. */
    private static final long SIGN_MILLIS = 30_000;

    /** How long the others get once a majority has signed. A verifier may ask for more signatures than a majority. */
    private static final long GRACE_MILLIS = 500;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;

    /** The signatures that are being collected for {@link #covering}; null if none are. */
    private final AtomicReference<@Nullable CompletableFuture<Checkpoint>> running = new AtomicReference<>();

    /** The last checkpoint of this member that all members have signed, and the result; null if there is none. */
    private volatile Map.@Nullable Entry<Checkpoint, Checkpoint> complete;

    QuorumSigner(ReplicationGroup group, MemberChannels channels, PeerDirectory peerDirectory) {
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
    }

    /**
     * A checkpoint of a majority with at least some blocks. Callers that wait share one round of signatures.
     *
     * @param own signs a checkpoint of all that this member has
     */
    Checkpoint covering(long blocks, Task<Checkpoint> own) throws IOException {
        CompletableFuture<Checkpoint> mine = new CompletableFuture<>();
        for (var other = running.compareAndExchange(null, mine);
                other != null;
                other = running.compareAndExchange(null, mine)) {
            Checkpoint shared = Task.await(other);
            if (shared.treeSize() >= blocks) {
                return shared;
            }
        }
        try {
            Checkpoint signed = collect(own.run());
            running.set(null);
            mine.complete(signed);
            return signed;
        } catch (IOException | RuntimeException | Error e) {
            running.set(null);
            mine.completeExceptionally(e);
            throw e;
        }
    }

    /**
     * Adds the signatures of the others to a checkpoint of this member.
     *
     * @throws CannotSignException if fewer members than a majority have signed it
     */
    Checkpoint collect(Checkpoint own) throws IOException {
        Map.Entry<Checkpoint, Checkpoint> known = complete;
        if (known != null && known.getKey().equals(own)) {
            return known.getValue();
        }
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
        Checkpoint all = signed.stream().reduce(own, Checkpoint::withSignaturesOf);
        if (signed.size() == asked.size()) {
            complete = Map.entry(own, all);
        }
        return all;
    }

    /** @throws IllegalArgumentException if the member has signed something else */
    private static Checkpoint requireSame(Checkpoint own, Checkpoint signed) {
        Checkpoint unused = own.withSignaturesOf(signed);
        return signed;
    }
}
