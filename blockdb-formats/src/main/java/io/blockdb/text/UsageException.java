package io.blockdb.text;

import io.blockdb.service.ErrorCode;

/**
 * Signals invalid arguments or input for a command. It is thrown before the invalid input causes any write, although an
 * import may already have written earlier lines.
 */
public final class UsageException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message one sentence that names the argument and the rule that it breaks. It begins in lower case, and has
     *     no full stop
     */
    public UsageException(String message) {
        super(message);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.INVALID;
    }
}
