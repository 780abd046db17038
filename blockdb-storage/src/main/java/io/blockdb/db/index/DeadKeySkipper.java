package io.blockdb.db.index;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.memtable.Memtable;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Lets one cursor pass quickly over a run of dead (deleted or expired) keys. The cursor reports each dead key that it
 * passes. The skipper returns a jump target if {@link DeadRanges} has a range with that key, and records long new runs
 * in {@link DeadRanges}.
 *
 * <p>Threading: not thread-safe.
 */
public final class DeadKeySkipper implements Closeable {
    /**
     * The number of dead keys in a row at which {@link DeadRanges} is first searched. The search is repeated after
     * every {@link #LOOKUP_INTERVAL} more keys.
     */
    private static final int FIRST_LOOKUP_AT = 4;

    private static final int LOOKUP_INTERVAL = 64;

    /** The minimum number of dead keys in a row that is worth recording, unless the run continues a recorded range. */
    private static final int KEYS_MIN = 64;

    /**
     * The maximum number of keys per recorded range. A concurrent write into a range discards all of it, so long runs
     * are recorded in pieces.
     */
    private static final int KEYS_MAX = 4096;

    private final LsmIndex index;
    private final Memtable newestCovered;
    private final long visible;
    private final long timeMicros;
    private final TableName table;
    private final boolean forward;

    /**
     * The index key at which the tracked run begins: its lower bound when moving forward, and otherwise its upper
     * bound.
     */
    private byte[] start = {};

    private byte @Nullable [] first;
    private byte @Nullable [] last;
    private long keyCount;
    private long newestSequence = -1;
    private long latestExpiry;

    private DeadRanges.@Nullable PutTracker tracker;
    private boolean canWatch = true;

    /**
     * Creates a skipper for one cursor.
     *
     * @param newestCovered the newest memtable that the cursor reads
     * @param visible the entry count of the cursor's snapshot, which is the first sequence that it does not see
     * @param timeMicros the time of the snapshot, in microseconds since the epoch; entries that have expired by then
     *     are dead
     * @param forward whether the cursor moves in ascending key order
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
     * Reports a dead key that the cursor has passed.
     *
     * @param sequence the sequence of the entry that makes the key dead, which must be in the cursor's snapshot
     * @param expiredAt when that entry expired, in microseconds since the epoch; 0 if it makes the key dead at any
     *     time, as a delete does
     * @return the index key to pass to {@link #seek}, or null if the cursor should continue with the next key
     */
    public byte @Nullable [] add(byte[] key, long sequence, long expiredAt) {
        if (keyCount % LOOKUP_INTERVAL == FIRST_LOOKUP_AT - 1) {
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
        keyCount++;
        newestSequence = Math.max(newestSequence, sequence);
        latestExpiry = Math.max(latestExpiry, expiredAt);
        if (tracker == null && canWatch && keyCount == KEYS_MIN) {
            return begin(bound(firstKey, !forward));
        }
        if (tracker != null && keyCount == KEYS_MAX) {
            byte[] end = bound(key, forward);
            remember(end);
            return begin(end);
        }
        return null;
    }

    /** Returns the index key of {@code key} or, if {@code after} is true, the smallest index key above it. */
    private byte[] bound(byte[] key, boolean after) {
        byte[] indexKey = table.indexKey(key);
        return after ? DeadRanges.behind(indexKey) : indexKey;
    }

    /**
     * Begins a new run of dead keys at a bound, starts to track writes to the run, and returns the bound. The cursor
     * must seek to the bound next, so that it sees all writes from before the tracking began.
     */
    private byte[] begin(byte[] bound) {
        close();
        start = bound;
        if (canWatch) {
            DeadRanges.PutTracker begun = index.deadRanges().watch(bound);
            // The cursor would miss writes in a newer memtable, so it must not record ranges once there is one.
            canWatch = index.state().active() == newestCovered;
            if (canWatch) {
                tracker = begun;
            } else {
                index.deadRanges().end(begun);
            }
        }
        return bound;
    }

    /** Positions a cursor at the bound that {@link #add} returned. Returns whether the cursor is at an entry. */
    public boolean seek(EntryCursor entries, byte[] bound) throws IOException {
        if (!table.isPrefixOf(bound, 0, bound.length)) {
            return false; // The bound lies after the last key of the table.
        }
        byte[] key = Arrays.copyOfRange(bound, table.indexPrefixLength(), bound.length);
        return forward ? entries.seek(key, Long.MAX_VALUE) : entries.seekBefore(key, Long.MAX_VALUE);
    }

    /**
     * Ends the run of dead keys, and records it in {@link DeadRanges} if it was being tracked.
     *
     * @param next the key at which the cursor has stopped, or null if it has run out of keys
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

    /** Records the keys between {@link #start} and a bound as a dead range, if writes to them were being tracked. */
    private void remember(byte[] bound) {
        DeadRanges.PutTracker begun = tracker;
        if (begun != null && keyCount > 0) {
            tracker = null;
            byte[] from = forward ? start : bound;
            byte[] to = forward ? bound : start;
            index.deadRanges().end(begun, new DeadRanges.Range(from, to, newestSequence, latestExpiry, keyCount));
        }
    }

    /** Abandons the run of dead keys, without recording the part that is not recorded yet. */
    @Override
    public void close() {
        DeadRanges.PutTracker begun = tracker;
        if (begun != null) {
            tracker = null;
            index.deadRanges().end(begun);
        }
        if (keyCount > 0) {
            clear();
        }
    }

    private void clear() {
        first = null;
        last = null;
        keyCount = 0;
        newestSequence = -1;
        latestExpiry = 0;
    }
}
