package io.blockdb.db;

import io.blockdb.db.find.FieldGapCollector;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The counts and sums of the changed records in a diff.
 *
 * @param counts the number of records with each {@link RecordChange#kind}, in the order of the enum's constants
 * @param sums one sum for each requested field
 * @param currencies the currencies that the summed values name, limited to the alphabetically first five. If there are
 *     several, a sum may mix currencies
 * @param compared the number of values that were tested against the conditions: all values during the period of the
 *     records that pass the other filters. It is -1 if a server or member of an older release does not report
 *     {@code gaps}
 * @param gaps the fields in the conditions that were missing or unreadable in some of those values, so that matching
 *     records may have been skipped
 */
public record DiffTotals(
        List<Long> counts, List<Sum> sums, List<String> currencies, long compared, List<Hits.Gap> gaps) {
    private static final int CURRENCIES_MAX = 5;

    /** The totals of an empty diff. */
    public static final DiffTotals NONE =
            new DiffTotals(Collections.nCopies(RecordChange.Kind.values().length, 0L), List.of(), List.of());

    /** Sorts the currencies, removes duplicates, and keeps the first five. */
    public DiffTotals {
        currencies =
                currencies.stream().distinct().sorted().limit(CURRENCIES_MAX).toList();
    }

    /** Creates the totals of a query without conditions, which has no compared values and no gaps. */
    public DiffTotals(List<Long> counts, List<Sum> sums, List<String> currencies) {
        this(counts, sums, currencies, 0, List.of());
    }

    /** Returns a copy with {@link #compared} set to {@code values}, and {@link #gaps} set to {@code found}. */
    public DiffTotals withGaps(long values, List<Hits.Gap> found) {
        return new DiffTotals(counts, sums, currencies, values, found);
    }

    /**
     * The exact decimal sum of one field over the changed records.
     *
     * @param field the field's name, in query syntax
     * @param before the sum at the start of the period
     * @param after the sum at the end of the period
     * @param unreadable the number of values that were omitted from the two sums, because they are erased or have no
     *     number in this field
     */
    public record Sum(String field, BigDecimal before, BigDecimal after, long unreadable) {
        private Sum plus(Sum other) {
            return new Sum(field, before.add(other.before), after.add(other.after), unreadable + other.unreadable);
        }
    }

    /** Returns the number of records whose net change is of the given kind. */
    public long count(RecordChange.Kind kind) {
        return counts.get(List.of(RecordChange.Kind.values()).indexOf(kind));
    }

    /** Returns the sum of these totals and those of another page. */
    public DiffTotals plus(DiffTotals other) {
        Map<String, Sum> all = new LinkedHashMap<>();
        Stream.concat(sums.stream(), other.sums.stream()).forEach(sum -> all.merge(sum.field, sum, Sum::plus));
        return new DiffTotals(
                Arrays.stream(RecordChange.Kind.values())
                        .map(kind -> count(kind) + other.count(kind))
                        .toList(),
                List.copyOf(all.values()),
                Stream.concat(currencies.stream(), other.currencies.stream()).toList(),
                Math.min(compared, other.compared) < 0 ? -1 : compared + other.compared,
                FieldGapCollector.merged(List.of(asSearch(), other.asSearch())));
    }

    private Hits asSearch() {
        return new Hits(List.of(), 0, true, compared, null, gaps, List.of());
    }
}
