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
 * Typed access to the fields of a JSON object in a response. A required field that is missing, or a field of the wrong
 * type, causes an {@link IOException}.
 *
 * <p>Immutable.
 */
public final class ResponseFields {
    private final Map<?, ?> values;

    private ResponseFields(Map<?, ?> values) {
        this.values = values;
    }

    /** Parses a JSON object from UTF-8. */
    public static ResponseFields parse(byte[] json) throws IOException {
        return new ResponseFields(JsonTree.parse(json));
    }

    /**
     * Returns the fields in their original order, omitting those that are null. The values are strings, numbers,
     * booleans, lists and maps.
     */
    public Map<String, Object> asMap() {
        Map<String, Object> copy = new LinkedHashMap<>();
        values.forEach((name, value) -> {
            if (value != null) {
                copy.put((String) name, value instanceof Map<?, ?> nested ? new ResponseFields(nested).asMap() : value);
            }
        });
        return Collections.unmodifiableMap(copy);
    }

    /**
     * Returns the fields in their original order, including those that are null, with each numeric field as a
     * {@code BigDecimal}.
     */
    Map<String, @Nullable Object> exact() {
        Map<String, @Nullable Object> copy = new LinkedHashMap<>();
        values.forEach((name, value) ->
                copy.put((String) name, value instanceof Long whole ? BigDecimal.valueOf(whole) : value));
        return Collections.unmodifiableMap(copy);
    }

    /** Returns whether a field is present and not null. */
    public boolean has(String name) {
        return values.get(name) != null;
    }

    /** Returns whether a field is present with an explicit null. */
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

    /** Returns a required string field. */
    public String text(String name) throws IOException {
        return get(name, String.class);
    }

    /** Returns a string field, or {@code otherwise} if it is missing or null. */
    public String text(String name, String otherwise) throws IOException {
        return has(name) ? text(name) : otherwise;
    }

    /** Returns a string field, or null if it is missing or null. */
    public @Nullable String textOrNull(String name) throws IOException {
        return has(name) ? text(name) : null;
    }

    /** Returns a required integer field. */
    public long number(String name) throws IOException {
        return get(name, Long.class);
    }

    /** Returns an integer field, or {@code otherwise} if it is missing or null. */
    public long number(String name, long otherwise) throws IOException {
        return has(name) ? number(name) : otherwise;
    }

    /** Returns a required integer field, which must not be negative. */
    long count(String name) throws IOException {
        long number = number(name);
        if (number < 0) {
            throw new IOException("the field " + name + " is negative");
        }
        return number;
    }

    /** Returns a boolean field, or false if it is missing or null. */
    public boolean isTrue(String name) throws IOException {
        return has(name) && get(name, Boolean.class);
    }

    /** Returns a required field that is a nested object. */
    public ResponseFields object(String name) throws IOException {
        return new ResponseFields(get(name, Map.class));
    }

    /**
     * Returns the items of an array field, which must all have the given type. The list is empty if the field is
     * missing or null.
     */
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

    /** Converts each object in a required array field with the reader. */
    public <T> List<T> objects(String name, ApiCall.Reader<ResponseFields, T> reader)
            throws IOException, MalformedException {
        if (!has(name)) {
            throw wrong(name);
        }
        return objectsIfAny(name, reader);
    }

    /** Converts each object in an array field with the reader. The list is empty if the field is missing or null. */
    public <T> List<T> objectsIfAny(String name, ApiCall.Reader<ResponseFields, T> reader)
            throws IOException, MalformedException {
        List<T> objects = new ArrayList<>();
        for (Map<?, ?> item : items(name, Map.class)) {
            objects.add(reader.read(new ResponseFields(item)));
        }
        return Collections.unmodifiableList(objects);
    }

    /**
     * Returns a required string field as bytes, decoded as base64 or UTF-8 according to the object's field
     * {@code encoding}.
     */
    byte[] bytes(String name) throws IOException {
        String text = text(name);
        return switch (text("encoding", "text")) {
            case "base64" -> Base64.getDecoder().decode(text);
            case "text" -> text.getBytes(StandardCharsets.UTF_8);
            default -> throw wrong("encoding");
        };
    }

    /**
     * Returns a string field as bytes, decoded according to the object's field {@code encoding}, or null if it is
     * missing or null.
     */
    public byte @Nullable [] bytesOrNull(String name) throws IOException {
        return has(name) ? bytes(name) : null;
    }

    /** Returns the field {@code table} as a table name, or null if it is missing or null. */
    public @Nullable TableName tableOrNull() throws IOException {
        return has("table") ? TableName.of(text("table")) : null;
    }
}
