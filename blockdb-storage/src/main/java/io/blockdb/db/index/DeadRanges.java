package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.TableName;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers ranges in which every key is deleted or expired, so that a cursor can jump over them. The index keeps the
 * history of such keys for good. Without the ranges, finding the first key of a queue would mean stepping over every
 * key that was ever removed from it.
 *
 * <p>In a range, the newest entry of each key hides the key. A range is valid until one of its keys is written. Then
 * that key is cut out of the range, before readers see the write. A view can use a range if it sees the newest entries
 * of all keys in it, and if its time is after the expiry of those that expire.
 *
 * <p>A delete counts as a put here. It can reach a key that has expired for a cursor, but not yet by the clock of its
 * proposer. The conditions of a batch rely on {@link Range#newest}, and must see that delete on every member.
 *
 * <p>A cursor finds a range by stepping over it ({@code DeadRun}). Keys may be put at the same time, so the cursor
 * first registers a watch. Later puts are compared with what the cursor finds; earlier puts are visible to the cursor.
 * To guarantee this, the committer inserts all entries of a block and then calls {@link #inUse}, and the cursor calls
 * {@link #watch} and then seeks. Both have a full fence in between, so at least one of the two sees what the other did.
 *
 * <p>Correctness never depends on a range being remembered. Memory is bounded by the number of ranges and the length of
 * their keys.
 *
 * <p>Threading: any thread. Readers take no lock.
 */
public final class DeadRanges {
    private static final int RANGES_MAX = 1024;

    /** Ranges with longer keys as bounds are not remembered. */
    private static final int KEY_LENGTH_MAX = 4 << 10;

    /** Sorted and not overlapping. Replaced as a whole. */
    private volatile Range[] ranges = {};

    /** Whether there are ranges or watches. */
    private volatile boolean inUse;

    @GuardedBy("this")
    private final List<PutTracker> watches = new ArrayList<>();

    /**
     * A range of index keys.
     *
     * @param from lower bound, inclusive
     * @param to upper bound, exclusive
     * @param newest the highest sequence among the entries that hide the keys
     * @param expired the latest expiry time among these entries, in microseconds since the Unix epoch; 0 if all are
     *     deletes
     * @param keys approximate number of keys
     */
    public record Range(byte[] from, byte[] to, long newest, long expired, long keys) {
        private Range part(byte[] partFrom, byte[] partTo) {
            return new Range(partFrom, partTo, newest, expired, Math.max(1, keys / 2));
        }

        private Range joinedWith(Range next) {
            return new Range(
                    from, next.to, Math.max(newest, next.newest), Math.max(expired, next.expired), keys + next.keys);
        }

        private boolean isFollowedBy(Range next) {
            return Arrays.equals(to, next.from);
        }
    }

    /** The puts since a cursor started at a key: only the nearest one on each side. */
    public static final class PutTracker {
        private final byte[] start;
        private byte @Nullable [] putBefore;
        private byte @Nullable [] putAtOrBehind;
        private boolean spoilt;

        private PutTracker(byte[] start) {
            this.start = start;
        }

        private void put(byte[] indexKey) {
            if (Arrays.compareUnsigned(indexKey, start) < 0) {
                putBefore = putBefore == null || Arrays.compareUnsigned(indexKey, putBefore) > 0 ? indexKey : putBefore;
            } else {
                putAtOrBehind = putAtOrBehind == null || Arrays.compareUnsigned(indexKey, putAtOrBehind) < 0
                        ? indexKey
                        : putAtOrBehind;
            }
        }

        /** Whether no key was put into a range that begins or ends at the start. */
        private boolean isUntouched(Range range) {
            return !spoilt
                    && (putBefore == null || Arrays.compareUnsigned(putBefore, range.from) < 0)
                    && (putAtOrBehind == null || Arrays.compareUnsigned(putAtOrBehind, range.to) >= 0);
        }
    }

    /** Whether the committer must call {@link #inserted}. Call this after all entries of a block were inserted. */
    public boolean inUse() {
        VarHandle.fullFence();
        return inUse;
    }

    /** Handles an inserted entry, before readers see it. */
    public void inserted(TableName table, byte[] key) {
        put(table.indexKey(key));
    }

    private synchronized void put(byte[] indexKey) {
        watches.forEach(tracker -> tracker.put(indexKey));
        Range[] now = ranges;
        int at = firstEndingBehind(now, indexKey);
        if (at < now.length && Arrays.compareUnsigned(now[at].from, indexKey) <= 0) {
            replace(indexKey, behind(indexKey), null);
            inUse = ranges.length > 0 || !watches.isEmpty();
        }
    }

    /** Forgets all ranges, because entries were added that nobody named. Cursors that watch now remember nothing. */
    synchronized void forget() {
        ranges = new Range[0];
        watches.forEach(tracker -> tracker.spoilt = true);
        inUse = !watches.isEmpty();
    }

    /** The smallest index key that is greater. */
    public static byte[] behind(byte[] indexKey) {
        return Arrays.copyOf(indexKey, indexKey.length + 1);
    }

    /** Starts watching puts. The caller must then seek the start. What it finds from there can be remembered. */
    public PutTracker watch(byte[] start) {
        PutTracker tracker = new PutTracker(start);
        synchronized (this) {
            watches.add(tracker);
            inUse = true;
        }
        VarHandle.fullFence();
        return tracker;
    }

    /** Ends a watch without remembering anything. */
    public synchronized void end(PutTracker tracker) {
        watches.remove(tracker);
        inUse = ranges.length > 0 || !watches.isEmpty();
    }

    /** Ends a watch and remembers the range found, unless a key was put into it meanwhile. */
    public synchronized void end(PutTracker tracker, Range found) {
        if (tracker.isUntouched(found) && found.from.length <= KEY_LENGTH_MAX && found.to.length <= KEY_LENGTH_MAX) {
            replace(found.from, found.to, found);
        }
        end(tracker);
    }

    /**
     * Finds the end of the hidden keys around an index key: the upper bound when moving forward, the lower bound when
     * moving backward. Returns null if it is not known.
     *
     * @param visible the first sequence that the cursor does not see
     * @param timeMicros the cursor does not see what has expired at this time
     */
    public byte @Nullable [] edge(byte[] indexKey, long visible, long timeMicros, boolean forward) {
        Predicate<Range> hidden = range -> range.newest < visible && range.expired <= timeMicros;
        Range[] now = ranges;
        int at = now.length == 0 ? 0 : firstEndingBehind(now, indexKey);
        if (at == now.length || Arrays.compareUnsigned(now[at].from, indexKey) > 0 || !hidden.test(now[at])) {
            return null;
        }
        if (forward) {
            while (at + 1 < now.length && now[at].isFollowedBy(now[at + 1]) && hidden.test(now[at + 1])) {
                at++;
            }
            return now[at].to;
        }
        while (at > 0 && now[at - 1].isFollowedBy(now[at]) && hidden.test(now[at - 1])) {
            at--;
        }
        return now[at].from;
    }

    private static int firstEndingBehind(Range[] ranges, byte[] indexKey) {
        int low = 0;
        int high = ranges.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(ranges[middle].to, indexKey) <= 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Removes the keys between two bounds from all ranges, and inserts a new range there if one is given. */
    @GuardedBy("this")
    private void replace(byte[] from, byte[] to, @Nullable Range by) {
        List<Range> before = Arrays.asList(ranges);
        int begin = firstEndingBehind(ranges, from);
        int end = begin;
        while (end < before.size() && Arrays.compareUnsigned(before.get(end).from, to) < 0) {
            end++;
        }
        List<Range> changed = new ArrayList<>(before.size() + 2);
        changed.addAll(before.subList(0, begin));
        if (begin < end && Arrays.compareUnsigned(before.get(begin).from, from) < 0) {
            changed.add(before.get(begin).part(before.get(begin).from, from));
        }
        int at = changed.size();
        if (begin < end && Arrays.compareUnsigned(before.get(end - 1).to, to) > 0) {
            changed.add(before.get(end - 1).part(to, before.get(end - 1).to));
        }
        changed.addAll(before.subList(end, before.size()));
        if (by != null) {
            changed.add(at, by);
            joinNeighbours(changed, at);
        }
        ranges = (changed.size() > RANGES_MAX ? shrunk(changed) : changed).toArray(new Range[0]);
    }

    /**
     * Joins a new range with its neighbours, unless they have more than twice as many keys. This keeps the number of
     * ranges of a queue small. The large ranges keep their old sequences, so that older views can still use them.
     */
    private static void joinNeighbours(List<Range> all, int at) {
        Range joined = all.get(at);
        int begin = at;
        int end = at + 1;
        while (true) {
            Range left = begin > 0 ? all.get(begin - 1) : null;
            Range right = end < all.size() ? all.get(end) : null;
            if (left != null && left.isFollowedBy(joined) && left.keys <= 2 * joined.keys) {
                joined = left.joinedWith(joined);
                begin--;
            } else if (right != null && joined.isFollowedBy(right) && right.keys <= 2 * joined.keys) {
                joined = joined.joinedWith(right);
                end++;
            } else {
                break;
            }
        }
        all.subList(begin, end).clear();
        all.add(begin, joined);
    }

    /** Joins all adjacent ranges. If there are still too many, keeps those with the most keys. */
    private static List<Range> shrunk(List<Range> all) {
        List<Range> joined = new ArrayList<>();
        for (Range range : all) {
            int last = joined.size() - 1;
            if (last >= 0 && joined.get(last).isFollowedBy(range)) {
                joined.set(last, joined.get(last).joinedWith(range));
            } else {
                joined.add(range);
            }
        }
        if (joined.size() <= RANGES_MAX / 2) {
            return joined;
        }
        return joined.stream()
                .sorted(Comparator.comparingLong(Range::keys).reversed())
                .limit(RANGES_MAX / 2)
                .sorted((a, b) -> Arrays.compareUnsigned(a.from, b.from))
                .toList();
    }
}
