package io.blockdb.server.feed;

import org.jspecify.annotations.Nullable;

/**
 * The parameters of a watch.
 *
 * @param selection the entries to watch
 * @param rights what the watcher may see of them
 * @param base64 whether keys and values are always in base64, and not only if they are not valid UTF-8
 * @param from sequence number of the first entry, at most the current end of the ledger; -1: only entries published
 *     from now on
 * @param lastEventId id of the last event received before a disconnect; the watch continues after it. Null: none. It
 *     overrides {@code from}
 * @param shard the only shard to watch, or {@link #ALL_SHARDS}
 */
public record WatchRequest(
        Selection selection,
        Rights rights,
        boolean base64,
        long from,
        @Nullable String lastEventId,
        int shard) {
    /** Watches every ledger that the server or its cluster has. */
    public static final int ALL_SHARDS = -1;

    /** A watch of every ledger. */
    public WatchRequest(Selection selection, Rights rights, boolean base64, long from, @Nullable String lastEventId) {
        this(selection, rights, base64, from, lastEventId, ALL_SHARDS);
    }

    /** The same watch of one shard. */
    public WatchRequest inShard(int only) {
        return new WatchRequest(selection, rights, base64, from, lastEventId, only);
    }
}
