package io.blockdb.server.feed;

import io.blockdb.service.StoreException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The destination of one watcher's events: a connection. Its methods never block.
 *
 * <p>Threading: one thread at a time calls {@link #write}, and only after the previous write has ended. Any thread may
 * call the other methods.
 */
public interface EventSink {
    /** Is called when a write has ended. */
    @FunctionalInterface
    interface WriteCallback {
        /**
         * @param failure why the connection cannot be used any more; null: the bytes were written, and more may follow
         */
        void onWriteComplete(@Nullable Throwable failure);
    }

    /**
     * Writes bytes. The buffer belongs to the outlet until {@code answer} is called, which may happen before this
     * method returns.
     */
    void write(ByteBuffer bytes, WriteCallback answer);

    /** Ends the stream after its last bytes. No other method is called afterwards. */
    void end(StoreException cause);

    /** Closes the connection because the client does not read. A write in progress ends with a failure. */
    void abort();

    /**
     * Whether the sink itself ends a stream whose client does not read. Then the feed does so only if its memory is
     * short.
     */
    default boolean limitsStalls() {
        return false;
    }
}
