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
 * The two neighbouring moments between which a condition becomes true.
 *
 * @param before the last moment without it; null if the first block has it
 * @param after the first moment with it
 */
record Boundary(@Nullable Cut before, Cut after) {

    private static final long DECISION_MICROS = TimeUnit.HOURS.toMicros(1);

    /** Once it holds, it must hold at all later moments. */
    interface Condition {
        boolean holdsAt(StoreSnapshot moment) throws IOException;
    }

    /** The boundary at a block of a database without shards. */
    static Boundary at(long height) {
        return new Boundary(height == 0 ? null : new Cut(List.of(height - 1)), new Cut(List.of(height)));
    }

    /**
     * Bisects the heights of one ledger. Shards have no common height, so with them it bisects the time, for which each
     * step gives a cut that has no half batch.
     *
     * @param end a moment at which the condition holds
     * @param endMicros the time of the block with which it holds. With shards, a batch may be decided a little later
     */
    static Boundary find(Store store, Cut end, long endMicros, Condition condition) throws IOException {
        Boundary found = new Boundary(null, end);
        long low = -1;
        long high = end.hasShards() ? endMicros + DECISION_MICROS : end.height(0);
        while (high - low > 1) {
            long middle = low + (high - low) / 2;
            StoreSnapshot moment = end.hasShards() ? atTime(store, middle) : read(store, new Cut(List.of(middle)));
            if (moment == null && middle > endMicros) {
                high = middle; // in the future
            } else if (moment != null && condition.holdsAt(moment)) {
                high = middle;
                found = new Boundary(found.before, moment.cut());
            } else {
                low = middle;
                found = new Boundary(moment == null ? null : moment.cut(), found.after);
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

    /** Null before the first block, and in the future. */
    private static @Nullable StoreSnapshot atTime(Store store, long micros) throws IOException {
        try {
            return Task.await(store.read(ReadPoint.NOW.time(micros)));
        } catch (NoSuchMomentException outside) {
            return null;
        }
    }
}
