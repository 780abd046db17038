package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.find.FlatJson;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A field in which two JSON objects differ. Arrays are compared as a whole, and numbers as they are written.
 *
 * @param field its name, as a condition has it, such as {@code customer.name}
 * @param before its JSON in the first object; null if that lacks it
 * @param after its JSON in the second object; null if that lacks it
 */
public record FieldChange(
        String field, @Nullable String before, @Nullable String after) {
    /** The fields that differ, sorted by name. Null unless both values are JSON objects of at most 128 KiB that have no field twice. */
    public static @Nullable List<FieldChange> between(byte @Nullable [] before, byte @Nullable [] after) {
        Map<String, String> first = FlatJson.of(before);
        Map<String, String> second = FlatJson.of(after);
        if (first == null || second == null) {
            return null;
        }
        return Stream.concat(first.keySet().stream(), second.keySet().stream())
                .filter(name -> !Objects.equals(first.get(name), second.get(name)))
                .distinct()
                .sorted()
                .map(name -> new FieldChange(name, first.get(name), second.get(name)))
                .toList();
    }

    /**
     * The JSON of each field of a value of any length; null unless it is an object that has no field twice.
     *
     * @hidden
     */
    @Internal
    public static @Nullable Map<String, String> fieldsOf(byte[] value) {
        return FlatJson.ofAnyLength(value);
    }
}
