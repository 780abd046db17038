package io.blockdb.server.feed;

import io.blockdb.db.LedgerFeed;
import org.jspecify.annotations.Nullable;

/**
 * Provides the {@link LedgerFeed} of the currently open database. A different instance means that the database was
 * reopened.
 *
 * <p>Threading: thread-safe.
 */
@FunctionalInterface
public interface FeedSource {
    /**
     * Returns the {@link LedgerFeed} of the open database; null if none is open. The instance stays the same until the
     * database is reopened.
     */
    @Nullable
    LedgerFeed now();
}
