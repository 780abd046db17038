package io.blockdb.raft.calls;

import java.io.IOException;

/** Thrown if another member responded but rejected the request. The message gives its reason. */
public final class MemberRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    public MemberRefusedException(String reason) {
        super(reason);
    }
}
