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
 * The BlockDB server, as the connector and the mirror access it. A call that the principal is not permitted to make
 * fails with the code {@code FORBIDDEN}.
 *
 * <p>Threading: not thread-safe.
 */
public interface LedgerServer {
    /** Returns the store through which the server's entries and tables are read and written. */
    Store store();

    /** Returns a snapshot of the database's current state. */
    default StoreSnapshot now() throws IOException {
        return Task.await(store().read(ReadPoint.NOW));
    }

    /** Executes an API call that {@link Store} does not offer, such as writing several batches in one request. */
    <T> T execute(ApiCall<T> call) throws IOException;

    /**
     * Opens the server's change stream.
     *
     * @param request builds the request that resumes after the given event id, which is null until the first event
     * @param pause sleeps for the given number of nanoseconds
     */
    Watch watch(Function<@Nullable String, ApiRequest> request, LongConsumer pause);

    /** Returns the ledger id of each shard, in shard order, or an empty list if the database is not sharded. */
    List<LedgerId> shards() throws IOException;

    /** Returns the server's address, for use in messages. */
    String hostAndPort();

    /**
     * An open change stream, which delivers entries as they are written. After a lost connection it reconnects, and
     * neither skips nor repeats an entry.
     */
    interface Watch extends Closeable {
        /**
         * Returns the next entry, or null if none arrives within a short wait.
         *
         * @param lost receives a message each time the connection is lost
         */
        EntryCalls.@Nullable WatchedEntry poll(Consumer<String> lost) throws IOException;

        /**
         * Returns the id of the last event received, from which the stream can be resumed, or null before the first
         * event.
         */
        @Nullable
        String lastEventId();

        /** Returns whether the stream has a connection to the server that is not known to be broken. */
        boolean isConnected();

        @Override
        void close();
    }
}
