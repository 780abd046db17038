package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a test has written to a table, and a plain way to answer queries from it: go through everything and compare.
 */
final class IndexedRecords {
    /** The fields of the JSON values. {@code t} is an array. */
    static final List<String> FIELDS = List.of("a", "b", "s", "t");

    private final Random random;
    private final Map<String, List<Entry>> keys = new TreeMap<>();

    /** An entry of the ledger. Without fields it is a delete. */
    private static final class Entry {
        final long sequence;
        final @Nullable Map<String, List<Object>> fields;
        final long expiresAt;
        boolean erased;

        Entry(long sequence, @Nullable Map<String, List<Object>> fields, long expiresAt) {
            this.sequence = sequence;
            this.fields = fields;
            this.expiresAt = expiresAt;
        }
    }

    /** A condition, as text and as a test of one value. */
    record Condition(String field, String text, Predicate<Object> test) {}

    IndexedRecords(Random random) {
        this.random = random;
    }

    String key() {
        return "k" + random.nextInt(40);
    }

    private Object value(String field) {
        return switch (field) {
            case "a" -> random.nextInt(8) == 0 ? "x" : (Object) random.nextInt(5);
            case "b" -> random.nextInt(400) / 4.0 - 20;
            case "s" ->
                "ab".substring(random.nextInt(3))
                        + (random.nextInt(9) == 0 ? "y".repeat(1200) : "")
                        + random.nextInt(9);
            default -> random.nextInt(6);
        };
    }

    /** Values for the fields of an entry. */
    Map<String, List<Object>> fields() {
        Map<String, List<Object>> fields = new TreeMap<>();
        for (String field : FIELDS) {
            if (random.nextInt(7) > 0) {
                List<Object> values = new ArrayList<>();
                for (int i = field.equals("t") ? random.nextInt(4) : 1; i > 0; i--) {
                    values.add(value(field));
                }
                fields.put(field, values);
            }
        }
        return fields;
    }

    static byte[] json(Map<String, List<Object>> fields) {
        return fields.entrySet().stream()
                .map(field -> "\"" + field.getKey() + "\":" + json(field.getKey(), field.getValue()))
                .collect(Collectors.joining(",", "{", "}"))
                .getBytes(UTF_8);
    }

    private static String json(String field, List<Object> values) {
        String all = values.stream().map(IndexedRecords::json).collect(Collectors.joining(","));
        return field.equals("t") ? "[" + all + "]" : all;
    }

    private static String json(Object value) {
        return value instanceof String ? "\"" + value + "\"" : value.toString();
    }

    void put(String key, long sequence, Map<String, List<Object>> fields, long expiresAt) {
        keys.computeIfAbsent(key, unused -> new ArrayList<>()).add(new Entry(sequence, fields, expiresAt));
    }

    void delete(String key, long sequence) {
        keys.computeIfAbsent(key, unused -> new ArrayList<>()).add(new Entry(sequence, null, 0));
    }

    /** Marks a random entry as erased. Returns its key and sequence, or null. */
    Map.@Nullable Entry<String, Long> erase() {
        List<Entry> entries = keys.getOrDefault(key(), List.of());
        Entry entry = entries.isEmpty() ? null : entries.get(random.nextInt(entries.size()));
        if (entry == null || entry.fields == null || entry.erased) {
            return null;
        }
        entry.erased = true;
        for (Map.Entry<String, List<Entry>> each : keys.entrySet()) {
            if (each.getValue().contains(entry)) {
                return Map.entry(each.getKey(), entry.sequence);
            }
        }
        throw new AssertionError("an entry without a key");
    }

    /** Some conditions, each on a field of its own. */
    List<Condition> conditions() {
        List<Condition> conditions = new ArrayList<>();
        for (String field : FIELDS) {
            if (random.nextInt(3) == 0) {
                Object value = value(field);
                conditions.add(
                        switch (random.nextInt(field.equals("s") ? 4 : 3)) {
                            case 0 -> new Condition(field, " = " + json(value), each -> compare(each, value) == 0);
                            case 1 ->
                                new Condition(
                                        field,
                                        " >= " + json(value),
                                        each -> sameType(each, value) && compare(each, value) >= 0);
                            case 2 ->
                                new Condition(
                                        field,
                                        " < " + json(value),
                                        each -> sameType(each, value) && compare(each, value) < 0);
                            default ->
                                new Condition(
                                        field,
                                        " starts with 'ab'",
                                        each -> each instanceof String text && text.startsWith("ab"));
                        });
            }
        }
        return conditions;
    }

    private static boolean sameType(Object a, Object b) {
        return a instanceof String == b instanceof String;
    }

    /** Numbers come before texts. */
    private static int compare(Object a, Object b) {
        if (a instanceof Number x && b instanceof Number y) {
            return Double.compare(x.doubleValue(), y.doubleValue());
        }
        return a instanceof String x && b instanceof String y ? x.compareTo(y) : a instanceof String ? 1 : -1;
    }

    /**
     * The keys that a query finds.
     *
     * @param entries only those with a lower sequence are visible
     * @param order fields with their direction
     */
    List<String> find(long entries, long time, List<Condition> conditions, Map<String, Boolean> order) {
        Map<String, List<Object>> found = new HashMap<>();
        keys.forEach((key, revisions) -> {
            Entry newest = null;
            for (Entry each : revisions) {
                newest = each.sequence < entries ? each : newest;
            }
            boolean there = newest != null
                    && newest.fields != null
                    && !newest.erased
                    && (newest.expiresAt == 0 || newest.expiresAt > time);
            List<Object> place = there ? place(newest.fields, conditions, order) : null;
            if (place != null) {
                found.put(key, place);
            }
        });
        List<Boolean> descending = List.copyOf(order.values());
        Comparator<String> byPlace = (x, y) -> {
            for (int i = 0; i < descending.size(); i++) {
                int difference = compare(found.get(x).get(i), found.get(y).get(i));
                if (difference != 0) {
                    return descending.get(i) ? -difference : difference;
                }
            }
            return x.compareTo(y);
        };
        return found.keySet().stream().sorted(byPlace).toList();
    }

    private static @Nullable List<Object> place(
            Map<String, List<Object>> fields, List<Condition> conditions, Map<String, Boolean> order) {
        Map<String, List<Object>> left = new HashMap<>(fields);
        for (Condition condition : conditions) {
            List<Object> fitting = left.getOrDefault(condition.field(), List.of()).stream()
                    .filter(condition.test())
                    .toList();
            if (fitting.isEmpty()) {
                return null;
            }
            left.put(condition.field(), fitting);
        }
        List<Object> place = new ArrayList<>();
        for (Map.Entry<String, Boolean> field : order.entrySet()) {
            List<Object> values = new ArrayList<>(left.getOrDefault(field.getKey(), List.of()));
            if (values.isEmpty()) {
                return null;
            }
            values.sort(IndexedRecords::compare);
            place.add(values.get(field.getValue() ? values.size() - 1 : 0));
        }
        return place;
    }
}
