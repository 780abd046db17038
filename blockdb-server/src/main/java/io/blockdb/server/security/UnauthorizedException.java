package io.blockdb.server.security;

import io.blockdb.service.ErrorCode;

/** The caller is not authenticated. */
public final class UnauthorizedException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final String principal;

    /**
     * @param message what is missing or wrong, and what to send; must not repeat the credentials
     */
    UnauthorizedException(String message) {
        this(message, "");
    }

    /**
     * @param principal id of the principal that the caller claimed to be; empty if there is none with that name
     */
    UnauthorizedException(String message, String principal) {
        super(message, null, false, false);
        this.principal = principal;
    }

    /**
     * Id of the principal that the caller claimed to be; empty if there is none with that name. For the security log,
     * not for the response.
     */
    public String principal() {
        return principal;
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.UNAUTHORIZED;
    }
}
