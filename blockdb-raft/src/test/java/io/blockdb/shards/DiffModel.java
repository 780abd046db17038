package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.service.ReadPoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a table's changes must be. It keeps a log of all events as they happen, and a copy of the table at each mark. */
final class DiffModel {
    private final List<Happening> log = new ArrayList<>();
    private final Map<String, Stored> table = new TreeMap<>();
    private final Set<Stored> erased = new HashSet<>();

    record Stored(String key, int number, String text, long time, long expiresAt) {}

    /** @param value the one that came, went or was erased */
    private record Happening(Kind kind, Stored value, long time, String author) {}

    record Mark(ReadPoint point, int events, Map<String, Stored> table) {}

    record Expected(String key, Kind kind, Stored before, Stored after, String line) {}

    boolean has(String key) {
        return table.containsKey(key);
    }

    boolean isReadable(Stored value) {
        return value != null && !erased.contains(value);
    }

    void put(Stored value, String author) {
        log.add(new Happening(
                table.put(value.key, value) == null ? Kind.ADDED : Kind.CHANGED, value, value.time, author));
    }

    void delete(String key, long time, String author) {
        log.add(new Happening(Kind.DELETED, table.remove(key), time, author));
    }

    /** Erases the value that a key got at a time. */
    void erase(String key, long written, long time, String author) {
        Stored value = log.stream()
                .map(Happening::value)
                .filter(each -> each.key.equals(key) && each.time == written)
                .findAny()
                .orElseThrow();
        erased.add(value);
        log.add(new Happening(Kind.ERASED, value, time, author));
    }

    void pass(long time) {
        for (Stored value : List.copyOf(table.values())) {
            if (value.expiresAt != 0 && value.expiresAt <= time) {
                log.add(new Happening(Kind.EXPIRED, table.remove(value.key), value.expiresAt, ""));
            }
        }
    }

    Mark mark(ReadPoint point) {
        return new Mark(point, log.size(), new TreeMap<>(table));
    }

    /** @param least the number that the conditions of the query demand, if it has any */
    List<Expected> between(Mark from, Mark to, DiffQuery query, int least) {
        Map<String, List<Happening>> byKey = log.subList(from.events, to.events).stream()
                .collect(Collectors.groupingBy(event -> event.value.key, TreeMap::new, Collectors.toList()));
        List<Expected> all = new ArrayList<>();
        byKey.forEach((key, events) -> {
            Stored before = from.table.get(key);
            Stored after = to.table.get(key);
            List<Stored> written = events.stream()
                    .filter(event -> event.kind == Kind.ADDED || event.kind == Kind.CHANGED)
                    .map(Happening::value)
                    .toList();
            boolean wanted = events.stream()
                    .anyMatch(event -> (query.kinds().isEmpty() || query.kinds().contains(event.kind))
                            && (query.authors().isEmpty() || query.authors().contains(event.author)));
            boolean matches = query.where().isEmpty()
                    || Stream.concat(Stream.of(before), written.stream())
                            .anyMatch(value -> isReadable(value) && value.number >= least);
            if (wanted && matches && query.range().contains(key.getBytes(UTF_8))) {
                Stored previous =
                        written.stream().filter(value -> !value.equals(after)).reduce(null, (one, later) -> later);
                Kind kind = kind(events, before, after);
                all.add(new Expected(
                        key,
                        kind,
                        before,
                        after,
                        key + " " + kind
                                + Stream.of(before, previous, after)
                                        .map(this::text)
                                        .toList()
                                + events.stream()
                                        .map(event -> event.kind + " " + event.time + event.author)
                                        .toList()));
            }
        });
        return all;
    }

    /** The events of a period that are entries, sorted as texts. */
    List<String> activity(Mark from, Mark to) {
        return log.subList(from.events, to.events).stream()
                .filter(event -> event.kind != Kind.EXPIRED)
                .map(event -> event.time + event.author + event.kind + event.value.key)
                .sorted()
                .toList();
    }

    /** The values that conditions are compared with. */
    List<Stored> compared(Mark from, Mark to, DiffQuery query) {
        List<Stored> values = new ArrayList<>();
        for (Expected row : between(from, to, query.where(""), 0)) {
            Stream.ofNullable(row.before).forEach(values::add);
            log.subList(from.events, to.events).stream()
                    .filter(event ->
                            event.value.key.equals(row.key) && (event.kind == Kind.ADDED || event.kind == Kind.CHANGED))
                    .forEach(event -> values.add(event.value));
        }
        return values;
    }

    private static Kind kind(List<Happening> events, Stored before, Stored after) {
        Kind kind = Kind.ERASED;
        for (Happening event : events) {
            kind = switch (event.kind) {
                case ADDED, CHANGED -> before == null ? Kind.ADDED : Kind.CHANGED;
                case DELETED, EXPIRED -> event.kind;
                case ERASED -> event.value.equals(after) ? Kind.ERASED : kind;
            };
        }
        return kind;
    }

    private String text(Stored value) {
        return value == null
                ? "-"
                : value.time + (isReadable(value) ? value.text.strip() + value.text.length() : "erased");
    }

    private static String text(RecordChange.Value value) {
        return value == null
                ? "-"
                : value.timestamp()
                        + (value.erasureSequence() < 0
                                ? new String(value.bytes(), UTF_8).strip() + value.bytes().length
                                : "erased");
    }

    /** As {@link Expected#line}. */
    static String line(RecordChange change) {
        return new String(change.key(), UTF_8) + " " + change.kind()
                + Stream.of(change.before(), change.previous(), change.after())
                        .map(value -> text(value))
                        .toList()
                + change.events().stream()
                        .map(event -> event.kind() + " " + event.timestamp() + event.author())
                        .toList();
    }
}
