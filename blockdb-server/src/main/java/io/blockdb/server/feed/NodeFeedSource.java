package io.blockdb.server.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerFeed;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Provides the feed of the database that a node has currently open.
 *
 * <p>Threading: any thread.
 */
public final class NodeFeedSource implements FeedSource {
    private final Node node;

    @GuardedBy("this")
    private @Nullable BlockDb database;

    @GuardedBy("this")
    private @Nullable LedgerFeed feed;

    /** Creates the source for a node. */
    public NodeFeedSource(Node node) {
        this.node = node;
    }

    @Override
    public synchronized @Nullable LedgerFeed now() {
        BlockDb open;
        try {
            open = node.database();
        } catch (UnavailableException none) {
            return null;
        }
        if (open != database) {
            database = open;
            feed = new LedgerFeed(open.engine());
        }
        return feed;
    }
}
