package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.blockdb.db.JsonObjects;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses and writes the JSON objects of requests and responses. Objects are parsed to maps, arrays to lists, and other
 * values to {@code String}, {@code Long}, {@code BigDecimal}, {@code Boolean} or null.
 */
public final class JsonTree {
    /**
     * The Jackson factory, which rejects duplicate fields and deep nesting. It does not limit the length of strings,
     * because the transport already limits each response.
     */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(32)
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private JsonTree() {}

    /** Writes the fields of a JSON object. */
    public interface Content {
        /** Writes the fields to the generator, without the enclosing braces. */
        void to(JsonGenerator json) throws IOException;
    }

    /** Returns the UTF-8 bytes of a JSON object with the given fields. */
    public static byte[] write(Content content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = FACTORY.createGenerator(bytes)) {
            json.writeStartObject();
            content.to(json);
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        return bytes.toByteArray();
    }

    /**
     * Parses a JSON object from UTF-8.
     *
     * @throws IOException if the input is not exactly one JSON object, or any object in it has a duplicate field
     */
    public static Map<String, @Nullable Object> parse(byte[] utf8) throws IOException {
        return JsonObjects.parse(FACTORY, utf8);
    }

    /**
     * Returns the original bytes of the nested object in a top-level field, or null if that field is missing or not an
     * object.
     */
    public static byte @Nullable [] extract(byte[] utf8, String name) throws IOException {
        try (JsonParser parser = FACTORY.createParser(utf8)) {
            parser.nextToken();
            return extract(parser, utf8, name);
        }
    }

    /**
     * Consumes the rest of the object that the parser has just entered, and returns the original bytes of its nested
     * object {@code name}, or null if there is none.
     */
    private static byte @Nullable [] extract(JsonParser parser, byte[] utf8, String name) throws IOException {
        byte[] found = null;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            boolean wanted = found == null && parser.currentName().equals(name);
            if (parser.nextToken() == JsonToken.START_OBJECT && wanted) {
                int begin = (int) parser.currentTokenLocation().getByteOffset();
                parser.skipChildren();
                found = Arrays.copyOfRange(
                        utf8, begin, (int) parser.currentLocation().getByteOffset());
            } else {
                parser.skipChildren();
            }
        }
        return found;
    }

    /**
     * Returns the original bytes of the nested object {@code name} in each item of the top-level array {@code array},
     * by the item's index. Items without that object are omitted.
     */
    static Map<Integer, byte[]> extractFromItems(byte[] utf8, String array, String name) throws IOException {
        Map<Integer, byte[]> found = new HashMap<>();
        try (JsonParser parser = FACTORY.createParser(utf8)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                boolean wanted = parser.currentName().equals(array);
                if (parser.nextToken() == JsonToken.START_ARRAY && wanted) {
                    for (int index = 0; parser.nextToken() == JsonToken.START_OBJECT; index++) {
                        byte[] object = extract(parser, utf8, name);
                        if (object != null) {
                            found.put(index, object);
                        }
                    }
                    break;
                }
                parser.skipChildren();
            }
        }
        return found;
    }
}
