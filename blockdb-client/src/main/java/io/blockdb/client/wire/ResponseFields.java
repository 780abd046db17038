package io.blockdb.client.wire;

import io.blockdb.base.TableName;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object of an answer. A field that is missing or has another type causes an {@link IOException}.
 *
 * <p>Threading: immutable.
 */
public final class ResponseFields {
    private final Map<?, ?> values;

    private ResponseFields(Map<?, ?> values) {
        this.values = values;
    }

    /** Reads an object in UTF-8. */
    public static ResponseFields parse(byte[] json) throws IOException {
        return new ResponseFields(JsonTree.parse(json));
    }

    /** The fields in their order, without nulls: strings, numbers, booleans, and lists and maps of them. */
    public Map<String, Object> asMap() {
        Map<String, Object> copy = new LinkedHashMap<>();
        values.forEach((name, value) -> {
            if (value != null) {
                copy.put((String) name, value instanceof Map<?, ?> nested ? new ResponseFields(nested).asMap() : value);
            }
        });
        return Collections.unmodifiableMap(copy);
    }

    /** The fields in their order, with nulls. Every number is a {@code BigDecimal}. */
    Map<String, @Nullable Object> exact() {
        Map<String, @Nullable Object> copy = new LinkedHashMap<>();
        values.forEach((name, value) ->
                copy.put((String) name, value instanceof Long whole ? BigDecimal.valueOf(whole) : value));
        return Collections.unmodifiableMap(copy);
    }

    /** Whether a field is there and is not null. */
    public boolean has(String name) {
        return values.get(name) != null;
    }

    /** Whether a field is there and is null. */
    boolean isNull(String name) {
        return values.containsKey(name) && !has(name);
    }

    private <T> T get(String name, Class<T> type) throws IOException {
        Object value = values.get(name);
        if (!type.isInstance(value)) {
            throw wrong(name);
        }
        return type.cast(value);
    }

    private static IOException wrong(String name) {
        return new IOException(
                "the field " + name + " is missing or has another type; the server may have another version");
    }

    /** A text. */
    public String text(String name) throws IOException {
        return get(name, String.class);
    }

    /** A text, or a default if there is none. */
    public String text(String name, String otherwise) throws IOException {
        return has(name) ? text(name) : otherwise;
    }

    /** A text, or null if there is none. */
    public @Nullable String textOrNull(String name) throws IOException {
        return has(name) ? text(name) : null;
    }

    /** A whole number. */
    public long number(String name) throws IOException {
        return get(name, Long.class);
    }

    /** A whole number, or a default if there is none. */
    public long number(String name, long otherwise) throws IOException {
        return has(name) ? number(name) : otherwise;
    }

    /** A whole number that is not negative. */
    long count(String name) throws IOException {
        long number = number(name);
        if (number < 0) {
            throw new IOException("the field " + name + " is negative");
        }
        return number;
    }

    /** Whether a field is there and is true. */
    public boolean isTrue(String name) throws IOException {
        return has(name) && get(name, Boolean.class);
    }

    /** An object. */
    public ResponseFields object(String name) throws IOException {
        return new ResponseFields(get(name, Map.class));
    }

    /** The items of an array; none if there is no array. */
    public <T> List<T> items(String name, Class<T> type) throws IOException {
        List<T> items = new ArrayList<>();
        for (Object item : has(name) ? get(name, List.class) : List.of()) {
            if (!type.isInstance(item)) {
                throw wrong(name);
            }
            items.add(type.cast(item));
        }
        return items;
    }

    /** The objects of an array, converted. */
    public <T> List<T> objects(String name, ApiCall.Reader<ResponseFields, T> reader)
            throws IOException, MalformedException {
        if (!has(name)) {
            throw wrong(name);
        }
        return objectsIfAny(name, reader);
    }

    /** Like {@link #objects}; none if there is no array. */
    public <T> List<T> objectsIfAny(String name, ApiCall.Reader<ResponseFields, T> reader)
            throws IOException, MalformedException {
        List<T> objects = new ArrayList<>();
        for (Map<?, ?> item : items(name, Map.class)) {
            objects.add(reader.read(new ResponseFields(item)));
        }
        return Collections.unmodifiableList(objects);
    }

    /** Bytes, decoded as the field {@code encoding} says. */
    byte[] bytes(String name) throws IOException {
        String text = text(name);
        return switch (text("encoding", "text")) {
            case "base64" -> Base64.getDecoder().decode(text);
            case "text" -> text.getBytes(StandardCharsets.UTF_8);
            default -> throw wrong("encoding");
        };
    }

    /** Bytes, or null if there are none. */
    public byte @Nullable [] bytesOrNull(String name) throws IOException {
        return has(name) ? bytes(name) : null;
    }

    /** The name of a table, or null if there is none. */
    public @Nullable TableName tableOrNull() throws IOException {
        return has("table") ? TableName.of(text("table")) : null;
    }
}
