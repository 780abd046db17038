package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.service.HostedStore;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a change stream subscription.
 *
 * @param selection the entries to watch
 * @param rights the watcher's permissions for those entries
 * @param form the wire encoding of the events
 * @param from the sequence of the first entry, at most the ledger's entry count; -1 for only the entries published from
 *     now on
 * @param lastEventId the id of the last event received before a disconnect, after which the watch resumes; null for a
 *     new watch. It overrides {@code from}
 * @param shard the only shard to watch, or {@link #ALL_SHARDS}
 */
public record WatchParameters(
        WatchFilter selection,
        FeedPermissions rights,
        EventFormat form,
        long from,
        @Nullable String lastEventId,
        int shard) {
    /** The value of {@code shard} that watches every ledger of the database. */
    public static final int ALL_SHARDS = -1;

    /** Creates the parameters for a watch of all shards. */
    public WatchParameters(
            WatchFilter selection, FeedPermissions rights, EventFormat form, long from, @Nullable String lastEventId) {
        this(selection, rights, form, from, lastEventId, ALL_SHARDS);
    }

    /** Returns a copy that watches only one shard. */
    WatchParameters inShard(int only) {
        return new WatchParameters(selection, rights, form, from, lastEventId, only);
    }

    /**
     * Returns a copy restricted to one shard if the watched key, a system table or the caller's choice determines one,
     * or if there is only one ledger. Otherwise returns this.
     *
     * @param requestedShard the shard that the caller has requested, or {@link #ALL_SHARDS}
     * @throws IllegalArgumentException if the key is in a different shard from the requested one, or if a positive
     *     start sequence is given for several shards
     */
    public WatchParameters narrowed(HostedStore store, int requestedShard) throws IOException {
        List<String> ledgers = store.ledgers();
        TableName table = selection.table();
        byte[] key = selection.key();
        if (table != null && !table.isSystem() && key != null) {
            int keyShard = store.shardOf(table, key);
            if (requestedShard != ALL_SHARDS && requestedShard != keyShard) {
                throw new IllegalArgumentException("the key belongs to ledger " + ledgers.get(keyShard) + ", not to "
                        + ledgers.get(requestedShard) + ": omit ledger");
            }
            return inShard(keyShard);
        }
        if (requestedShard != ALL_SHARDS || ledgers.size() == 1 || (table != null && table.isSystem())) {
            return inShard(Math.max(0, requestedShard));
        }
        if (from > 0 && lastEventId == null) {
            throw new IllegalArgumentException("from=" + from + " needs one ledger, because each of the "
                    + ledgers.size() + " shards has its own sequence numbers: name a ledger or a key, or start from 0");
        }
        return this;
    }
}
