package io.blockdb.db.rules;

import io.blockdb.base.EntryCursor;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.db.index.DeadKeySkipper;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.memtable.Memtable;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the newest entry of each key in the range of a batch's condition, including deleted and expired keys.
 *
 * <p>Threading: not thread-safe.
 */
final class RangeWalk implements Closeable {
    /** The number of revisions of one key that are stepped over before the cursor seeks past the rest. */
    private static final int REVISIONS_WALKED_MAX = 8;

    private final KeyRange range;
    private final EntryCursor entries;
    private final DeadKeySkipper dead;

    /** The current key, or null before the first call of {@link #next}. */
    private byte @Nullable [] key;

    /**
     * Whether {@link #skipDead} reported the current key as deleted or expired, so that {@link #next} may skip further
     * such keys.
     */
    private boolean maySkipDead;

    /**
     * Opens an iterator that is positioned before the first key of the condition's range.
     *
     * @param timeMicros {@link #skipDead} skips only keys that are deleted, or have expired at this time
     */
    RangeWalk(LsmIndex index, Condition.RangeUnchanged condition, long timeMicros) throws IOException {
        Memtable newest = index.state().active();
        this.range = condition.range();
        this.dead = new DeadKeySkipper(index, newest, condition.entries(), timeMicros, condition.table(), true);
        this.entries = index.cursor(condition.table());
    }

    /** Moves to the next key of the range, or on the first call to its first key. Returns false if there is none. */
    boolean next() throws IOException {
        byte[] current = key;
        byte[] from = range.from();
        boolean positioned;
        if (current != null) {
            positioned = advancePast(current);
        } else {
            positioned = from == null || from.length == 0 ? entries.first() : entries.seek(from, Long.MAX_VALUE);
        }
        byte[] nextKey = positioned ? entries.key() : null;
        if (nextKey == null || !range.contains(nextKey)) {
            dead.end(nextKey);
            return false;
        }
        key = nextKey;
        return true;
    }

    private boolean advancePast(byte[] current) throws IOException {
        if (maySkipDead) {
            maySkipDead = false;
            byte[] bound = dead.add(current, entries.sequence(), value().expiredAt());
            if (bound != null) {
                return dead.seek(entries, bound);
            }
        } else {
            dead.end(current);
        }
        boolean positioned = entries.next();
        for (int steps = 1; positioned && isAt(current); steps++) {
            positioned = steps < REVISIONS_WALKED_MAX ? entries.next() : entries.seek(current, -1);
        }
        return positioned;
    }

    private boolean isAt(byte[] other) {
        int offset = entries.keyOffset();
        return Arrays.equals(entries.keyArray(), offset, offset + entries.keyLength(), other, 0, other.length);
    }

    /**
     * Reports that the current key is <i>dead</i>: its newest entry is older than the condition, and is a delete or has
     * expired. {@link #next} may then skip further dead keys. How many depends on the dead ranges that this process has
     * cached.
     */
    void skipDead() {
        maySkipDead = true;
    }

    byte[] key() {
        return entries.key();
    }

    long sequence() {
        return entries.sequence();
    }

    /**
     * Returns the index value of the current key's newest entry. It is valid only until the next call of {@link #next}.
     */
    IndexValue value() throws IOException {
        return IndexValue.decode(entries);
    }

    @Override
    public void close() {
        dead.close();
        entries.close();
    }
}
