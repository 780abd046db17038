package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A field of a sort order or a secondary index, with its direction, such as {@code date:desc}.
 *
 * @param descending whether the greatest value comes first
 */
public record SortField(Field field, boolean descending) {
    /**
     * Parses a comma-separated list of fields, each with an optional {@code :asc} or {@code :desc}.
     *
     * @throws IllegalArgumentException if the list cannot be parsed
     */
    public static List<SortField> parse(String text) {
        List<SortField> fields = new ArrayList<>();
        QueryTokenizer in = new QueryTokenizer(text);
        do {
            Field field = in.field();
            boolean descending = in.take(":desc");
            if (!descending) {
                boolean unused = in.take(":asc");
            }
            fields.add(new SortField(field, descending));
        } while (in.take(","));
        in.expectEnd("a comma or the end");
        return List.copyOf(fields);
    }

    /** Returns a sort order without repeated fields, which could not affect it. */
    public static List<SortField> distinct(List<SortField> order) {
        Set<Field> named = new HashSet<>();
        return order.stream().filter(each -> named.add(each.field)).toList();
    }

    /** Adapts an encoded value to this field's direction, so that ascending byte order is the requested order. */
    public byte[] directed(byte[] encoded) {
        return descending ? OrderedEncoding.inverted(encoded) : encoded;
    }

    /** Returns the field and its direction in query syntax. */
    @Override
    public String toString() {
        return field + (descending ? ":desc" : "");
    }
}
