package io.blockdb.server.feed;

import io.blockdb.db.LedgerFeed;
import java.io.IOException;

/**
 * A change stream position in one ledger.
 *
 * @param next the sequence of the first entry that has not been processed
 * @param block the {@link EventId#shortHash} of the block that contains entry {@code next - 1}; 0 if {@code next} is 0
 */
record FeedPosition(long next, long block) {
    /**
     * Returns the position directly before the entry with the sequence {@code next}. Pass the ledger's entry count for
     * the position at its end.
     */
    static FeedPosition before(LedgerFeed feed, long next) throws IOException {
        return new FeedPosition(next, next == 0 ? 0 : EventId.shortHash(feed.blockHash(next - 1)));
    }
}
