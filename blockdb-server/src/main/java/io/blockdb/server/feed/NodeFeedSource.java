package io.blockdb.server.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerFeed;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Provides the {@link LedgerFeed} of a node's open database, and creates a new one each time the node reopens the
 * database.
 *
 * <p>Threading: thread-safe.
 */
public final class NodeFeedSource implements FeedSource {
    private final Node node;

    @GuardedBy("this")
    private @Nullable BlockDb database;

    @GuardedBy("this")
    private @Nullable LedgerFeed feed;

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
