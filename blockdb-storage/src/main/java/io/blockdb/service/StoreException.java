package io.blockdb.service;

/** A failure that is fully described by its {@link ErrorCode} and message. It has no cause and no stack trace. */
public final class StoreException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    /**
     * Creates an exception.
     *
     * @param message says what failed, why, and what the caller can do about it
     */
    public StoreException(ErrorCode code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    @Override
    public ErrorCode code() {
        return code;
    }
}
