package io.blockdb.db.find;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a write has changed one field of a JSON value. If the values cannot be compared, the field counts
 * as changed, so that no change is missed.
 *
 * <p>Threading: immutable.
 */
public final class ChangedField {
    /** The maximum length of a value that is compared, in bytes. A longer value counts as changed. */
    public static final int VALUE_BYTES_MAX = 128 << 10;

    private static final byte BYTE_ORDER_MARK = (byte) 0xEF;

    private final Field field;

    /** A JSON string, number, boolean or null. Numbers are compared as they are written, so 1.0 differs from 1. */
    private record Scalar(JsonToken type, String text) {}

    private ChangedField(Field field) {
        this.field = field;
    }

    /**
     * Parses the name of the field to compare, such as {@code lines.price}.
     *
     * @throws IllegalArgumentException unless the string is exactly one field in query syntax, without a type suffix
     */
    public static ChangedField parse(String text) {
        QueryTokenizer in = new QueryTokenizer(text);
        Field field = in.field();
        in.expectEnd("the end of one field, such as amount or lines.price");
        if (field.as() != Field.Conversion.VALUE) {
            throw new IllegalArgumentException("a changed field is compared as it is written: leave out "
                    + field.as().suffix());
        }
        return new ChangedField(field);
    }

    /**
     * Returns the query condition that matches values in which this field is not empty. The field's names are quoted,
     * because a name may be a keyword such as "not".
     */
    public String presence() {
        return field.path().stream()
                .map(name -> '"' + name.replace("\"", "\"\"") + '"')
                .collect(Collectors.joining(".", "", " is not empty"));
    }

    /**
     * Returns whether the field may differ between two values. Null stands for an unreadable value, and always differs.
     */
    public boolean differs(byte @Nullable [] before, byte @Nullable [] after) {
        List<Object> first = contents(before);
        return first == null || !first.equals(contents(after));
    }

    /** Returns whether a value may contain the field. Null stands for an unreadable value, which may. */
    public boolean isIn(byte @Nullable [] value) {
        List<Object> found = contents(value);
        return found == null || !found.isEmpty();
    }

    /** Returns every occurrence of the field in a value, or null if the value is unreadable, too long or malformed. */
    private @Nullable List<Object> contents(byte @Nullable [] value) {
        if (value == null || value.length > VALUE_BYTES_MAX) {
            return null;
        }
        byte first = firstNonWhitespace(value);
        if (first != '{') {
            // A query can also find fields in a value that begins with an array or a byte order mark. The field's
            // content in such a value is therefore reported as unknown (null), not as absent.
            return first == '[' || first == BYTE_ORDER_MARK ? null : List.of();
        }
        try (JsonParser in = FieldReader.parser(value)) {
            in.nextToken();
            List<Object> found = new ArrayList<>();
            collect(tree(in), 0, found);
            return in.nextToken() == null ? found : null;
        } catch (IOException e) {
            return null; // The value is not JSON, or has a duplicate field.
        }
    }

    private static byte firstNonWhitespace(byte[] value) {
        for (byte each : value) {
            if (" \t\r\n".indexOf(each) < 0) {
                return each;
            }
        }
        return 0;
    }

    /**
     * Reads the parser's current JSON value as a tree of maps, lists and scalars, whose equality ignores the order of
     * fields.
     */
    private static Object tree(JsonParser in) throws IOException {
        if (in.hasToken(JsonToken.START_OBJECT)) {
            Map<String, Object> fields = new HashMap<>();
            for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                in.nextToken();
                if (fields.put(name, tree(in)) != null) {
                    throw new IOException("a field occurs twice");
                }
            }
            return fields;
        }
        if (in.hasToken(JsonToken.START_ARRAY)) {
            List<Object> elements = new ArrayList<>();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                elements.add(tree(in));
            }
            return elements;
        }
        return new Scalar(in.currentToken(), in.getText());
    }

    /**
     * Adds the field's occurrences in a subtree to {@code found}. Every element of an array is searched.
     *
     * @param depth the number of names in the field's path that lead to {@code node}
     */
    private void collect(@Nullable Object node, int depth, List<Object> found) {
        if (node != null && depth == field.path().size()) {
            found.add(node);
        } else if (node instanceof List<?> elements) {
            for (Object element : elements) {
                collect(element, depth, found);
            }
        } else if (node instanceof Map<?, ?> fields) {
            collect(fields.get(field.path().get(depth)), depth + 1, found);
        }
    }
}
