package io.blockdb.text;

import io.blockdb.service.ErrorCode;

/** The command was used wrongly. Thrown before anything is written. */
public final class UsageException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** @param message one sentence that names the argument and the rule, begins in lower case and has no full stop */
    public UsageException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.INVALID;
    }
}
