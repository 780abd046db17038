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
 * The numbers and sums of changed records.
 *
 * @param counts how many records there are of each {@link RecordChange#kind}, in the order of the constants
 * @param sums one for each field that was asked for
 * @param currencies the first five of the alphabet that the added values name. With several, a sum may have added euros
 *     to dollars
 * @param compared how many values were compared with the conditions: all that the records with a wanted event had in
 *     the period. It is -1 if a server or a member of an older release does not report its gaps
 * @param gaps the fields of the conditions that could not be read in some of these values, so that records may be
 *     missing
 */
public record DiffTotals(
        List<Long> counts, List<Sum> sums, List<String> currencies, long compared, List<Hits.Gap> gaps) {
    private static final int CURRENCIES_MAX = 5;

    /** The totals of no records. */
    public static final DiffTotals NONE =
            new DiffTotals(Collections.nCopies(RecordChange.Kind.values().length, 0L), List.of(), List.of());

    /** Keeps each of the first currencies once. */
    public DiffTotals {
        currencies =
                currencies.stream().distinct().sorted().limit(CURRENCIES_MAX).toList();
    }

    /** Totals without conditions. */
    public DiffTotals(List<Long> counts, List<Sum> sums, List<String> currencies) {
        this(counts, sums, currencies, 0, List.of());
    }

    /** These totals with other gaps. */
    public DiffTotals withGaps(long values, List<Hits.Gap> found) {
        return new DiffTotals(counts, sums, currencies, values, found);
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
                Stream.concat(currencies.stream(), other.currencies.stream()).toList(),
                Math.min(compared, other.compared) < 0 ? -1 : compared + other.compared,
                FieldGapCollector.merged(List.of(asSearch(), other.asSearch())));
    }

    private Hits asSearch() {
        return new Hits(List.of(), 0, true, compared, null, gaps, List.of());
    }
}
