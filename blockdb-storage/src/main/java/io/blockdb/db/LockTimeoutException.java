package io.blockdb.db;

import java.time.Duration;
import java.util.List;

/**
 * Thrown if a transaction has waited 10 seconds for a lock that another transaction holds. Nothing was written. Roll
 * the transaction back; it can then be retried.
 */
public final class LockTimeoutException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param waiter the name of the transaction that timed out
     * @param target the key or range that it tried to lock
     * @param holders the names of the transactions that hold the lock
     */
    LockTimeoutException(String waiter, String target, List<String> holders, Duration waited) {
        super(waiter + " waited " + waited.toMillis() + " ms to lock " + target
                + (holders.isEmpty() ? "" : ", which is locked by " + String.join(", ", holders)));
    }
}
