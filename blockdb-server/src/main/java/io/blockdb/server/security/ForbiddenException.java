package io.blockdb.server.security;

import io.blockdb.service.ErrorCode;

/** Thrown if the caller lacks a required permission. */
public final class ForbiddenException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception without a stack trace.
     *
     * @param message says what the caller may not do, and which role that requires
     */
    public ForbiddenException(String message) {
        super(message, null, false, false);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.FORBIDDEN;
    }
}
