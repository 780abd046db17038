package io.blockdb.server.node;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/** Signals that the node cannot handle a request now. The request had no effect, and may be retried later. */
public final class UnavailableException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what cannot be done, why, and what will resolve it
     */
    public UnavailableException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.UNAVAILABLE;
    }
}
