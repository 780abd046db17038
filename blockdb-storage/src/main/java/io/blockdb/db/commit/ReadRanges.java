package io.blockdb.db.commit;

import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Merges the overlapping key ranges that a transaction has read. A key then counts only once against the limit on a
 * batch's conditions, however often it was read.
 */
public final class ReadRanges {
    private static final Comparator<Condition.RangeUnchanged> BY_BEGINNING = Comparator.comparing(
                    Condition.RangeUnchanged::table)
            .thenComparing(read -> read.range().from(), Comparator.nullsFirst(Arrays::compareUnsigned));

    private ReadRanges() {}

    /**
     * Returns the conditions on single keys, followed by the range conditions with overlapping ranges merged. A merged
     * range must be unchanged since the earliest of its reads.
     */
    public static List<Condition> joined(List<Condition> conditions) {
        List<Condition> joined = new ArrayList<>(conditions.size());
        List<Condition.RangeUnchanged> ranges = new ArrayList<>(0);
        for (Condition condition : conditions) {
            if (condition instanceof Condition.RangeUnchanged range) {
                ranges.add(range);
            } else {
                joined.add(condition);
            }
        }
        ranges.sort(BY_BEGINNING);
        for (Condition.RangeUnchanged next : ranges) {
            int last = joined.size() - 1;
            if (last >= 0 && joined.get(last) instanceof Condition.RangeUnchanged before && overlaps(before, next)) {
                joined.set(last, union(before, next));
            } else {
                joined.add(next);
            }
        }
        return joined;
    }

    private static boolean overlaps(Condition.RangeUnchanged before, Condition.RangeUnchanged next) {
        byte[] from = next.range().from();
        return before.table().equals(next.table())
                && (from == null || before.range().contains(from));
    }

    private static Condition union(Condition.RangeUnchanged before, Condition.RangeUnchanged next) {
        byte[] end = before.range().to();
        byte[] nextEnd = next.range().to();
        boolean longer = end != null && (nextEnd == null || Arrays.compareUnsigned(end, nextEnd) < 0);
        return new Condition.RangeUnchanged(
                before.table(),
                KeyRange.between(before.range().from(), longer ? nextEnd : end),
                Math.min(before.entries(), next.entries()),
                Math.min(before.timeMicros(), next.timeMicros()));
    }
}
