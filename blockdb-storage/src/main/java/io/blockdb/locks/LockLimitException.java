package io.blockdb.locks;

/**
 * Thrown if a lock request would exceed the limit on the number of locks, for one transaction or for all together. The
 * request has had no effect.
 */
public final class LockLimitException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LockLimitException(String message) {
        super(message);
    }
}
