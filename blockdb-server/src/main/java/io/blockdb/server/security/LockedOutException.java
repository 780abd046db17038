package io.blockdb.server.security;

import io.blockdb.service.ErrorCode;

/**
 * The attempt was not checked, because of too many failures from this source or for this principal, or because too many
 * passwords are being checked.
 */
public final class LockedOutException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final int retryAfterSeconds;

    /**
     * @param retryAfterSeconds time after which another attempt is accepted, at least 1
     */
    LockedOutException(String message, int retryAfterSeconds) {
        super(message, null, false, false);
        this.retryAfterSeconds = Math.max(1, retryAfterSeconds);
    }

    /** Seconds after which another attempt is accepted. */
    public int retryAfterSeconds() {
        return retryAfterSeconds;
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.BUSY;
    }
}
