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
 * Tells whether a write has changed one field. Where it cannot tell, it says yes, so that no change stays hidden.
 *
 * <p>Immutable.
 */
public final class ChangedField {
    /** A longer value is not compared. */
    public static final int VALUE_BYTES_MAX = 128 << 10;

    private static final byte BYTE_ORDER_MARK = (byte) 0xEF;

    private final Field field;

    /** A text, a number as it is written, true, false or null. */
    private record Scalar(JsonToken type, String text) {}

    private ChangedField(Field field) {
        this.field = field;
    }

    /** @throws IllegalArgumentException unless the text is one field, as a condition names it */
    public static ChangedField parse(String text) {
        QueryTokenizer in = new QueryTokenizer(text);
        Field field = in.field();
        in.expectEnd("the end of one field, such as amount or lines.price");
        if (field.as() != Field.Conversion.VALUE) {
            throw new IllegalArgumentException(
                    "a changed field is compared as it is written: leave out :number and :time");
        }
        return new ChangedField(field);
    }

    /** The condition that a value has the field. Its names are quoted, because one may be a word such as "not". */
    public String presence() {
        return field.path().stream()
                .map(name -> '"' + name.replace("\"", "\"\"") + '"')
                .collect(Collectors.joining(".", "", " is not empty"));
    }

    /** Whether the field may differ between two values. Null is a value that cannot be read. */
    public boolean differs(byte @Nullable [] before, byte @Nullable [] after) {
        List<Object> first = contents(before);
        return first == null || !first.equals(contents(after));
    }

    /** Whether a value may have the field. Null is a value that cannot be read. */
    public boolean isIn(byte @Nullable [] value) {
        List<Object> found = contents(value);
        return found == null || !found.isEmpty();
    }

    /** All that a value has in the field; null if that is not known. */
    private @Nullable List<Object> contents(byte @Nullable [] value) {
        if (value == null || value.length > VALUE_BYTES_MAX) {
            return null;
        }
        byte first = firstSign(value);
        if (first != '{') {
            // A search finds fields in these two as well, so they do not count as plain text.
            return first == '[' || first == BYTE_ORDER_MARK ? null : List.of();
        }
        try (JsonParser in = FieldReader.parser(value)) {
            in.nextToken();
            List<Object> found = new ArrayList<>();
            collect(tree(in), 0, found);
            return in.nextToken() == null ? found : null;
        } catch (IOException e) {
            return null; // It is not JSON, or has a field twice.
        }
    }

    private static byte firstSign(byte[] value) {
        for (byte each : value) {
            if (" \t\r\n".indexOf(each) < 0) {
                return each;
            }
        }
        return 0;
    }

    /** Reads the current value as maps, lists and scalars. These are equal whatever the order of the fields is. */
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

    /** @param depth how many names of the path lead to the node */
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
