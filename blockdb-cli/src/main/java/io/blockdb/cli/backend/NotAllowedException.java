package io.blockdb.cli.backend;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/**
 * Thrown if an operation is not permitted for this user or in this state, or the user has declined it. Nothing was
 * changed.
 */
public final class NotAllowedException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message says what is not allowed, for whom, and what to do instead
     */
    public NotAllowedException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.FORBIDDEN;
    }
}
