package io.blockdb.server.admin;

import io.blockdb.service.ErrorCode;

/** The same work is running already, and only one may run at a time. */
public final class RunningException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** @param work such as {@code backup} */
    RunningException(String work) {
        super("another " + work + " is running", null, false, false);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.CONFLICT;
    }
}
