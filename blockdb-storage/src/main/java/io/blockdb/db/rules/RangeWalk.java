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
 * Visits the newest entry of each key in the range of a condition, also of deleted and expired keys.
 *
 * <p>Threading: one thread at a time.
 */
final class RangeWalk implements Closeable {
    /** After this many revisions of a key, the walk seeks instead of stepping. */
    private static final int REVISIONS_WALKED_MAX = 8;

    private final KeyRange range;
    private final EntryCursor entries;
    private final DeadKeySkipper dead;

    /** The current key; null before the first one. */
    private byte @Nullable [] key;

    /** Whether the next step may jump over more dead keys. */
    private boolean skips;

    /** @param timeMicros {@link #skipDead} jumps only over keys that have expired at this time, or are deleted */
    RangeWalk(LsmIndex index, Condition.RangeUnchanged condition, long timeMicros) throws IOException {
        Memtable newest = index.state().active();
        this.range = condition.range();
        this.dead = new DeadKeySkipper(index, newest, condition.entries(), timeMicros, condition.table(), true);
        this.entries = index.cursor(condition.table());
    }

    /** Moves to the next key of the range, or to the first one. Returns false if there is none. */
    boolean next() throws IOException {
        byte[] current = key;
        byte[] from = range.from();
        boolean there;
        if (current != null) {
            there = leave(current);
        } else {
            there = from == null || from.length == 0 ? entries.first() : entries.seek(from, Long.MAX_VALUE);
        }
        byte[] reached = there ? entries.key() : null;
        if (reached == null || !range.contains(reached)) {
            dead.end(reached);
            return false;
        }
        key = reached;
        return true;
    }

    private boolean leave(byte[] current) throws IOException {
        if (skips) {
            skips = false;
            byte[] bound = dead.add(current, entries.sequence(), value().expiredAt());
            if (bound != null) {
                return dead.seek(entries, bound);
            }
        } else {
            dead.end(current);
        }
        boolean there = entries.next();
        for (int steps = 1; there && isAt(current); steps++) {
            there = steps < REVISIONS_WALKED_MAX ? entries.next() : entries.seek(current, -1);
        }
        return there;
    }

    private boolean isAt(byte[] other) {
        int offset = entries.keyOffset();
        return Arrays.equals(entries.keyArray(), offset, offset + entries.keyLength(), other, 0, other.length);
    }

    /**
     * Says that the current key is <i>dead</i>: its newest entry is older than the condition, and hides it.
     * {@link #next} may then leave out further dead keys. How many depends on what this process remembers.
     */
    void skipDead() {
        skips = true;
    }

    byte[] key() {
        return entries.key();
    }

    long sequence() {
        return entries.sequence();
    }

    /** Valid until the next step. */
    IndexValue value() throws IOException {
        return IndexValue.decode(entries);
    }

    @Override
    public void close() {
        dead.close();
        entries.close();
    }
}
