package io.blockdb.cli.backend;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/** The user may not do what was requested. Nothing was done. */
public final class NotAllowedException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** @param message what may not be done, by whom, and what to do */
    public NotAllowedException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.FORBIDDEN;
    }
}
