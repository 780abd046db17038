package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key range of a secondary index that a query scans.
 *
 * @param beginning the prefix of all keys in the range, which encodes the fields that have equality conditions
 * @param from the inclusive lower bound
 * @param to the exclusive upper bound
 * @param sorted whether the range is in the query's sort order
 * @param exact whether the bounds express all of the query's equality and range conditions. An index entry within the
 *     bounds then satisfies those conditions, unless its record lacks an indexed field
 * @param value the score by which the planner compares indexes; higher is better
 */
public record IndexRange(byte[] beginning, byte[] from, byte[] to, boolean sorted, boolean exact, int value) {
    private static final int SCORE_PER_EQUALITY = 10;
    private static final int SCORE_FOR_ORDER = 6;
    private static final int SCORE_FOR_RANGE = 5;

    /**
     * Returns the range of an index that contains every record which a query can match.
     *
     * @return null if the index cannot serve the query. An index omits records that lack its first field, so the query
     *     must filter or sort by that field
     */
    public static @Nullable IndexRange of(List<SortField> index, List<FieldRange> where, List<SortField> order) {
        byte[] beginning = {IndexKeys.USUAL};
        int equal = 0;
        FieldRange next = range(where, index.get(0));
        while (next != null && next.isSingle()) {
            beginning = OrderedEncoding.joined(beginning, index.get(equal).directed(next.from()));
            equal++;
            next = equal == index.size() ? null : range(where, index.get(equal));
        }
        boolean sorted = !order.isEmpty() && index.subList(equal, index.size()).equals(order);
        Field first = index.get(0).field();
        boolean containsAllMatches = equal > 0
                || next != null
                || order.stream().anyMatch(field -> field.field().equals(first));
        if (!containsAllMatches) {
            return null;
        }
        byte[] from = beginning;
        byte[] to = OrderedEncoding.prefixSuccessor(beginning);
        if (next != null) {
            boolean descending = index.get(equal).descending();
            byte[] begin = descending ? invertedBound(next.to()) : next.from();
            byte[] end = descending ? invertedBound(next.from()) : next.to();
            from = begin == null ? beginning : OrderedEncoding.joined(beginning, begin);
            to = end == null ? to : OrderedEncoding.joined(beginning, end);
        }
        if (to == null) {
            throw new IllegalStateException("every key of an index begins with less than ff");
        }
        int value = SCORE_PER_EQUALITY * equal + (next == null ? 0 : SCORE_FOR_RANGE) + (sorted ? SCORE_FOR_ORDER : 0);
        boolean exact = equal + (next == null ? 0 : 1) == where.size();
        return new IndexRange(beginning, from, to, sorted, exact, value);
    }

    private static @Nullable FieldRange range(List<FieldRange> where, SortField field) {
        for (FieldRange range : where) {
            if (range.field().equals(field.field())) {
                return range;
            }
        }
        return null;
    }

    /**
     * Converts a bound for a descending field, whose encoding is inverted: a lower bound becomes the upper bound, and
     * vice versa. Null means unbounded.
     */
    private static byte @Nullable [] invertedBound(byte @Nullable [] bound) {
        return bound == null ? null : OrderedEncoding.prefixSuccessor(OrderedEncoding.inverted(bound));
    }

    /** Returns the fields of a secondary index that would speed up a query, or an empty list if none would. */
    public static List<SortField> suggestedFields(List<FieldRange> where, List<SortField> order) {
        List<SortField> fields = new ArrayList<>();
        for (FieldRange range : where) {
            if (range.isSingle()) {
                fields.add(new SortField(range.field(), false));
            }
        }
        for (SortField field : order) {
            if (fields.stream().noneMatch(known -> known.field().equals(field.field()))) {
                fields.add(field);
            }
        }
        if (order.isEmpty()) {
            where.stream()
                    .filter(range -> !range.isSingle())
                    .findFirst()
                    .ifPresent(range -> fields.add(new SortField(range.field(), false)));
        }
        return fields;
    }
}
