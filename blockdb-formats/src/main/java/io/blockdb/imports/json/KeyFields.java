package io.blockdb.imports.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes the key of a JSON object from its fields. Numbers and booleans keep their text. {@code a.b} is the field b in
 * the object a, unless there is a field with the name {@code a.b}.
 *
 * <p>Threading: one thread at a time.
 */
public final class KeyFields {
    /** No key has more bytes. A template that repeats a long field must not fill the memory. */
    private static final int KEY_LENGTH_MAX = 64_000;

    private final ObjectParser objects;
    private final KeyTemplate key;
    /** The values of the fields that key and value need; null until a field is found. */
    private final Map<String, @Nullable String> found = new HashMap<>();
    /** How deeply nested each field was found. If two fields match a name, the one nearer to the top is used. */
    private final Map<String, Integer> depths = new HashMap<>();
    /** The objects to search: {@code a} and {@code a.b} for a field {@code a.b.c}. */
    private final Set<String> parents = new HashSet<>();

    /** @param valueField a further field that {@link #required} can return, or null */
    public KeyFields(ObjectParser objects, KeyTemplate key, @Nullable String valueField) {
        this.objects = objects;
        this.key = key;
        for (KeyTemplate.Part part : key.parts()) {
            if (part.isField()) {
                found.put(part.text(), null);
            }
        }
        if (valueField != null) {
            found.put(valueField, null);
        }
        for (String field : found.keySet()) {
            for (int dot = field.indexOf('.'); dot >= 0; dot = field.indexOf('.', dot + 1)) {
                parents.add(field.substring(0, dot));
            }
        }
    }

    /**
     * The key of an object.
     *
     * @param number the number of its line
     * @throws InputException if the line is not one object, or lacks a field
     */
    public String key(long number, String line) throws IOException {
        found.replaceAll((field, last) -> null);
        objects.parse(line, parser -> collect(parser, "", 0));
        StringBuilder built = new StringBuilder();
        for (KeyTemplate.Part part : key.parts()) {
            if (built.length() > KEY_LENGTH_MAX) {
                throw new InputException("the key has more than 64,000 bytes, the maximum");
            }
            built.append(
                    part.isField()
                            ? required(part.text())
                            : part.isLine() ? KeyTemplate.lineNumber(number) : part.text());
        }
        return built.toString();
    }

    /** Collects the needed fields of an object. The prefix is the name of the object and a dot, or empty at the top. */
    private void collect(JsonParser parser, String prefix, int depth) throws IOException {
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String field = prefix.isEmpty() ? parser.currentName() : prefix + parser.currentName();
            JsonToken token = parser.nextToken();
            if (found.containsKey(field) && (found.get(field) == null || depth < depths.getOrDefault(field, 0))) {
                found.put(field, text(field, parser, token));
                depths.put(field, depth);
            } else if (token == JsonToken.START_OBJECT && parents.contains(field)) {
                collect(parser, field + ".", depth + 1);
            } else {
                parser.skipChildren();
            }
        }
    }

    private static String text(String field, JsonParser parser, JsonToken token) throws IOException {
        if (token != JsonToken.VALUE_STRING && !token.isNumeric() && !token.isBoolean()) {
            throw new InputException("field '" + field + "': expected a string, a number or a boolean, found "
                    + (token == JsonToken.VALUE_NULL
                            ? "null"
                            : token == JsonToken.START_ARRAY ? "an array" : "an object"));
        }
        return parser.getText();
    }

    /** A field of the last object. */
    public String required(String field) {
        String text = found.get(field);
        if (text == null) {
            throw new InputException("field '" + field + "' is missing");
        }
        return text;
    }
}
