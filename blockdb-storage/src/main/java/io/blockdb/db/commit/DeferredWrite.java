package io.blockdb.db.commit;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * A write that is started once no transaction holds a lock on its keys.
 *
 * @param <T> the type of the write's result
 */
@FunctionalInterface
public interface DeferredWrite<T> {
    /**
     * Starts the write. The future completes once the write has been committed or has failed.
     *
     * @param waited whether the write had to wait for a lock, in which case checks made before the wait may be outdated
     */
    CompletableFuture<T> start(boolean waited) throws IOException;
}
