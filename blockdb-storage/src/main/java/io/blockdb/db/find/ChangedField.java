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

    /** The warning for a diff or activity log that includes a change of {@link Match#UNCOMPARED}. */
    public static final String UNCOMPARED_WARNING = "The result includes changes that could not be compared, because"
            + " a value is erased, above 128 KiB or not a valid JSON object. The field may be unchanged in these.";

    private static final byte BYTE_ORDER_MARK = (byte) 0xEF;

    private final Field field;

    /** A JSON string, number, boolean or null. Numbers are compared as they are written, so 1.0 differs from 1. */
    private record Scalar(JsonToken type, String text) {}

    /** The result of comparing the field before and after a change, from the weakest match to the strongest. */
    public enum Match {
        UNCHANGED,
        /** A value cannot be compared, so the field may have changed. The filter selects such a change. */
        UNCOMPARED,
        CHANGED
    }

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

    /** Compares the field in the old and the new value of an update. Null stands for an unreadable value. */
    public Match ofUpdate(byte @Nullable [] before, byte @Nullable [] after) {
        Object first = treeOf(before);
        Object second = first == null ? null : treeOf(after);
        if (first == null || second == null) {
            return Match.UNCOMPARED;
        }
        return occurrences(first).equals(occurrences(second)) ? Match.UNCHANGED : Match.CHANGED;
    }

    /** Determines whether a deleted or expired value had the field. Null stands for an unreadable value. */
    public Match ofRemoval(byte @Nullable [] value) {
        Object tree = treeOf(value);
        if (tree == null) {
            return Match.UNCOMPARED;
        }
        return occurrences(tree).isEmpty() ? Match.UNCHANGED : Match.CHANGED;
    }

    /** Returns whether the fields of a value can be compared. Null stands for an unreadable value. */
    public static boolean isComparable(byte @Nullable [] value) {
        return treeOf(value) != null;
    }

    private List<Object> occurrences(Object tree) {
        List<Object> found = new ArrayList<>();
        collect(tree, 0, found);
        return found;
    }

    /** Parses a value, or returns null if it is unreadable, too long or malformed. Plain text has no fields. */
    private static @Nullable Object treeOf(byte @Nullable [] value) {
        if (value == null || value.length > VALUE_BYTES_MAX) {
            return null;
        }
        byte first = firstNonWhitespace(value);
        if (first != '{') {
            // A query can also find fields in a value that begins with an array or a byte order mark. The field's
            // content in such a value is therefore reported as unknown (null), not as absent.
            return first == '[' || first == BYTE_ORDER_MARK ? null : Map.of();
        }
        try (JsonParser in = FieldReader.parser(value)) {
            in.nextToken();
            Object tree = tree(in);
            return in.nextToken() == null ? tree : null;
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
