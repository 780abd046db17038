package io.blockdb.service;

import java.io.IOException;

/** A call has reached no member that serves it. Nothing was done, so it can be made again. */
public final class NotServedException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** Creates it with the reason. */
    public NotServedException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.UNAVAILABLE;
    }
}
