package io.blockdb.server.security;

import io.blockdb.service.ErrorCode;

/** Thrown if the caller's credentials are missing, wrong or no longer valid. */
public final class UnauthorizedException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final String principal;

    /**
     * Creates an exception that names no principal.
     *
     * @param message says what is missing or wrong, and what to send; must not contain the credentials
     */
    UnauthorizedException(String message) {
        this(message, "");
    }

    /**
     * Creates an exception for a failed attempt to authenticate as a principal.
     *
     * @param principal the id of the principal that the caller claimed to be; empty if no principal has the claimed
     *     name
     */
    UnauthorizedException(String message, String principal) {
        super(message, null, false, false);
        this.principal = principal;
    }

    /**
     * Returns the id of the principal that the caller claimed to be; empty if there is none. This is for the security
     * log, and must not appear in the response.
     */
    public String principal() {
        return principal;
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.UNAUTHORIZED;
    }
}
