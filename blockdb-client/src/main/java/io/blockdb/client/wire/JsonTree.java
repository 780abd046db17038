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
 * Reads and writes JSON objects. An object is a map and an array a list. The other values are {@code String},
 * {@code Long}, {@code BigDecimal}, {@code Boolean} and null.
 */
public final class JsonTree {
    /** Whoever receives a text limits its length, so that only its depth must be limited here. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(32)
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private JsonTree() {}

    /** The fields of an object that is written. */
    public interface Content {
        /** Writes the fields. */
        void to(JsonGenerator json) throws IOException;
    }

    /** Returns an object in UTF-8. */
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
     * Parses an object in UTF-8.
     *
     * @throws IOException if it is not exactly one JSON object, or an object in it has a field twice
     */
    public static Map<String, @Nullable Object> parse(byte[] utf8) throws IOException {
        return JsonObjects.parse(FACTORY, utf8);
    }

    /** Returns the original bytes of the object in a field of an object, or null if there is none. */
    public static byte @Nullable [] extract(byte[] utf8, String name) throws IOException {
        try (JsonParser parser = FACTORY.createParser(utf8)) {
            parser.nextToken();
            return extract(parser, utf8, name);
        }
    }

    /** Reads the rest of the object that the parser has just entered. */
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
     * As {@link #extract(byte[], String)}, for each object in the array that the field {@code array} has. The keys are
     * the indexes.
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
