package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a replica of a shard offers to the feeds of all members. It keeps nothing between calls, so any replica can
 * answer the next one. A replica that cannot answer now throws {@link io.blockdb.service.NotServedException}.
 */
interface ShardSource {
    /**
     * Where a watch starts.
     *
     * @param position the position that was asked for, or the end of the ledger if that comes first
     * @param end the end of the ledger
     */
    record Start(FeedPosition position, FeedPosition end) {}

    /** A {@link WatchFilter}, and whether its values are wanted. */
    record Filter(@Nullable TableName table, byte @Nullable [] key, byte @Nullable [] prefix, boolean values) {}

    /**
     * A request for a page.
     *
     * @param known a replica with fewer entries than this must not answer
     * @param filter null for the entries of all tables, also of system tables
     * @param bytes the most that the entries may take
     * @param oversize whether the first batch may take more, if it is in the first block
     */
    record Query(FeedPosition from, long known, @Nullable Filter filter, int bytes, boolean oversize) {}

    /**
     * The selected entries up to a position.
     *
     * @param nextTime the block time of the next entry that may be selected, or {@link #NEVER} at the end of the ledger
     */
    record Page(List<FeedEntry> entries, FeedPosition end, long nextTime) {
        static final long NEVER = Long.MAX_VALUE;
    }

    /**
     * A page that ends where a batch does.
     *
     * @param joined for each entry, whether the next one of the page belongs to the same batch. Null if that is not
     *     known
     */
    record BatchPage(Page page, @Nullable List<Boolean> joined) {}

    /** Finds the position before an entry, once the replica has everything that was committed before the call. */
    Start start(long sequence) throws IOException;

    /** Waits up to a second for an entry. Returns the length of the ledger. */
    long await(long sequence) throws IOException;

    /**
     * Reads a limited part of the ledger.
     *
     * @param listed unless it is empty, these tables are selected in place of what the filter selects
     */
    BatchPage readBatches(Query query, List<TableName> listed) throws IOException;

    /** As {@link #readBatches}, between members of which one does not know that. */
    Page read(Query query) throws IOException;
}
