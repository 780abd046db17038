package io.blockdb.server.feed;

import io.blockdb.db.LedgerFeed;
import java.io.IOException;

/**
 * A position in one ledger.
 *
 * @param next as {@link EventId#next}
 * @param block as {@link EventId#block}
 */
record FeedPosition(long next, long block) {
    /** The position before an entry, or at the end of the ledger. */
    static FeedPosition before(LedgerFeed feed, long next) throws IOException {
        return new FeedPosition(next, next == 0 ? 0 : EventId.shortHash(feed.blockHash(next - 1)));
    }
}
