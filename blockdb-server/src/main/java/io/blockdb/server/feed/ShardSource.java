package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The remote interface through which any member's change stream reads from a shard's replica. It is stateless, so any
 * replica can serve the next call. A replica that currently cannot do so throws
 * {@link io.blockdb.service.NotServedException}.
 */
interface ShardSource {
    /**
     * The starting point of a watch in one shard.
     *
     * @param position the requested position, or the end of the ledger if that comes first
     * @param end the position at the end of the ledger
     */
    record Start(FeedPosition position, FeedPosition end) {}

    /** The wire form of a {@link WatchFilter}, with a flag for whether to send values. */
    record Filter(@Nullable TableName table, byte @Nullable [] key, byte @Nullable [] prefix, boolean values) {}

    /**
     * A request for a page of entries.
     *
     * @param from the position at which the page begins
     * @param known the number of entries that the ledger is known to have. A replica with fewer must reject the request
     * @param filter selects the entries; null for all tables, including system tables
     * @param bytes the maximum total size of the page's entries
     * @param oversize whether the page's first batch may exceed {@code bytes}, provided that it is in the first block
     */
    record Query(FeedPosition from, long known, @Nullable Filter filter, int bytes, boolean oversize) {}

    /**
     * A page of the entries that match a query.
     *
     * @param end the position up to which the ledger was scanned, where the next page begins
     * @param nextTime the block timestamp of the next entry that may match, in microseconds since the Unix epoch;
     *     {@link #NEVER} at the end of the ledger
     */
    record Page(List<FeedEntry> entries, FeedPosition end, long nextTime) {
        static final long NEVER = Long.MAX_VALUE;
    }

    /**
     * A page of entries with its batch boundaries. It never ends in the middle of a batch.
     *
     * @param joined for each entry, whether the page's next entry belongs to the same batch; null if the replica did
     *     not report this
     */
    record BatchPage(Page page, @Nullable List<Boolean> joined) {}

    /**
     * Returns the position before the entry with a sequence, after the replica has applied everything that was
     * committed before the call.
     */
    Start start(long sequence) throws IOException;

    /**
     * Waits up to one second for the entry with a sequence to be published (a long poll), and returns the ledger's
     * entry count.
     */
    long await(long sequence) throws IOException;

    /**
     * Reads one bounded page of matching entries, with their batch boundaries.
     *
     * @param listed if not empty, selects all entries of these tables instead of the filter's table, key and prefix
     */
    BatchPage readBatches(Query query, List<TableName> listed) throws IOException;

    /**
     * Reads one page without batch boundaries. This is for calls between members of which one runs a release that lacks
     * {@link #readBatches}.
     */
    Page read(Query query) throws IOException;
}
