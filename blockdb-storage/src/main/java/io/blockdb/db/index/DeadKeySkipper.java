package io.blockdb.db.index;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.memtable.Memtable;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a cursor skips on its way to the next present key. If there are many, the cursor jumps over those that
 * {@link DeadRanges} knows, and the others are remembered there.
 *
 * <p>Threading: one thread at a time.
 */
public final class DeadKeySkipper implements Closeable {
    /** The dead ranges are consulted after this many keys, and again after each {@link #ASK_EVERY}. */
    private static final int ASK_FIRST = 4;

    private static final int ASK_EVERY = 64;

    /** A shorter run is not worth remembering, unless it continues a remembered one. */
    private static final int KEYS_MIN = 64;

    /** The most keys that are watched at once. A put among watched keys discards all of them. */
    private static final int KEYS_MAX = 4096;

    private final LsmIndex index;
    private final Memtable newestCovered;
    private final long visible;
    private final long timeMicros;
    private final TableName table;
    private final boolean forward;

    /** Where the watched keys begin, as the bound of a range. */
    private byte[] start = {};

    private byte @Nullable [] first;
    private byte @Nullable [] last;
    private long keys;
    private long newest = -1;
    private long expired;

    private DeadRanges.@Nullable PutTracker tracker;
    private boolean canWatch = true;

    /**
     * @param newestCovered the newest memtable that the cursor covers
     * @param visible the first sequence that the cursor does not see
     * @param timeMicros the cursor does not see what has expired at this time
     * @param forward whether the cursor moves forward
     */
    public DeadKeySkipper(
            LsmIndex index, Memtable newestCovered, long visible, long timeMicros, TableName table, boolean forward) {
        this.index = index;
        this.newestCovered = newestCovered;
        this.visible = visible;
        this.timeMicros = timeMicros;
        this.table = table;
        this.forward = forward;
    }

    public boolean isForward() {
        return forward;
    }

    /**
     * Adds a skipped key.
     *
     * @param sequence sequence of the entry that hides the key, which the cursor must see
     * @param expiredAt when that entry has expired; 0 if it hides the key at any time
     * @return where the cursor must continue with {@link #seek}, or null to continue with the next key
     */
    public byte @Nullable [] add(byte[] key, long sequence, long expiredAt) {
        if (keys % ASK_EVERY == ASK_FIRST - 1) {
            byte[] indexKey = table.indexKey(key);
            byte[] edge = index.deadRanges().edge(indexKey, visible, timeMicros, forward);
            if (edge != null) {
                remember(forward ? indexKey : DeadRanges.behind(indexKey));
                return begin(edge);
            }
        }
        byte[] firstKey = first == null ? key : first;
        first = firstKey;
        last = key;
        keys++;
        newest = Math.max(newest, sequence);
        expired = Math.max(expired, expiredAt);
        if (tracker == null && canWatch && keys == KEYS_MIN) {
            return begin(bound(firstKey, !forward));
        }
        if (tracker != null && keys == KEYS_MAX) {
            byte[] end = bound(key, forward);
            remember(end);
            return begin(end);
        }
        return null;
    }

    /** The index key of a key, or the smallest index key after it. */
    private byte[] bound(byte[] key, boolean behind) {
        byte[] indexKey = table.indexKey(key);
        return behind ? DeadRanges.behind(indexKey) : indexKey;
    }

    /** Begins a range at a bound. The cursor must seek that bound next. */
    private byte[] begin(byte[] bound) {
        close();
        start = bound;
        if (canWatch) {
            DeadRanges.PutTracker begun = index.deadRanges().watch(bound);
            // The cursor does not see entries of a newer memtable.
            canWatch = index.state().active() == newestCovered;
            if (canWatch) {
                tracker = begun;
            } else {
                index.deadRanges().end(begun);
            }
        }
        return bound;
    }

    /** Moves the entries to the bound that {@link #add} returned. */
    public boolean seek(EntryCursor entries, byte[] bound) throws IOException {
        if (!table.isPrefixOf(bound, 0, bound.length)) {
            return false; // After the last key of the table.
        }
        byte[] key = Arrays.copyOfRange(bound, table.indexPrefixLength(), bound.length);
        return forward ? entries.seek(key, Long.MAX_VALUE) : entries.seekBefore(key, Long.MAX_VALUE);
    }

    /**
     * Ends the run.
     *
     * @param next the key that the cursor has reached, or null if there is none
     */
    public void end(byte @Nullable [] next) {
        byte[] lastKey = last;
        if (lastKey != null && tracker != null) {
            if (!forward) {
                remember(table.indexKey(lastKey));
            } else {
                remember(next == null ? table.indexKeyBehindAll() : table.indexKey(next));
            }
        }
        close();
    }

    /** Remembers the keys between the start and a bound, if they were watched. */
    private void remember(byte[] bound) {
        DeadRanges.PutTracker begun = tracker;
        if (begun != null && keys > 0) {
            tracker = null;
            byte[] from = forward ? start : bound;
            byte[] to = forward ? bound : start;
            index.deadRanges().end(begun, new DeadRanges.Range(from, to, newest, expired, keys));
        }
    }

    /** Ends the run. Keys that were not remembered yet are discarded. */
    @Override
    public void close() {
        DeadRanges.PutTracker begun = tracker;
        if (begun != null) {
            tracker = null;
            index.deadRanges().end(begun);
        }
        if (keys > 0) {
            clear();
        }
    }

    private void clear() {
        first = null;
        last = null;
        keys = 0;
        newest = -1;
        expired = 0;
    }
}
