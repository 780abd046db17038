package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Flattens a JSON object into its leaf fields, keyed by dotted path. Arrays and empty objects count as leaves. */
public final class FlatJson {
    private static final JsonFactory JSON = new JsonFactory();
    private static final int BYTES_MAX = 128 << 10;

    /**
     * The maximum total length of all paths, in characters. Each path repeats the enclosing names, so together they can
     * be much longer than the value.
     */
    private static final int PATHS_LENGTH_MAX = 4 * BYTES_MAX;

    private final Map<String, String> fields = new HashMap<>();
    private long pathsLength;

    private FlatJson() {}

    /**
     * Returns the JSON of each leaf field by its path. Returns null if the value is null, is not an object, is too
     * large, or has a duplicate field.
     */
    public static @Nullable Map<String, String> of(byte @Nullable [] value) {
        return value == null || value.length > BYTES_MAX ? null : ofAnyLength(value);
    }

    /**
     * Flattens a value like {@link #of}, but without a limit on its size. The total length of the paths is still
     * limited.
     */
    public static @Nullable Map<String, String> ofAnyLength(byte[] value) {
        FlatJson flat = new FlatJson();
        try (JsonParser in = FieldReader.parser(value)) {
            return in.nextToken() == JsonToken.START_OBJECT && flat.read(in, "") && in.nextToken() == null
                    ? flat.fields
                    : null;
        } catch (IOException e) {
            return null; // The value is not JSON.
        }
    }

    /** Returns the JSON of each element of an array, or null if the string is not a JSON array. */
    public static @Nullable List<String> elements(@Nullable String json) {
        if (json == null || !json.startsWith("[")) {
            return null;
        }
        try (JsonParser in = FieldReader.parser(json.getBytes(UTF_8))) {
            List<String> elements = new ArrayList<>();
            in.nextToken();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                elements.add(compact(in));
            }
            return elements;
        } catch (IOException e) {
            return null; // The string is not JSON.
        }
    }

    private static String compact(JsonParser in) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(text)) {
            Projection.copy(in, out);
        }
        return text.toString();
    }

    /**
     * Adds the leaves of the parser's current value under a path. Returns false if a field is duplicated or the paths
     * are too long.
     */
    private boolean read(JsonParser in, String path) throws IOException {
        if (in.currentToken() != JsonToken.START_OBJECT) {
            fields.put(path, compact(in));
            return true;
        }
        Set<String> seen = new HashSet<>();
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            String inner = (path.isEmpty() ? "" : path + ".") + new Field(List.of(name), Field.Conversion.VALUE);
            pathsLength += inner.length();
            in.nextToken();
            if (pathsLength > PATHS_LENGTH_MAX || !seen.add(name) || !read(in, inner)) {
                return false;
            }
        }
        if (seen.isEmpty() && !path.isEmpty()) {
            fields.put(path, "{}");
        }
        return true;
    }
}
