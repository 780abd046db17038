package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.service.HostedStore;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a watch.
 *
 * @param selection the entries to watch
 * @param rights what the watcher may see of them
 * @param form the bytes of its events
 * @param from sequence number of the first entry, at most the current end of the ledger; -1: only entries published
 *     from now on
 * @param lastEventId id of the last event received before a disconnect; the watch continues after it. Null: none. It
 *     overrides {@code from}
 * @param shard the only shard to watch, or {@link #ALL_SHARDS}
 */
public record WatchParameters(
        WatchFilter selection,
        FeedPermissions rights,
        EventFormat form,
        long from,
        @Nullable String lastEventId,
        int shard) {
    /** Watches every ledger that the server or its cluster has. */
    public static final int ALL_SHARDS = -1;

    /** A watch of every ledger. */
    public WatchParameters(
            WatchFilter selection, FeedPermissions rights, EventFormat form, long from, @Nullable String lastEventId) {
        this(selection, rights, form, from, lastEventId, ALL_SHARDS);
    }

    /** The same watch of one shard. */
    WatchParameters inShard(int only) {
        return new WatchParameters(selection, rights, form, from, lastEventId, only);
    }

    /**
     * The same watch of one shard, if its key, its table or the caller names one.
     *
     * @param named the shard that the caller has named, or {@link #ALL_SHARDS}
     * @throws IllegalArgumentException if the key is in another shard, or a sequence lacks its shard
     */
    public WatchParameters narrowed(HostedStore store, int named) throws IOException {
        List<String> ledgers = store.ledgers();
        TableName table = selection.table();
        byte[] key = selection.key();
        if (table != null && !table.isSystem() && key != null) {
            int home = store.shardOf(table, key);
            if (named != ALL_SHARDS && named != home) {
                throw new IllegalArgumentException("the key belongs to ledger " + ledgers.get(home) + ", not to "
                        + ledgers.get(named) + ": omit ledger");
            }
            return inShard(home);
        }
        if (named != ALL_SHARDS || ledgers.size() == 1 || (table != null && table.isSystem())) {
            return inShard(Math.max(0, named));
        }
        if (from > 0 && lastEventId == null) {
            throw new IllegalArgumentException("from=" + from + " needs one ledger, because each of the "
                    + ledgers.size() + " shards has its own sequence numbers: name a ledger or a key, or start from 0");
        }
        return this;
    }
}
