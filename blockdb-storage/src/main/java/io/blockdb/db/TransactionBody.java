package io.blockdb.db;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The function that {@link BlockDb#transact} runs in a transaction. It is run again after a conflict, so it must be
 * safe to repeat.
 *
 * @param <T> the type of the function's result
 * @param <E> a checked exception that the function may throw
 */
@FunctionalInterface
public interface TransactionBody<T extends @Nullable Object, E extends Exception> {
    /**
     * Performs the transaction's reads and writes. Do not commit here: the transaction is committed when this method
     * returns, and rolled back if it throws.
     */
    T run(Transaction transaction) throws IOException, E;
}
