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
 * A field in which two JSON objects differ. Numbers are compared as they are written. An array is one field, which
 * {@link #elements} takes apart.
 *
 * @param field its name, as a condition has it, such as {@code customer.name}
 * @param before its JSON in the first object; null if that lacks it
 * @param after its JSON in the second object; null if that lacks it
 */
public record FieldChange(
        String field, @Nullable String before, @Nullable String after) {
    private static final int ELEMENTS_MAX = 1000;

    /** Each element repeats the name of its array. With a longer name, a small value could give a huge answer. */
    private static final int ARRAY_NAME_LENGTH_MAX = 128;

    /**
     * The fields that differ, sorted by name. Null unless both values are JSON objects of at most 128 KiB that have no
     * field twice.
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
     * How two arrays differ as lists, such as {@code lines[1]} removed and {@code lines[3].price} changed. Positions
     * count from 1. A removed element has its old position, and any other its new one.
     *
     * @return empty if the field is best shown whole: one side is no array, or the arrays differ too much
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

    /** Only if as many elements came as went is it clear which one became which. */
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
     * The JSON of each field of a value of any length; null unless it is an object that has no field twice.
     *
     * @hidden
     */
    @Internal
    public static @Nullable Map<String, String> fieldsOf(byte[] value) {
        return FlatJson.ofAnyLength(value);
    }
}
