package io.blockdb.client;

import io.blockdb.proof.Checkpoint;

/**
 * Thrown if a server returns a checkpoint that is older than the remembered one, although the client requested one at
 * least as new. The older checkpoint is proved to be a prefix of the newer, so the history is consistent but the
 * response is out of date. This can happen with a lagging replica: try again, or use another server.
 */
public final class StaleCheckpointException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    private final transient Checkpoint remembered;
    private final transient Checkpoint received;

    StaleCheckpointException(Checkpoint remembered, Checkpoint received) {
        super(
                "the server's checkpoint covers " + received.treeSize() + " blocks, but one with "
                        + remembered.treeSize()
                        + " was seen before: the answer is out of date; try again, or use another server",
                null);
        this.remembered = remembered;
        this.received = received;
    }

    /** Returns the newest checkpoint that the client trusts. */
    public Checkpoint remembered() {
        return remembered;
    }

    /** Returns the older checkpoint that the server has just sent. */
    public Checkpoint received() {
        return received;
    }
}
