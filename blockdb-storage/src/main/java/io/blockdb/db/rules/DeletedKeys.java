package io.blockdb.db.rules;

import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.index.LsmIndex;
import java.io.IOException;
import java.util.List;

/** Tells a proposer whether the deleted and expired keys in the ranges of a batch matter. */
public final class DeletedKeys {
    /** To count this many takes a fraction of a millisecond. */
    private static final int FEW = 1_000;

    private DeletedKeys() {}

    /** As {@code Engine.hasManyDeletedKeys}. Reads at most one key more than {@link Batch#CONDITIONS_MAX}. */
    public static boolean areMany(LsmIndex index, List<Condition> conditions) throws IOException {
        int keys = 0;
        int deleted = 0;
        for (Condition condition : conditions) {
            if (condition instanceof Condition.RangeUnchanged range) {
                try (RangeWalk walk = new RangeWalk(index, range, range.timeMicros())) {
                    while (walk.next()) {
                        deleted += walk.value().hides(range.timeMicros()) ? 1 : 0;
                        if (++keys > Batch.CONDITIONS_MAX || deleted > FEW) {
                            return true;
                        }
                    }
                }
            }
        }
        return false;
    }
}
