package io.blockdb.server.node;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/** Signals that the cluster currently has no leader. The request had no effect, and may be retried later. */
public final class NoLeaderException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    NoLeaderException(Throwable cause) {
        super(
                "the cluster has no leader now: a majority of its members must reach each other; nothing was written",
                cause);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.NO_LEADER;
    }
}
