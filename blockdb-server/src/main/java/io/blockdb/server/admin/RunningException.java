package io.blockdb.server.admin;

import io.blockdb.service.ErrorCode;

/** Thrown when a backup or verification is requested while another one is running. */
public final class RunningException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param work the name of the operation, such as {@code backup}
     */
    RunningException(String work) {
        super("another " + work + " is running", null, false, false);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.CONFLICT;
    }
}
