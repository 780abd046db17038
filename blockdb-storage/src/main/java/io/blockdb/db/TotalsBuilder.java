package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.find.QueryMatcher;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates the {@link DiffTotals} of a diff: counts the changed records by kind, and sums their fields in the same
 * way as a search does.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class TotalsBuilder {
    private final Map<RecordChange.Kind, Long> counts = new EnumMap<>(RecordChange.Kind.class);
    private final Query sums;
    private final QueryMatcher before;
    private final QueryMatcher after;

    /**
     * Creates a builder with no records.
     *
     * @param fields the comma-separated fields to sum; empty for none
     */
    public TotalsBuilder(String fields) {
        this.sums = Query.of(TableName.DEFAULT).sum(fields);
        this.before = new QueryMatcher(sums.criteria(), done -> {});
        this.after = new QueryMatcher(sums.criteria(), done -> {});
    }

    /** Counts a changed record, and adds its old and new values to the sums. The values must include their bytes. */
    public void add(RecordChange change) {
        count(change.kind());
        if (change.before() != null) {
            add(false, change.key(), change.before().bytes());
        }
        if (change.after() != null) {
            add(true, change.key(), change.after().bytes());
        }
    }

    /** Counts a changed record without adding to the sums. */
    public void count(RecordChange.Kind kind) {
        counts.merge(kind, 1L, Long::sum);
    }

    /**
     * Adds a value to the sums for the end of the period if {@code isAfter} is true, and otherwise to those for its
     * start. A null value counts as unreadable.
     */
    public void add(boolean isAfter, byte[] key, byte @Nullable [] value) {
        QueryMatcher side = isAfter ? after : before;
        side.recordGaps(key, value, side.place(value) != null);
        side.total();
    }

    /** Returns the totals accumulated so far. */
    public DiffTotals build() {
        Hits none = new Hits(List.of(), 0, true, 0, null);
        Hits first = before.completed(none);
        Hits second = after.completed(none);
        List<DiffTotals.Sum> all = new ArrayList<>();
        for (String column : sums.columns()) {
            String field = column.substring("sum(".length(), column.length() - 1);
            long unreadable = Stream.concat(first.gaps().stream(), second.gaps().stream())
                    .filter(gap -> gap.field().equals(field))
                    .mapToLong(gap -> gap.missing() + gap.unreadable())
                    .sum();
            all.add(new DiffTotals.Sum(field, sum(first, column), sum(second, column), unreadable));
        }
        return new DiffTotals(
                Arrays.stream(RecordChange.Kind.values())
                        .map(kind -> counts.getOrDefault(kind, 0L))
                        .toList(),
                all,
                Stream.concat(first.groups().stream(), second.groups().stream())
                        .flatMap(group -> group.currencies().values().stream())
                        .flatMap(List::stream)
                        .toList());
    }

    private static BigDecimal sum(Hits side, String column) {
        return side.groups().get(0).values().get(column) instanceof BigDecimal sum ? sum : BigDecimal.ZERO;
    }
}
