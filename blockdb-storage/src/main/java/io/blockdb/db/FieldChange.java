package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import io.blockdb.db.find.FlatJson;
import io.blockdb.db.find.ListDiff;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A field in which two JSON objects differ. Numbers are compared as text, so {@code 1.0} differs from {@code 1.00}. An
 * array counts as one field, and {@link #elements} compares its elements.
 *
 * @param field the field's path in query syntax, such as {@code customer.name}
 * @param before the field's JSON text in the first object; null if the field is missing there
 * @param after the field's JSON text in the second object; null if the field is missing there
 */
public record FieldChange(
        String field, @Nullable String before, @Nullable String after) {
    private static final int ELEMENTS_MAX = 1000;

    /**
     * The longest array name for which elements are compared. Each element's change repeats the name, so a longer one
     * could turn a small value into a huge result.
     */
    private static final int ARRAY_NAME_LENGTH_MAX = 128;

    /**
     * Returns the fields in which two JSON objects differ, sorted by name. Returns null unless both values are JSON
     * objects of at most 128 KiB without duplicate fields.
     */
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
     * Returns the element-wise differences if this field is an array on both sides, such as {@code lines[1]} removed
     * and {@code lines[3].price} changed. Positions start at 1. A removed element has its old position, and any other
     * element its new one.
     *
     * @return the differences; empty if the field is better shown whole, because one side is not an array or the arrays
     *     differ too much
     */
    public List<FieldChange> elements() {
        List<String> first = FlatJson.elements(before);
        List<String> second = FlatJson.elements(after);
        if (first == null || second == null || field.length() > ARRAY_NAME_LENGTH_MAX) {
            return List.of();
        }
        List<FieldChange> changes = ListDiff.between(first, second).stream()
                .flatMap(this::changesOf)
                .limit(ELEMENTS_MAX + 1)
                .toList();
        return changes.size() > ELEMENTS_MAX ? List.of() : changes;
    }

    /**
     * Converts one edit of the array to field changes. Old and new elements are paired only if the edit removes as many
     * as it adds, because otherwise the pairing is ambiguous.
     */
    private Stream<FieldChange> changesOf(ListDiff.Edit edit) {
        List<String> removed = edit.removed();
        List<String> added = edit.added();
        if (removed.size() == added.size()) {
            return IntStream.range(0, added.size())
                    .boxed()
                    .flatMap(i -> replaced(element(edit.newIndex() + i), removed.get(i), added.get(i)));
        }
        return Stream.concat(
                IntStream.range(0, removed.size())
                        .mapToObj(i -> new FieldChange(element(edit.oldIndex() + i), removed.get(i), null)),
                IntStream.range(0, added.size())
                        .mapToObj(i -> new FieldChange(element(edit.newIndex() + i), null, added.get(i))));
    }

    private String element(int index) {
        return field + "[" + (index + 1) + "]";
    }

    private static Stream<FieldChange> replaced(String element, String before, String after) {
        List<FieldChange> inner = between(before.getBytes(UTF_8), after.getBytes(UTF_8));
        return inner == null
                ? Stream.of(new FieldChange(element, before, after))
                : inner.stream().map(each -> new FieldChange(element + "." + each.field, each.before, each.after));
    }

    /**
     * Flattens a JSON object of any length to a map from each field's path to its JSON text. Returns null if the value
     * is not an object, or has a duplicate field.
     *
     * @hidden
     */
    @Internal
    public static @Nullable Map<String, String> fieldsOf(byte[] value) {
        return FlatJson.ofAnyLength(value);
    }
}
