package io.blockdb.db.rules;

import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.index.LsmIndex;
import java.io.IOException;
import java.util.List;

/**
 * Detects range conditions that cover many deleted or expired keys. A proposer checks for them because counting those
 * keys during validation would be slow, or would exceed the batch's key limit.
 */
public final class DeletedKeys {
    /** The most deleted or expired keys that are still cheap to count. This many take a fraction of a millisecond. */
    private static final int CHEAP_TO_COUNT_MAX = 1_000;

    private DeletedKeys() {}

    /**
     * Returns whether the range conditions cover more than 1,000 deleted or expired keys, or more than
     * {@link Batch#CONDITIONS_MAX} keys in all. The scan stops as soon as either limit is exceeded.
     */
    public static boolean areMany(LsmIndex index, List<Condition> conditions) throws IOException {
        int keys = 0;
        int deleted = 0;
        for (Condition condition : conditions) {
            if (condition instanceof Condition.RangeUnchanged range) {
                try (RangeWalk walk = new RangeWalk(index, range, range.timeMicros())) {
                    while (walk.next()) {
                        deleted += walk.value().hides(range.timeMicros()) ? 1 : 0;
                        if (++keys > Batch.CONDITIONS_MAX || deleted > CHEAP_TO_COUNT_MAX) {
                            return true;
                        }
                    }
                }
            }
        }
        return false;
    }
}
