package io.blockdb.db;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The numbers and sums of changed records.
 *
 * @param counts how many records there are of each {@link RecordChange#kind}, in the order of the constants
 * @param sums one for each field that was asked for
 * @param currencies the first five of the alphabet that the added values name. With several, a sum may have added euros to dollars
 */
public record DiffTotals(List<Long> counts, List<Sum> sums, List<String> currencies) {
    private static final int CURRENCIES_MAX = 5;

    /** The totals of no records. */
    public static final DiffTotals NONE =
            new DiffTotals(Collections.nCopies(RecordChange.Kind.values().length, 0L), List.of(), List.of());

    /** Keeps each of the first currencies once. */
    public DiffTotals {
        currencies =
                currencies.stream().distinct().sorted().limit(CURRENCIES_MAX).toList();
    }

    /**
     * The exact sum of a field over the changed records.
     *
     * @param field as a query has it
     * @param before at the first moment
     * @param after at the second moment
     * @param unreadable how many values are missing from the two sums, because they are erased or have no number there
     */
    public record Sum(String field, BigDecimal before, BigDecimal after, long unreadable) {
        private Sum plus(Sum other) {
            return new Sum(field, before.add(other.before), after.add(other.after), unreadable + other.unreadable);
        }
    }

    /** The number of records of a kind. */
    public long count(RecordChange.Kind kind) {
        return counts.get(List.of(RecordChange.Kind.values()).indexOf(kind));
    }

    /** These totals together with those of another page. */
    public DiffTotals plus(DiffTotals other) {
        Map<String, Sum> all = new LinkedHashMap<>();
        Stream.concat(sums.stream(), other.sums.stream()).forEach(sum -> all.merge(sum.field, sum, Sum::plus));
        return new DiffTotals(
                Arrays.stream(RecordChange.Kind.values())
                        .map(kind -> count(kind) + other.count(kind))
                        .toList(),
                List.copyOf(all.values()),
                Stream.concat(currencies.stream(), other.currencies.stream()).toList());
    }
}
