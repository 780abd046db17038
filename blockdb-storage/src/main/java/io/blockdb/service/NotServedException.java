package io.blockdb.service;

import java.io.IOException;

/** Thrown if a call reached no cluster member that could serve it. The call had no effect, so it is safe to retry. */
public final class NotServedException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message says why the call was not served. */
    public NotServedException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.UNAVAILABLE;
    }
}
