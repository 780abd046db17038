package io.blockdb.db;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.blockdb.base.Internal;
import io.blockdb.base.Utf8;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts between Java maps and JSON objects without losing numeric precision: {@code
 * JsonObjects.toBytes(Map.of("total", new BigDecimal("19.90")))}. It works with both the embedded library and the
 * client.
 *
 * <p>Threading: thread-safe.
 */
public final class JsonObjects {
    /**
     * The maximum nesting depth, which equals the parser's limit. It also stops the recursion for a map that contains
     * itself.
     */
    private static final int DEPTH_MAX = StreamReadConstraints.DEFAULT_MAX_DEPTH;

    private static final int PLAIN_DECIMALS_MAX = 100;
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private JsonObjects() {}

    /**
     * Serialises a map as a JSON object in UTF-8. Field names are sorted, so a repeated write has identical bytes in
     * every process.
     *
     * @param object may contain maps with string keys, lists, strings, finite numbers, booleans and null
     * @throws IllegalArgumentException if the map contains anything else, contains itself, or has a string with a lone
     *     surrogate
     */
    public static byte[] toBytes(Map<String, ? extends @Nullable Object> object) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            write(json, object, "value", 0);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        byte[] utf8 = Utf8.encode(text.toString());
        if (utf8 == null) {
            throw new IllegalArgumentException("the value is not valid Unicode: it has a lone surrogate");
        }
        return utf8;
    }

    private static void write(JsonGenerator json, @Nullable Object value, String path, int depth) throws IOException {
        if (depth == DEPTH_MAX) {
            throw new IllegalArgumentException("the value has " + DEPTH_MAX + " levels or more, or contains itself");
        } else if (value instanceof Map<?, ?> map && map.keySet().stream().allMatch(String.class::isInstance)) {
            json.writeStartObject();
            for (String name :
                    map.keySet().stream().map(String.class::cast).sorted().toList()) {
                json.writeFieldName(name);
                write(json, map.get(name), path + "." + name, depth + 1);
            }
            json.writeEndObject();
        } else if (value instanceof List<?> list) {
            json.writeStartArray();
            for (Object item : list) {
                write(json, item, path, depth + 1);
            }
            json.writeEndArray();
        } else if (value instanceof Number number) {
            json.writeNumber(digits(number, path));
        } else if (value == null || value instanceof String || value instanceof Boolean) {
            json.writeObject(value);
        } else {
            throw new IllegalArgumentException(
                    path + " has a " + value.getClass().getName()
                            + ", which JSON cannot hold: convert it to a string, a number, a list, or a map with strings as keys");
        }
    }

    private static String digits(Number number, String path) {
        try {
            BigDecimal exact = new BigDecimal(number.toString());
            // Avoid toString, which turns 0.00000001 into 1E-8. A diff would show that as a change.
            return exact.scale() >= 0 && exact.scale() <= PLAIN_DECIMALS_MAX ? exact.toPlainString() : exact.toString();
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(path + " has the number " + number + ", which JSON cannot hold", e);
        }
    }

    /**
     * Parses a JSON object in UTF-8 into an unmodifiable map. An integer becomes a {@code Long} if it fits, and any
     * other number a {@code BigDecimal}. Nested objects become maps, and arrays become lists.
     *
     * @throws IllegalArgumentException if the value is not exactly one JSON object, or has a duplicate field name
     */
    public static Map<String, @Nullable Object> parse(byte[] utf8) {
        try {
            return parse(FACTORY, utf8);
        } catch (IOException e) {
            throw new IllegalArgumentException("the value is " + e.getMessage(), e);
        }
    }

    /**
     * Parses a JSON object like {@link #parse(byte[])}, but with the limits of the given factory. Invalid input causes
     * an {@link IOException}.
     *
     * @hidden
     */
    @Internal
    public static Map<String, @Nullable Object> parse(JsonFactory factory, byte[] utf8) throws IOException {
        try (JsonParser parser = factory.createParser(utf8)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("not a JSON object");
            }
            Map<String, @Nullable Object> object = object(parser);
            if (parser.nextToken() != null) {
                throw new IOException("more than one JSON object");
            }
            return object;
        } catch (JsonProcessingException e) {
            throw new IOException("not valid JSON: " + e.getOriginalMessage(), e);
        }
    }

    private static Map<String, @Nullable Object> object(JsonParser parser) throws IOException {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = parser.currentName();
            parser.nextToken();
            object.put(name, value(parser));
        }
        return Collections.unmodifiableMap(object);
    }

    private static @Nullable Object value(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> object(parser);
            case START_ARRAY -> {
                List<@Nullable Object> list = new ArrayList<>();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    list.add(value(parser));
                }
                yield Collections.unmodifiableList(list);
            }
            case VALUE_STRING -> parser.getText();
            case VALUE_NUMBER_INT ->
                parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                        ? parser.getDecimalValue()
                        : (Object) parser.getLongValue();
            case VALUE_NUMBER_FLOAT -> parser.getDecimalValue();
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case VALUE_NULL -> null;
            default -> throw new IOException("unexpected end");
        };
    }
}
