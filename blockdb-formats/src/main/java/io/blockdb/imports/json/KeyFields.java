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
 * Builds a record's key from the fields of a JSON object, according to a {@link KeyTemplate}. Numbers and booleans are
 * used exactly as written. The name {@code a.b} means field b of the nested object a, unless a field is literally named
 * {@code a.b}.
 *
 * <p>Not thread-safe.
 */
public final class KeyFields {
    /**
     * The maximum length of a key, in bytes. Building stops beyond it, so that a template that repeats a long field
     * cannot exhaust memory.
     */
    private static final int KEY_LENGTH_MAX = 64_000;

    private final ObjectParser objects;
    private final KeyTemplate key;
    /**
     * Maps each field that is needed for the key or the value to the field's text in the current object, or to null if
     * the field has not been found.
     */
    private final Map<String, @Nullable String> found = new HashMap<>();
    /**
     * The nesting depth at which each field was found. If two fields match the same dotted name, the less deeply nested
     * one wins.
     */
    private final Map<String, Integer> depths = new HashMap<>();
    /**
     * The paths of the nested objects that must be searched, such as {@code a} and {@code a.b} for the field
     * {@code a.b.c}.
     */
    private final Set<String> parents = new HashSet<>();

    /**
     * Creates a key builder for a template.
     *
     * @param valueField an additional field to extract, which {@link #required} can then return; null for none
     */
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
     * Parses a line with one JSON object, and returns the key built from its fields.
     *
     * @param lineNumber the number that replaces <code>{#line}</code> in the template
     * @throws InputException if the line is not exactly one object, or lacks a field of the template
     */
    public String key(long lineNumber, String line) throws IOException {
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
                            : part.isLine() ? KeyTemplate.lineNumber(lineNumber) : part.text());
        }
        return built.toString();
    }

    /**
     * Extracts the needed fields from the object that the parser has just entered. The prefix is that object's path
     * followed by a dot, or empty for the top-level object.
     */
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

    /**
     * Returns the text of a key field or the value field in the object last passed to {@link #key(long, String)}.
     *
     * @throws InputException if that object lacks the field
     */
    public String required(String field) {
        String text = found.get(field);
        if (text == null) {
            throw new InputException("field '" + field + "' is missing");
        }
        return text;
    }
}
