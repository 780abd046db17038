package io.blockdb.db.find;

import io.blockdb.base.ByteWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether JSON values fulfil conditions, and where they belong in an order.
 *
 * <p>Threading: one thread at a time.
 */
public final class Matcher {
    private final List<FieldRange> ranges = new ArrayList<>();

    /** The direction of each field, or null if the order does not need the field. */
    private final List<@Nullable SortField> directions = new ArrayList<>();

    private final int[] places;
    private final FieldReader reader;

    /** For each field, the value that comes first of those in its range; null if there is none yet. */
    private final byte[] @Nullable [] first;

    /**
     * @param order different fields
     * @param work is told about the elements of long values; an exception that it throws ends {@link #place}
     */
    public Matcher(List<FieldRange> where, List<SortField> order, IntConsumer work) {
        this.places = new int[order.size()];
        List<Field> fields = new ArrayList<>();
        Map<Field, Integer> numbers = new HashMap<>();
        for (FieldRange range : where) {
            numbers.put(range.field(), fields.size());
            ranges.add(range);
            fields.add(range.field());
            directions.add(null);
        }
        for (int i = 0; i < places.length; i++) {
            Field field = order.get(i).field();
            places[i] = numbers.getOrDefault(field, -1);
            if (places[i] < 0) {
                places[i] = fields.size();
                fields.add(field);
                ranges.add(FieldRange.all(field));
                directions.add(null);
            }
            directions.set(places[i], order.get(i));
        }
        this.first = new byte[fields.size()][];
        this.reader = new FieldReader(fields, this::take, work);
    }

    private void take(int field, byte[] value) {
        byte[] before = first[field];
        SortField direction = directions.get(field);
        if ((before == null || direction != null) && ranges.get(field).contains(value)) {
            byte[] directed = direction == null ? value : direction.directed(value);
            first[field] = before == null || Arrays.compareUnsigned(directed, before) < 0 ? directed : before;
        }
    }

    /**
     * The place of a value in the order: bytes that are greater the later it comes, and that are not the beginning of
     * another place. Null if the value does not fulfil the conditions, or lacks a field of the order.
     */
    public byte @Nullable [] place(byte[] json) {
        Arrays.fill(first, null);
        if (first.length == 0) {
            return new byte[0];
        }
        if (!reader.read(json)) {
            return null;
        }
        for (byte[] value : first) {
            if (value == null) {
                return null;
            }
        }
        ByteWriter place = new ByteWriter(32);
        for (int field : places) {
            place.bytes(first[field]);
        }
        return place.toBytes();
    }
}
