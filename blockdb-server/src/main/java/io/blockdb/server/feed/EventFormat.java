package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * A protocol's wire encoding of change stream events. Watchers whose formats are equal share the encoded bytes of each
 * entry.
 */
public interface EventFormat {
    /** Encodes the start of a stream, with the event id of its starting position. */
    byte[] opening(String id);

    /**
     * Encodes a heartbeat.
     *
     * @param id the event id of the watcher's current position; null if unknown
     */
    byte[] heartbeat(@Nullable String id);

    /**
     * Encodes the prefix of an entry's event, which contains the event id and so may differ between watchers. The
     * result of {@link #data} follows it.
     */
    byte[] beginning(String id, int dataLength);

    /**
     * Encodes the body of an entry's event, which watchers can share.
     *
     * @param sharded whether the server has several ledgers
     * @param batchEnd whether this is the last entry of its batch that the watcher receives; null if unknown
     */
    ChunkedBytes data(FeedEntry entry, LedgerId ledger, boolean sharded, boolean withValue, @Nullable Boolean batchEnd);

    /** Encodes the final message of a stream that the server terminates. The result must not be empty. */
    byte[] ending(StoreException cause);
}
