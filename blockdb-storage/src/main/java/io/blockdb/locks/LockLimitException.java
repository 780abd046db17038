package io.blockdb.locks;

/** A lock was refused, because the transaction or all of them together have as many as allowed. Nothing has changed. */
public final class LockLimitException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LockLimitException(String message) {
        super(message);
    }
}
