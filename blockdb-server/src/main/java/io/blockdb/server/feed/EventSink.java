package io.blockdb.server.feed;

import io.blockdb.service.StoreException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The connection to which one watcher's change stream events are written. Its methods never block.
 *
 * <p>Threading: only one thread at a time calls {@link #write}, and only after the previous write has completed. Any
 * thread may call the other methods.
 */
public interface EventSink {
    /** Receives the result of an asynchronous write to the connection. */
    @FunctionalInterface
    interface WriteCallback {
        /**
         * Reports that a write has completed.
         *
         * @param failure why the connection is no longer usable; null if the bytes were written, and the next write may
         *     start
         */
        void onWriteComplete(@Nullable Throwable failure);
    }

    /**
     * Starts an asynchronous write. The sink owns the buffer until it calls {@code callback}, which may happen before
     * this method returns.
     */
    void write(ByteBuffer bytes, WriteCallback callback);

    /** Ends the stream after its last bytes have been written. No other method is called afterwards. */
    void end(StoreException cause);

    /**
     * Closes the connection immediately, for example because the client has stopped reading. A write in progress
     * completes with a failure.
     */
    void abort();

    /**
     * Returns whether the sink has its own timeout for clients that stop reading. If so, the {@link Feed} terminates a
     * stalled stream only when its memory budget is running low.
     */
    default boolean limitsStalls() {
        return false;
    }
}
