package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Find;
import io.blockdb.client.Key;
import io.blockdb.client.Revision;
import io.blockdb.client.Row;
import io.blockdb.client.Scan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** What a database must contain. It learns from what the company does. It takes only two things from an
 * answer: the fate of a write with an unknown outcome, and which of the newest entries a disaster has cost. */
final class Model {
    /** Only each 5,000th visit of a campaign and each 100th payment have their histories read. A scan compares them all. */
    private static final Pattern WITHOUT_HISTORY =
            Pattern.compile(Application.CAMPAIGN + "(?!\\d*[05]000$).*|till-[^/]*/(?!(\\d*0)?0/).*");

    /**
     * One write of a key.
     *
     * @param value the fields of its JSON; empty for a delete
     * @param author as the ledger has it, but with the name of the principal in place of its id
     */
    private record Entry(Map<String, Object> value, String author, Instant time, boolean erased) {
        Object shown() {
            return erased ? "erased" : value.isEmpty() ? "deleted" : value;
        }

        Entry erase() {
            return new Entry(value, author, time, !value.isEmpty());
        }
    }

    /** The histories by table and key, the oldest entry first. */
    private final Map<String, Map<String, List<Entry>>> tables = new TreeMap<>();

    void put(Key key, Map<String, Object> value, String author) {
        put(key, value, author, Instant.now());
    }

    void put(Key key, Map<String, Object> value, String author, Instant time) {
        history(key).add(new Entry(Map.copyOf(value), author, time, false));
    }

    /** Whether the newest value of a key is this one. */
    boolean has(Key key, Map<String, Object> value) {
        return newest(history(key)).value.equals(value);
    }

    /** Some keys of a table that are not deleted, and whose newest value is erased, or is not. */
    List<Key> keys(String table, boolean erased, Predicate<String> wanted) {
        return table(table).entrySet().stream()
                .filter(record -> wanted.test(record.getKey())
                        && !newest(record.getValue()).value.isEmpty()
                        && newest(record.getValue()).erased == erased)
                .map(record -> Key.of(table, record.getKey()))
                .toList();
    }

    /** Of some keys that have a value, the one that was first written. */
    Key oldestReadable(String table, Predicate<String> wanted) {
        return keys(table, false, wanted).stream()
                .min(Comparator.comparing(key -> history(key).get(0).time))
                .orElseThrow();
    }

    /** Takes out the entries after a time that the database no longer has, and reports each with its key and time. */
    void dropWhatIsLost(BlockDbClient client, Instant safe, BiConsumer<Key, Instant> lost) {
        tables.forEach((table, records) -> {
            records.forEach((key, history) -> {
                if (newest(history).time.isAfter(safe)) {
                    List<Revision> found = new ArrayList<>();
                    client.history(Key.of(table, key)).forEach(found::add);
                    while (history.size() > found.size()) {
                        lost.accept(Key.of(table, key), history.remove(history.size() - 1).time);
                    }
                }
            });
            records.values().removeIf(List::isEmpty);
        });
    }

    void delete(Key key, String author) {
        put(key, Map.of(), author);
    }

    void erase(Key key) {
        history(key).replaceAll(Entry::erase);
    }

    /** Erases the values of a table that are older than a period, unless their key is held. */
    void eraseOlder(String table, Duration period, Predicate<String> held) {
        Instant limit = Instant.now().minus(period);
        table(table)
                .forEach((key, history) -> history.replaceAll(
                        entry -> entry.time.isBefore(limit) && !held.test(key) ? entry.erase() : entry));
    }

    /** The model of a database that has imported the newest values of this one just now. */
    Model importedBy(String author) {
        Model next = new Model();
        tables.forEach((table, records) -> records.forEach((key, history) -> {
            Entry newest = newest(history);
            if (!newest.erased && !newest.value.isEmpty()) {
                next.put(Key.of(table, key), newest.value, author);
            }
        }));
        return next;
    }

    /** The {@link Secrets} of the values that are erased, or of those that are not. */
    Set<String> secrets(boolean erased) {
        return tables.values().stream()
                .flatMap(records -> records.values().stream())
                .flatMap(List::stream)
                .filter(entry -> entry.erased == erased && entry.value.containsKey(Secrets.FIELD))
                .map(entry -> Secrets.of(entry.value))
                .collect(toSet());
    }

    /** Waits until the server has erased what the model has erased in a write-once table. */
    void awaitErasures(BlockDbClient client, String table) {
        table(table).forEach((key, history) -> {
            if (newest(history).erased && !WITHOUT_HISTORY.matcher(key).matches()) {
                await(
                        "retention erases " + key,
                        () -> client.history(Key.of(table, key))
                                        .iterator()
                                        .next()
                                        .value()
                                == null);
            }
        });
    }

    /** Compares all records of all tables. */
    void assertRecords(BlockDbClient client) {
        tables.forEach((table, records) -> {
            Iterator<Row> rows = client.scan(Scan.of(table).pageSize(1000)).iterator();
            records.forEach((key, history) -> {
                if (!newest(history).value.isEmpty()) {
                    assertTrue(rows.hasNext(), () -> table + " lacks " + key);
                    Row row = rows.next();
                    assertEquals(key, row.key().text(), table);
                    assertEquals(newest(history).shown(), row.value() == null ? "erased" : row.json(), row::toString);
                }
            });
            assertFalse(rows.hasNext(), () -> "nobody has written " + rows.next());
        });
    }

    /** Compares the values, authors and times of the histories. */
    void assertHistories(BlockDbClient client) {
        tables.forEach((table, records) -> records.forEach((key, history) -> {
            if (WITHOUT_HISTORY.matcher(key).matches()) {
                return;
            }
            List<Revision> found = new ArrayList<>();
            client.history(Key.of(table, key)).forEach(found::add);
            Supplier<String> both = () -> table + " " + key + ": expected " + history + ", found " + found;
            assertEquals(history.size(), found.size(), both);
            for (int i = 0; i < found.size(); i++) {
                Entry expected = history.get(i);
                Revision entry = found.get(i);
                assertEquals(
                        expected.shown(),
                        entry.deletion() ? "deleted" : entry.value() == null ? "erased" : entry.json(),
                        both);
                assertEquals(
                        expected.author,
                        entry.authorName() + entry.author().replaceFirst("^\\p{XDigit}{16}", ""),
                        both);
                assertEquals(0, Duration.between(expected.time, entry.time()).toHours(), both);
            }
        }));
    }

    /** Compares what the index of a table's secrets finds. */
    void assertIndex(BlockDbClient client, String table) {
        long readable = table(table).values().stream()
                .filter(history -> newest(history).shown() instanceof Map)
                .count();
        assertEquals(readable, client.count(Find.in(table).where(Secrets.FIELD + " >= \"a\"")), table);
    }

    private Map<String, List<Entry>> table(String name) {
        return tables.computeIfAbsent(name, absent -> new TreeMap<>());
    }

    private List<Entry> history(Key key) {
        return table(key.table()).computeIfAbsent(key.text(), absent -> new ArrayList<>());
    }

    private static Entry newest(List<Entry> history) {
        return history.get(history.size() - 1);
    }
}
