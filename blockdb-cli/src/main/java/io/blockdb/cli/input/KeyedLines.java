package io.blockdb.cli.input;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.TableName;
import io.blockdb.cli.frame.Encoding;
import io.blockdb.cli.frame.Limits;
import io.blockdb.cli.output.UsageException;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON objects with any fields. The key is made of some fields. The value is one field, or the whole object as it
 * is written. Numbers and booleans keep their text. {@code a.b} is the field b in the object a, unless there is a field
 * with the name {@code a.b}.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyedLines implements JsonOperations.Mapping {
    private final TableName table;
    private final KeyTemplate key;
    private final @Nullable String valueField;
    /** The values of the fields that key and value need; null until a field is found. */
    private final Map<String, @Nullable String> found = new HashMap<>();
    /** How deeply nested each field was found. If two fields match a name, the one nearer to the top is used. */
    private final Map<String, Integer> depths = new HashMap<>();
    /** The objects to search: {@code a} and {@code a.b} for a field {@code a.b.c}. */
    private final Set<String> parents = new HashSet<>();

    /** @param valueField the field that is the value; null: the whole object */
    KeyedLines(TableName table, KeyTemplate key, @Nullable String valueField) {
        this.table = table;
        this.key = key;
        this.valueField = valueField;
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

    @Override
    public InputLine map(long number, String line) throws IOException {
        found.replaceAll((field, last) -> null);
        ObjectParser.parse(line, parser -> collect(parser, "", 0));
        StringBuilder built = new StringBuilder();
        for (KeyTemplate.Part part : key.parts()) {
            built.append(
                    part.isField()
                            ? required(part.text())
                            : part.isLine() ? KeyTemplate.lineNumber(number) : part.text());
        }
        String value = valueField == null ? line.strip() : required(valueField);
        return new OperationLine(
                number,
                false,
                table,
                Limits.key(Encoding.TEXT.decode("the key", built.toString())),
                Limits.value(Encoding.TEXT.decode("the value", value)),
                0);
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
            throw new UsageException("field '" + field + "': expected a string, a number or a boolean, found "
                    + (token == JsonToken.VALUE_NULL
                            ? "null"
                            : token == JsonToken.START_ARRAY ? "an array" : "an object"));
        }
        return parser.getText();
    }

    private String required(String field) {
        String text = found.get(field);
        if (text == null) {
            throw new UsageException("field '" + field + "' is missing");
        }
        return text;
    }
}
