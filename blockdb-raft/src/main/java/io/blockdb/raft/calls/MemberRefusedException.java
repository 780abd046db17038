package io.blockdb.raft.calls;

import java.io.IOException;

/** A member has answered, and says why it does not do what it was asked for. */
public final class MemberRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    public MemberRefusedException(String reason) {
        super(reason);
    }
}
