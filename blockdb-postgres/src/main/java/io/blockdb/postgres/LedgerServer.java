package io.blockdb.postgres;

import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What this module needs of a BlockDB server. A call that the user may not make fails with the code {@code FORBIDDEN}.
 *
 * <p>Threading: one thread at a time.
 */
public interface LedgerServer {
    /** The entries and tables. */
    Store store();

    /** The database as it is now. */
    default StoreSnapshot now() throws IOException {
        return Task.await(store().read(ReadPoint.NOW));
    }

    /** Makes a call that a store does not offer, such as a chain of batches. */
    <T> T execute(ApiCall<T> call) throws IOException;

    /**
     * Opens the live feed.
     *
     * @param request makes the request that continues after an event; it gets null for the first connection
     * @param pause waits for a number of nanoseconds
     */
    Watch watch(Function<@Nullable String, ApiRequest> request, LongConsumer pause);

    /** The ledgers in the order of their shards; empty without shards. */
    List<LedgerId> shards() throws IOException;

    /** Names the server in messages. */
    String hostAndPort();

    /** The entries as they are written. After a lost connection, they continue without a gap or a duplicate. */
    interface Watch extends Closeable {
        /**
         * The next entry, or null if none arrives for a moment.
         *
         * @param lost gets a message each time the connection was lost
         */
        EntryCalls.@Nullable WatchedEntry poll(Consumer<String> lost) throws IOException;

        /** The id of the last event; null before the first. */
        @Nullable
        String lastEventId();

        /** Whether it has a connection that is not known to be broken. */
        boolean isConnected();

        @Override
        void close();
    }
}
