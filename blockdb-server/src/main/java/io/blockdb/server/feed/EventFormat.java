package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.StoreException;
import org.jspecify.annotations.Nullable;

/** The bytes in which a protocol sends events. Watchers with equal forms share those of an entry. */
public interface EventFormat {
    /** The start of a stream, with the position from which it continues. */
    byte[] opening(String id);

    /** A heartbeat, with the current position if it is known. */
    byte[] heartbeat(@Nullable String id);

    /** The part of an entry's event that may differ between watchers. The {@link #data} follows it. */
    byte[] beginning(String id, int dataLength);

    /**
     * @param sharded whether the server has several ledgers
     * @param batchEnd whether the watcher gets no later entry of the same batch; null if that is not known
     */
    ChunkedBytes data(FeedEntry entry, LedgerId ledger, boolean sharded, boolean withValue, @Nullable Boolean batchEnd);

    /** The last bytes of a stream that the server ends. There must be at least one. */
    byte[] ending(StoreException cause);
}
