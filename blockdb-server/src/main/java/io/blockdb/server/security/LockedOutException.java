package io.blockdb.server.security;

import io.blockdb.service.ErrorCode;

/**
 * Thrown if a login attempt is rejected without checking its credentials: after too many failures from the client's
 * address or for the principal, or while too many passwords are being hashed.
 */
public final class LockedOutException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final int retryAfterSeconds;

    /**
     * Creates an exception without a stack trace.
     *
     * @param retryAfterSeconds the delay after which another attempt is accepted; raised to 1 if smaller
     */
    LockedOutException(String message, int retryAfterSeconds) {
        super(message, null, false, false);
        this.retryAfterSeconds = Math.max(1, retryAfterSeconds);
    }

    /** Returns the number of seconds after which another attempt is accepted. */
    public int retryAfterSeconds() {
        return retryAfterSeconds;
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.BUSY;
    }
}
