package io.blockdb.raft;

import io.blockdb.db.BlockDb;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives this member a signing key of its own. An ordinary write adds it to the ledger; then another member, whose key is older, signs
 * a checkpoint that covers this write. Whoever trusts the older key can follow to the new one.
 *
 * <p>Threading: one thread at a time.
 */
final class MemberKeys {
    private static final Logger LOG = LoggerFactory.getLogger(MemberKeys.class);

    /** Signing may read back what was never signed before. */
    private static final long SIGN_MILLIS = 60_000;

    private final Group group;
    private final Channels channels;
    private final Supplier<BlockDb> database;
    private volatile boolean done;
    private String problem = "";

    MemberKeys(Group group, Channels channels, Supplier<BlockDb> database) {
        this.group = group;
        this.channels = channels;
        this.database = database;
    }

    boolean isDone() {
        return done;
    }

    /** Takes the next steps; to be called again until this member can sign. */
    synchronized void prepare() {
        if (done) {
            return;
        }
        try {
            long height = database.get().addNodeKey();
            done = height < 0 || accept(height);
        } catch (IOException | IllegalStateException e) {
            String message = String.valueOf(e.getMessage());
            if (!message.equals(problem)) {
                problem = message;
                LOG.info("this member cannot sign yet: {}", message);
            }
        }
    }

    private boolean accept(long height) throws IOException {
        IOException failure = null;
        for (RaftPeer peer : group.peers()) {
            if (group.isSelf(peer)) {
                continue;
            }
            String address = peer.getAddress();
            try {
                byte[] note = MemberService.checkpoint(channels.to(address), address, height, SIGN_MILLIS);
                database.get().acceptCheckpoint(Checkpoint.parse(note));
                return true;
            } catch (IOException e) {
                failure = e;
            } catch (MalformedException e) {
                failure = new IOException(address + " sent no checkpoint: " + e.getMessage(), e);
            }
        }
        if (failure != null) {
            throw failure;
        }
        return false;
    }
}
