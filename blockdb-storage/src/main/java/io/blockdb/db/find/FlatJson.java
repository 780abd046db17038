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

/** Takes a JSON object apart into its innermost fields. An array and an empty object stay whole. */
public final class FlatJson {
    private static final JsonFactory JSON = new JsonFactory();
    private static final int BYTES_MAX = 128 << 10;

    /** Each name repeats those around it, so all names can be much longer than the value. */
    private static final int NAMES_MAX = 4 * BYTES_MAX;

    private final Map<String, String> fields = new HashMap<>();
    private long names;

    private FlatJson() {}

    /** The JSON of each field by its name. Null if the value is no object, is too large, or has a field twice. */
    public static @Nullable Map<String, String> of(byte @Nullable [] value) {
        return value == null || value.length > BYTES_MAX ? null : ofAnyLength(value);
    }

    /** As {@link #of}, but only the names can be too long. */
    public static @Nullable Map<String, String> ofAnyLength(byte[] value) {
        FlatJson flat = new FlatJson();
        try (JsonParser in = FieldReader.parser(value)) {
            return in.nextToken() == JsonToken.START_OBJECT && flat.read(in, "") && in.nextToken() == null
                    ? flat.fields
                    : null;
        } catch (IOException e) {
            return null; // It is not JSON.
        }
    }

    /** The JSON of each element of an array; null if the text is no array. */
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
            return null; // It is not JSON.
        }
    }

    private static String compact(JsonParser in) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(text)) {
            Projection.copy(in, out);
        }
        return text.toString();
    }

    /** Reads the value of a field. Returns false to give up. */
    private boolean read(JsonParser in, String path) throws IOException {
        if (in.currentToken() != JsonToken.START_OBJECT) {
            fields.put(path, compact(in));
            return true;
        }
        Set<String> seen = new HashSet<>();
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            String inner = (path.isEmpty() ? "" : path + ".") + new Field(List.of(name), Field.Conversion.VALUE);
            names += inner.length();
            in.nextToken();
            if (names > NAMES_MAX || !seen.add(name) || !read(in, inner)) {
                return false;
            }
        }
        if (seen.isEmpty() && !path.isEmpty()) {
            fields.put(path, "{}");
        }
        return true;
    }
}
