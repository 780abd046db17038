package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of an index that a search reads.
 *
 * @param beginning what all keys in it begin with: the fields that must be equal
 * @param from its first key
 * @param to the first key behind it
 * @param sorted whether the index has the order of the search
 * @param exact whether every entry in it that has all fields fulfils the conditions
 * @param value how much the index helps; greater is better
 */
public record IndexRange(byte[] beginning, byte[] from, byte[] to, boolean sorted, boolean exact, int value) {
    private static final int OF_EQUAL = 10;
    private static final int OF_ORDER = 6;
    private static final int OF_RANGE = 5;

    /**
     * The part of an index that has every entry of a search.
     *
     * @return null if the index may lack some, because it has only entries with its first field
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
        boolean isWhole = equal > 0
                || next != null
                || order.stream().anyMatch(field -> field.field().equals(first));
        if (!isWhole) {
            return null;
        }
        byte[] from = beginning;
        byte[] to = OrderedEncoding.prefixSuccessor(beginning);
        if (next != null) {
            boolean down = index.get(equal).descending();
            byte[] begin = down ? behindInverted(next.to()) : next.from();
            byte[] end = down ? behindInverted(next.from()) : next.to();
            from = begin == null ? beginning : OrderedEncoding.joined(beginning, begin);
            to = end == null ? to : OrderedEncoding.joined(beginning, end);
        }
        if (to == null) {
            throw new IllegalStateException("every key of an index begins with less than ff");
        }
        int value = OF_EQUAL * equal + (next == null ? 0 : OF_RANGE) + (sorted ? OF_ORDER : 0);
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

    /** The bound of inverted values that corresponds to a bound of values, in the opposite direction. */
    private static byte @Nullable [] behindInverted(byte @Nullable [] bound) {
        return bound == null ? null : OrderedEncoding.prefixSuccessor(OrderedEncoding.inverted(bound));
    }

    /** The fields of an index that would answer a search fast; empty if none would. */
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
