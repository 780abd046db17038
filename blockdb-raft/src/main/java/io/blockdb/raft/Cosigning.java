package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.apache.ratis.protocol.RaftPeer;

/** Collects the signatures of a majority of the members under one checkpoint. */
final class Cosigning {
    /** A member may have to read back what it has not signed before. */
    private static final long SIGN_MILLIS = 30_000;

    private final Group group;
    private final Channels channels;
    private final Executor workers;

    Cosigning(Group group, Channels channels, Executor workers) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
    }

    /**
     * A checkpoint that covers everything that this member has applied.
     *
     * @throws CannotSignException if fewer members than a majority have signed it
     */
    Checkpoint checkpoint(BlockDb database) throws IOException {
        Checkpoint checkpoint = database.cosign(database.checkpoint());
        byte[] note = checkpoint.note().getBytes(UTF_8);
        Collection<RaftPeer> members = group.peers();
        List<CompletableFuture<Checkpoint>> asked = new ArrayList<>();
        for (RaftPeer member : members) {
            if (!group.isSelf(member)) {
                asked.add(CompletableFuture.supplyAsync(() -> ask(member.getAddress(), note), workers));
            }
        }
        int signed = 1;
        Throwable failure = null;
        for (CompletableFuture<Checkpoint> answer : asked) {
            try {
                checkpoint = checkpoint.withSignaturesOf(answer.join());
                signed++;
            } catch (CompletionException | IllegalArgumentException e) {
                failure = e.getCause() == null ? e : e.getCause();
            }
        }
        if (2 * signed <= members.size()) {
            String few = signed + " of " + members.size() + " members have signed, which is no majority";
            throw failure == null
                    ? new CannotSignException(few)
                    : new CannotSignException(few + ": " + failure.getMessage(), failure);
        }
        return checkpoint;
    }

    private Checkpoint ask(String address, byte[] note) {
        try {
            return Checkpoint.parse(MemberService.cosign(channels.to(address), address, note, SIGN_MILLIS));
        } catch (IOException | MalformedException e) {
            throw new CompletionException(address + " has not signed: " + e.getMessage(), e);
        }
    }
}
