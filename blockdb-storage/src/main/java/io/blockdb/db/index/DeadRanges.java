package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.TableName;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cache of key ranges in which every key is dead (deleted or expired), so that cursors can jump over them.
 * The index never drops tombstones. Without this cache, finding the first key of a table that is used as a queue would
 * step over every key ever removed from it.
 *
 * <p>In a range, the newest entry of each key is a tombstone or has expired. When a key is written, it is cut out of
 * its range before readers see the write. A snapshot can use a range if the snapshot includes all those entries, and
 * none of them expires after the snapshot's time.
 *
 * <p>A delete cuts its key out just as a put does. A key in a range can still be deleted, because the proposer's clock
 * may be behind the time at which a cursor found the key expired. The conditions of a batch rely on
 * {@link Range#newest}, and must see that delete on every member.
 *
 * <p>A cursor discovers a range by stepping over it ({@link DeadKeySkipper}). Keys may be written concurrently, so the
 * cursor first registers a {@link PutTracker}. Later writes are checked against the range that the cursor finds, and
 * earlier writes are visible to the cursor. To guarantee this, the committer inserts all entries of a block and then
 * calls {@link #inUse}, while the cursor calls {@link #watch} and then seeks. Both have a full fence in between, as in
 * Dekker's algorithm, so at least one sees what the other did.
 *
 * <p>Correctness never depends on a range being cached. Memory is bounded by limits on the number of ranges and the
 * length of their keys.
 *
 * <p>Threading: thread-safe. Lookups take no lock.
 */
public final class DeadRanges {
    private static final int RANGES_MAX = 1024;

    /** The longest bound of a range that is recorded, in bytes. */
    private static final int KEY_LENGTH_MAX = 4 << 10;

    /** The dead ranges, sorted and disjoint. The array is copied on write, so readers need no lock. */
    private volatile Range[] ranges = {};

    /**
     * Whether any range is recorded or any cursor is tracking writes. If not, the committer need not report its writes.
     */
    private volatile boolean inUse;

    @GuardedBy("this")
    private final List<PutTracker> trackers = new ArrayList<>();

    /**
     * A range of index keys that are all deleted or expired.
     *
     * @param from lower bound, inclusive
     * @param to upper bound, exclusive
     * @param newest the highest sequence among the entries that make the keys dead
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

    /**
     * Tracks the writes that happen while a cursor steps over dead keys. It keeps only the nearest written key on each
     * side of the cursor's starting point.
     */
    public static final class PutTracker {
        private final byte[] start;
        private byte @Nullable [] putBefore;
        private byte @Nullable [] putAtOrAfter;
        private boolean invalidated;

        private PutTracker(byte[] start) {
            this.start = start;
        }

        private void put(byte[] indexKey) {
            if (Arrays.compareUnsigned(indexKey, start) < 0) {
                putBefore = putBefore == null || Arrays.compareUnsigned(indexKey, putBefore) > 0 ? indexKey : putBefore;
            } else {
                putAtOrAfter = putAtOrAfter == null || Arrays.compareUnsigned(indexKey, putAtOrAfter) < 0
                        ? indexKey
                        : putAtOrAfter;
            }
        }

        /**
         * Returns whether no tracked write has hit a range. The range must begin or end at the tracker's starting
         * point.
         */
        private boolean isUntouched(Range range) {
            return !invalidated
                    && (putBefore == null || Arrays.compareUnsigned(putBefore, range.from) < 0)
                    && (putAtOrAfter == null || Arrays.compareUnsigned(putAtOrAfter, range.to) >= 0);
        }
    }

    /**
     * Returns whether the committer must report a block's entries to {@link #inserted}. Call this after all of them are
     * in the memtable.
     */
    public boolean inUse() {
        VarHandle.fullFence();
        return inUse;
    }

    /** Reports a written key, which cuts it out of any dead range. Call this before the entry is published. */
    public void inserted(TableName table, byte[] key) {
        put(table.indexKey(key));
    }

    private synchronized void put(byte[] indexKey) {
        trackers.forEach(tracker -> tracker.put(indexKey));
        Range[] now = ranges;
        int at = firstEndingAfter(now, indexKey);
        if (at < now.length && Arrays.compareUnsigned(now[at].from, indexKey) <= 0) {
            replace(indexKey, behind(indexKey), null);
            inUse = ranges.length > 0 || !trackers.isEmpty();
        }
    }

    /**
     * Drops all ranges, because the index has gained entries that were not reported to {@link #inserted}. The cursors
     * that are now tracking writes record nothing.
     */
    synchronized void forget() {
        ranges = new Range[0];
        trackers.forEach(tracker -> tracker.invalidated = true);
        inUse = !trackers.isEmpty();
    }

    /** Returns the immediate successor of an index key: the key with a zero byte appended. */
    public static byte[] behind(byte[] indexKey) {
        return Arrays.copyOf(indexKey, indexKey.length + 1);
    }

    /**
     * Starts tracking writes for a cursor, which must then seek to {@code start}. The dead keys that it finds from
     * there can be recorded.
     */
    public PutTracker watch(byte[] start) {
        PutTracker tracker = new PutTracker(start);
        synchronized (this) {
            trackers.add(tracker);
            inUse = true;
        }
        VarHandle.fullFence();
        return tracker;
    }

    /** Stops tracking writes for a cursor, without recording a range. */
    public synchronized void end(PutTracker tracker) {
        trackers.remove(tracker);
        inUse = ranges.length > 0 || !trackers.isEmpty();
    }

    /**
     * Stops tracking writes for a cursor, and records the dead range that it found, unless a key in the range was
     * written meanwhile.
     */
    public synchronized void end(PutTracker tracker, Range found) {
        if (tracker.isUntouched(found) && found.from.length <= KEY_LENGTH_MAX && found.to.length <= KEY_LENGTH_MAX) {
            replace(found.from, found.to, found);
        }
        end(tracker);
    }

    /**
     * Returns the far end of the dead keys around an index key: the exclusive upper bound when moving forward, and the
     * inclusive lower bound when moving backward. Returns null if no range that the snapshot can use contains the key.
     *
     * @param visible the entry count of the cursor's snapshot, which is the first sequence that it does not see
     * @param timeMicros the time of the snapshot, in microseconds since the epoch
     */
    public byte @Nullable [] edge(byte[] indexKey, long visible, long timeMicros, boolean forward) {
        Predicate<Range> hidden = range -> range.newest < visible && range.expired <= timeMicros;
        Range[] now = ranges;
        int at = now.length == 0 ? 0 : firstEndingAfter(now, indexKey);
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

    private static int firstEndingAfter(Range[] ranges, byte[] indexKey) {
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

    /**
     * Removes the keys in {@code [from, to)} from all ranges, and inserts {@code replacement} there unless it is null.
     */
    @GuardedBy("this")
    private void replace(byte[] from, byte[] to, @Nullable Range replacement) {
        List<Range> before = Arrays.asList(ranges);
        int begin = firstEndingAfter(ranges, from);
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
        if (replacement != null) {
            changed.add(at, replacement);
            joinNeighbours(changed, at);
        }
        ranges = (changed.size() > RANGES_MAX ? shrunk(changed) : changed).toArray(new Range[0]);
    }

    /**
     * Merges the new range at position {@code at} with its adjacent ranges, except those with more than twice as many
     * keys. A table that is used as a queue then needs few ranges. A large range is not merged, because it would get a
     * newer sequence and become unusable for older snapshots.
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

    /**
     * Merges all adjacent ranges. If more than half of {@link #RANGES_MAX} remain, keeps that many, preferring those
     * with the most keys.
     */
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
            return Collections.unmodifiableList(joined);
        }
        return joined.stream()
                .sorted(Comparator.comparingLong(Range::keys).reversed())
                .limit(RANGES_MAX / 2)
                .sorted((a, b) -> Arrays.compareUnsigned(a.from, b.from))
                .toList();
    }
}
