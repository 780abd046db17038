package io.blockdb.service;

/** A failure that only its code and its message describe. */
public final class StoreException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    /** @param message what cannot be done, why, and what the caller can do */
    public StoreException(ErrorCode code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    @Override
    public ErrorCode code() {
        return code;
    }
}
