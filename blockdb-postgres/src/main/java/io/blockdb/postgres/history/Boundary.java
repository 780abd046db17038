package io.blockdb.postgres.history;

import io.blockdb.service.Cut;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The two adjacent points in the ledger's history between which a condition becomes true.
 *
 * @param before the last snapshot in which the condition is false; null if it already holds in the first block
 * @param after the first snapshot in which the condition holds
 */
record Boundary(@Nullable Cut before, Cut after) {

    private static final long DECISION_MICROS = TimeUnit.HOURS.toMicros(1);

    /** A monotonic predicate on snapshots: once it holds, it must hold in all later snapshots. */
    interface Condition {
        boolean holdsAt(StoreSnapshot moment) throws IOException;
    }

    /**
     * Returns the boundary whose {@code after} snapshot ends with the block at this height, and whose {@code before}
     * snapshot ends one block earlier. The database must have no shards.
     */
    static Boundary at(long height) {
        return new Boundary(height == 0 ? null : new Cut(List.of(height - 1)), new Cut(List.of(height)));
    }

    /**
     * Finds the boundary by binary search over block heights. Shards have no common height, so a sharded database is
     * searched by time instead. Each probe then reads a cross-shard snapshot, which never has half a batch.
     *
     * @param end a snapshot in which the condition holds
     * @param endMicros the timestamp of a block that makes the condition hold, in microseconds since the epoch. With
     *     shards, its batch may be committed a little later
     */
    static Boundary find(Store store, Cut end, long endMicros, Condition condition) throws IOException {
        Boundary found = new Boundary(null, end);
        long low = -1;
        long high = end.hasShards() ? endMicros + DECISION_MICROS : end.height(0);
        while (high - low > 1) {
            long middle = low + (high - low) / 2;
            StoreSnapshot snapshot = end.hasShards() ? atTime(store, middle) : read(store, new Cut(List.of(middle)));
            if (snapshot == null && middle > endMicros) {
                high = middle; // the probed time is in the future
            } else if (snapshot != null && condition.holdsAt(snapshot)) {
                high = middle;
                found = new Boundary(found.before, snapshot.cut());
            } else {
                low = middle;
                found = new Boundary(snapshot == null ? null : snapshot.cut(), found.after);
            }
        }
        return found;
    }

    static StoreSnapshot now(Store store) throws IOException {
        return Task.await(store.read(ReadPoint.NOW));
    }

    static StoreSnapshot read(Store store, Cut cut) throws IOException {
        return Task.await(store.read(ReadPoint.NOW.cut(cut)));
    }

    /**
     * Returns the snapshot at a time in microseconds since the epoch, or null if that time is before the first block or
     * in the future.
     */
    private static @Nullable StoreSnapshot atTime(Store store, long micros) throws IOException {
        try {
            return Task.await(store.read(ReadPoint.NOW.time(micros)));
        } catch (NoSuchMomentException outside) {
            return null;
        }
    }
}
