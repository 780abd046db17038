package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A field by which entries are sorted, such as {@code date:desc}.
 *
 * @param descending whether the greatest value comes first
 */
public record SortField(Field field, boolean descending) {
    /**
     * Reads fields that are separated by commas.
     *
     * @throws IllegalArgumentException if a field cannot be read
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

    /** An order without the fields that it has already named, which cannot change it. */
    public static List<SortField> distinct(List<SortField> order) {
        Set<Field> named = new HashSet<>();
        return order.stream().filter(each -> named.add(each.field)).toList();
    }

    /** The encoding of a value whose order is the wanted one. */
    public byte[] directed(byte[] encoded) {
        return descending ? OrderedEncoding.inverted(encoded) : encoded;
    }

    /** The field as it is written. */
    @Override
    public String toString() {
        return field + (descending ? ":desc" : "");
    }
}
