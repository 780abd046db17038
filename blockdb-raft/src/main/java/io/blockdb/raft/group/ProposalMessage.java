package io.blockdb.raft.group;

import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** A proposal on its way into the Raft log of this member. */
final class ProposalMessage implements Message {

    private final byte[] proposal;
    private volatile boolean taken;

    ProposalMessage(byte[] proposal) {
        this.proposal = proposal;
    }

    /** Returns the proposal to be appended. From now on another leader may commit it, whatever Ratis answers. */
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
