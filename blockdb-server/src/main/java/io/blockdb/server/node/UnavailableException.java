package io.blockdb.server.node;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/** The node cannot do this now; nothing was done. Asking again later may help. */
public final class UnavailableException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** @param message what cannot be done, why, and what will end it */
    public UnavailableException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.UNAVAILABLE;
    }
}
