package io.blockdb.server.node;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/**
 * Signals that a request to add or remove a cluster member was rejected, and changed no membership. A server that was
 * invited but did not join in time may still join later. Also signals a rejected leadership transfer.
 */
public final class ChangeRefusedException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    ChangeRefusedException(String reason) {
        super(reason);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.CONFLICT;
    }
}
