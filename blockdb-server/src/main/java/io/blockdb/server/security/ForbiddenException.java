package io.blockdb.server.security;

import io.blockdb.service.ErrorCode;

/** The caller lacks a right. */
public final class ForbiddenException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /**
     * @param message what the caller may not do, and which right it requires
     */
    public ForbiddenException(String message) {
        super(message, null, false, false);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.FORBIDDEN;
    }
}
