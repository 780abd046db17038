package io.blockdb.raft.group;

import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Wraps a proposal as a Ratis message for the local leader, and records whether Ratis has taken it for appending. */
final class ProposalMessage implements Message {

    private final byte[] proposal;
    private volatile boolean taken;

    ProposalMessage(byte[] proposal) {
        this.proposal = proposal;
    }

    /**
     * Returns the proposal's bytes for appending to the log. From now on the proposal may be committed, possibly by
     * another leader, whatever Ratis replies.
     */
    byte[] take() {
        taken = true;
        return proposal;
    }

    boolean isTaken() {
        return taken;
    }

    @Override
    public ByteString getContent() {
        return UnsafeByteOperations.unsafeWrap(proposal);
    }
}
