package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The history of one table as a list of dated events, and the reports that docs/internals/verdict.md prescribes for its
 * evidence files. It shares no code with the engine or the checkers. Times are in seconds since the Unix epoch.
 */
final class AnswerModel {
    /** The only condition that the model evaluates. */
    static final String WHERE = "total > 1";

    private static final List<String> KINDS = List.of("added", "changed", "deleted", "expired", "erased");
    private static final List<String> NOUNS = List.of("addition", "update", "deletion", "expiry", "erasure");
    private static final List<String> PLURALS = List.of("additions", "updates", "deletions", "expiries", "erasures");
    private static final List<String> KEY_FILTERS = List.of("key", "prefix", "from_key", "to_key");

    private final List<Event> events = new ArrayList<>();

    /** A value that was put. {@code total} is null if it has no such field, and {@code expiry} is 0 for none. */
    record Value(long sequence, @Nullable Integer total, boolean comparable, long expiry) {}

    /** {@code old} is the value that was replaced, removed or erased, and {@code next} the one that was put. */
    private record Event(
            long time,
            String key,
            String kind,
            String user,
            String reference,
            @Nullable Value old,
            @Nullable Value next) {
        boolean isWrite() {
            return next != null || kind.equals("deleted");
        }

        Stream<Value> values() {
            return Stream.of(old, next).filter(Objects::nonNull);
        }
    }

    private record Row(
            String key,
            String kind,
            @Nullable Value before,
            @Nullable Value after,
            List<Event> events) {}

    /**
     * A query, and how its file is made.
     *
     * @param kind "diff", "log" or "find"
     * @param filters sorted by name, with keys in base64
     * @param proof whether the file has the evidence of completeness
     */
    record Question(String kind, long from, long to, Map<String, String> filters, int version, boolean proof) {}

    /** Records the expiries up to a time. Call it whenever the clock advances. */
    void advance(long time) {
        for (String key : keys()) {
            Value value = valueAt(key, time);
            if (value != null && value.expiry != 0 && value.expiry <= time) {
                events.add(new Event(value.expiry, key, "expired", "", "", value, null));
            }
        }
        events.sort(Comparator.comparingLong(Event::time));
    }

    /** Records a put, or a delete if {@code value} is null. */
    void write(long time, String key, String user, String reference, @Nullable Value value) {
        Value old = valueAt(key, time);
        String kind = value == null ? "deleted" : old == null ? "added" : "changed";
        events.add(new Event(time, key, kind, user, reference, old, value));
    }

    void erase(long time, String key, Value value) {
        events.add(new Event(time, key, "erased", "", "", value, null));
    }

    List<Value> erasable(String key) {
        return select(event -> event.key.equals(key)).stream()
                .flatMap(event -> Stream.ofNullable(event.next))
                .filter(value -> !isErased(value))
                .toList();
    }

    @Nullable
    Value valueAt(String key, long time) {
        List<Event> own = select(event -> event.key.equals(key) && event.time <= time && !event.kind.equals("erased"));
        return own.isEmpty() ? null : own.get(own.size() - 1).next;
    }

    private List<String> keys() {
        return events.stream().map(Event::key).distinct().sorted().toList();
    }

    private List<Event> select(Predicate<Event> test) {
        return events.stream().filter(test).toList();
    }

    private boolean isErased(Value value) {
        return erases(events, value);
    }

    private static boolean erases(List<Event> some, @Nullable Value value) {
        return some.stream().anyMatch(event -> event.kind.equals("erased") && Objects.equals(event.old, value));
    }

    private @Nullable Integer totalOf(@Nullable Value value) {
        return value == null || isErased(value) ? null : value.total;
    }

    private static String count(long number, String one, String many) {
        return number + " " + (number == 1 ? one : many);
    }

    /** Returns the report on the whole histories of the keys with a prefix. */
    String histories(String prefix) {
        List<Event> writes = select(event -> event.isWrite() && event.key.startsWith(prefix));
        String entries = count(writes.size(), "entry", "entries");
        String filter = "filtered by prefix '" + prefix + "'";
        return String.join(
                "\n",
                "✓ " + entries + " of "
                        + count(writes.stream().map(Event::key).distinct().count(), "record", "records") + " (" + filter
                        + ")",
                "proved " + entries,
                "proved " + filter + ": every write; erasures and expiries are signed",
                "signed without a break",
                "open give a checkpoint");
    }

    /** Returns the report on a query's file that is made at the time {@code now}. */
    String answer(Question question, long now) {
        return new Evaluation(question, now).report();
    }

    private final class Evaluation {
        private final Question question;
        private final Map<String, String> filters;
        private final List<String> kinds;
        private final boolean isLog;
        private final boolean isFind;
        private final List<Event> period;
        private final List<Row> rows;

        Evaluation(Question question, long now) {
            this.question = question;
            this.filters = question.filters;
            this.kinds = filters.containsKey("kind")
                    ? List.of(filters.getOrDefault("kind", "").split(",", -1))
                    : KINDS;
            this.isLog = question.kind.equals("log");
            this.isFind = question.kind.equals("find");
            this.period = select(event -> event.time > question.from && event.time <= question.to);
            this.rows = isLog ? logRows() : isFind ? found(now) : diffRows();
        }

        private String valueOf(String filter) {
            String text = filters.getOrDefault(filter, "");
            return KEY_FILTERS.contains(filter) ? new String(Base64.getDecoder().decode(text), UTF_8) : text;
        }

        private boolean passes(String filter, Predicate<String> test) {
            return !filters.containsKey(filter) || test.test(valueOf(filter));
        }

        private boolean selectsKey(String key) {
            return passes("key", key::equals)
                    && passes("prefix", key::startsWith)
                    && passes("key_contains", key::contains)
                    && passes("from_key", first -> key.compareTo(first) >= 0)
                    && passes("to_key", end -> key.compareTo(end) < 0);
        }

        private boolean meetsCondition(Stream<Value> values) {
            return !filters.containsKey("where")
                    || values.map(AnswerModel.this::totalOf).anyMatch(total -> total != null && total > 1);
        }

        private boolean isUncomparable(Event event) {
            return event.old != null
                    && !event.kind.equals("erased")
                    && event.values().anyMatch(value -> !value.comparable || isErased(value));
        }

        private boolean changesTotal(Event event) {
            return event.old != null
                    && !event.kind.equals("erased")
                    && !isUncomparable(event)
                    && !Objects.equals(totalOf(event.old), totalOf(event.next));
        }

        private boolean matches(Event event) {
            return kinds.contains(event.kind)
                    && passes("author", ("/" + event.user)::equals)
                    && passes("reference", event.reference::equals)
                    && passes("changed_field", field -> changesTotal(event) || isUncomparable(event));
        }

        private List<Row> logRows() {
            return period.stream()
                    .filter(event -> !event.kind.equals("expired") && selectsKey(event.key))
                    .filter(event -> matches(event) && meetsCondition(event.values()))
                    .map(event -> new Row(event.key, event.kind, event.old, event.next, List.of(event)))
                    .toList();
        }

        private List<Row> found(long now) {
            List<Row> found = new ArrayList<>();
            for (String key : keys()) {
                Value value = valueAt(key, question.to);
                if (value != null
                        && (value.expiry == 0 || value.expiry > now || filters.containsKey("since_expired"))
                        && !isErased(value)
                        && passes("order", field -> value.total != null)
                        && selectsKey(key)
                        && meetsCondition(Stream.of(value))) {
                    found.add(new Row(key, "added", null, value, List.of()));
                }
            }
            return found;
        }

        private List<Row> diffRows() {
            List<Row> changed = new ArrayList<>();
            for (String key : keys()) {
                List<Event> own =
                        period.stream().filter(event -> event.key.equals(key)).toList();
                Value before = valueAt(key, question.from);
                Value after = valueAt(key, question.to);
                Stream<Value> held = Stream.concat(
                        Stream.ofNullable(before), own.stream().flatMap(event -> Stream.ofNullable(event.next)));
                if (selectsKey(key) && own.stream().anyMatch(this::matches) && meetsCondition(held)) {
                    changed.add(new Row(key, netKind(own, before, after), before, after, own));
                }
            }
            return changed;
        }

        private String netKind(List<Event> own, @Nullable Value before, @Nullable Value after) {
            String last = own.stream()
                    .map(Event::kind)
                    .reduce("erased", (older, newer) -> newer.equals("erased") ? older : newer);
            if (last.equals("erased") || erases(own, after)) {
                return "erased";
            }
            return after == null ? last : before == null ? "added" : "changed";
        }

        private boolean isUncompared(Row row) {
            List<Event> ofKinds = row.events.stream()
                    .filter(event -> kinds.contains(event.kind))
                    .toList();
            boolean uncompared = filters.containsKey("changed_field")
                    && ofKinds.stream().anyMatch(this::isUncomparable)
                    && (filters.containsKey("author") || ofKinds.stream().noneMatch(this::changesTotal));
            if (!uncompared
                    && filters.containsKey("changed_field")
                    && row.events.stream().noneMatch(event -> matches(event) && changesTotal(event))) {
                throw new AssertionError("the specification counts a record whose field may be unchanged: " + row);
            }
            return uncompared;
        }

        private boolean isFilteredBeyondKind() {
            return filters.containsKey("author") || filters.containsKey("changed_field");
        }

        private boolean mayHaveOtherChanges(Row row) {
            boolean stated = row.events.size() > 1
                    && (isFilteredBeyondKind() || !row.events.stream().allMatch(event -> kinds.contains(event.kind)));
            if (!stated && !row.events.stream().allMatch(this::matches)) {
                throw new AssertionError("the specification is silent about a change that does not match: " + row);
            }
            return stated;
        }

        private String netEffect() {
            return filters.containsKey("author")
                    ? "net effect of all authors' changes"
                    : "net effect of matching and other changes";
        }

        private String named(List<String> nouns, String conjunction) {
            return kinds.stream().map(kind -> nouns.get(KINDS.indexOf(kind))).collect(Collectors.joining(conjunction));
        }

        private String filteredBy(Predicate<String> names) {
            String listed = filters.keySet().stream()
                    .filter(names)
                    .map(name -> name + " '" + valueOf(name) + "'")
                    .collect(Collectors.joining(", "));
            return listed.isEmpty() ? "" : "filtered by " + listed;
        }

        private String counts(List<Row> counted) {
            String numbers = KINDS.stream()
                    .map(kind -> counted.stream()
                                    .filter(row -> row.kind.equals(kind))
                                    .count() + " " + kind)
                    .filter(text -> !text.startsWith("0"))
                    .collect(Collectors.joining(", "));
            String records = count(counted.size(), "record", "records");
            if (isFilteredBeyondKind() && counted.stream().anyMatch(this::mayHaveOtherChanges)) {
                return records + " with matching changes, " + netEffect() + ": " + numbers;
            }
            return counted.stream().allMatch(row -> kinds.contains(row.kind))
                    ? numbers
                    : records + " with " + named(PLURALS, " or ") + ", net effect " + numbers;
        }

        private String uncomparedCount() {
            long number = rows.stream().filter(this::isUncompared).count();
            return number == 0 ? "" : isLog ? count(number, "entry", "entries") : count(number, "record", "records");
        }

        private String result() {
            if (isFind) {
                return count(rows.size(), "record", "records");
            }
            boolean byKind = filters.containsKey("kind");
            String nothing = (filters.size() > (byKind ? 1 : 0) ? "no matching " : "no ")
                    + (byKind ? named(NOUNS, " or ") : isLog ? "write or erasure" : "change");
            return joined(
                    "; ",
                    rows.isEmpty()
                            ? nothing
                            : counts(rows.stream()
                                    .filter(row -> !isUncompared(row))
                                    .toList()),
                    uncomparedCount().isEmpty() ? "" : uncomparedCount() + " could not be compared",
                    isLog && !byKind ? "expiries are not listed" : "");
        }

        private String joined(String separator, String... texts) {
            return Stream.of(texts).filter(text -> !text.isEmpty()).collect(Collectors.joining(separator));
        }

        private boolean isInFile(Event event) {
            return rows.stream().anyMatch(row -> row.key.equals(event.key));
        }

        /** Counts the period's writes, each record's last earlier one, and the still earlier ones whose erasure is in a row. */
        private long entries() {
            List<Event> shown =
                    rows.stream().flatMap(row -> row.events.stream()).toList();
            long entries = period.stream()
                    .filter(event -> event.isWrite() && isInFile(event))
                    .count();
            for (String key : rows.stream().map(Row::key).distinct().toList()) {
                List<Event> earlier =
                        select(event -> event.key.equals(key) && event.isWrite() && event.time <= question.from);
                for (int i = 0; i < earlier.size(); i++) {
                    entries += i == earlier.size() - 1 || erases(shown, earlier.get(i).next) ? 1 : 0;
                }
            }
            return entries;
        }

        private boolean isCorrection(Event write) {
            return events.stream().anyMatch(event -> event.key.equals(write.key) && event.time < write.time);
        }

        /** Returns the rating and the reasons of the claim Complete. */
        private List<String> complete() {
            String advice = isFind || !filters.isEmpty()
                    ? "; for a proof, ask for all changes of a period, without a filter"
                    : "; for a proof, ask an admin for a new file of a proved table";
            if (isFind || !question.proof) {
                return List.of("signed", "the server has chosen the records" + advice);
            }
            List<Event> writes = period.stream().filter(Event::isWrite).toList();
            boolean byKind = filters.size() == 1
                    && filters.containsKey("kind")
                    && !List.of("expired", "erased").containsAll(kinds);
            String every = byKind ? "every such write" : "every write";
            String erasures = isLog ? "; erasures are signed" : "; erasures and expiries are signed";
            if ((filters.isEmpty() || byKind) && writes.stream().allMatch(this::isInFile)) {
                return List.of("proved", every + erasures);
            }
            if (byKind
                    && !kinds.contains("added")
                    && writes.stream().filter(this::isCorrection).allMatch(this::isInFile)) {
                return List.of("proved", every + " to an existing record" + erasures);
            }
            long shown = rows.stream()
                    .flatMap(row -> row.events.stream())
                    .filter(Event::isWrite)
                    .count();
            return List.of(
                    "signed",
                    "the file has " + shown + " of the period's " + count(writes.size(), "write", "writes")
                            + ", as counted by 1 signer" + advice);
        }

        private String sum() {
            List<Value> before =
                    rows.stream().flatMap(row -> Stream.ofNullable(row.before)).toList();
            List<Value> after =
                    rows.stream().flatMap(row -> Stream.ofNullable(row.after)).toList();
            long unreadable = Stream.concat(before.stream(), after.stream())
                    .filter(value -> totalOf(value) == null)
                    .count();
            return joined(
                    "; ",
                    sumOf(before) + " before, " + sumOf(after) + " after, " + unreadable + " unreadable",
                    rows.stream().anyMatch(this::mayHaveOtherChanges) ? netEffect() : "",
                    uncomparedCount().isEmpty()
                            ? ""
                            : "including " + uncomparedCount() + " that could not be compared");
        }

        private int sumOf(List<Value> values) {
            return values.stream()
                    .mapToInt(value -> Objects.requireNonNullElse(totalOf(value), 0))
                    .sum();
        }

        String report() {
            List<String> complete = complete();
            boolean isOld = question.version < 4;
            String mark = isOld
                    ? "Valid, but its format does not tell of breaks: "
                    : complete.get(0).equals("proved") ? "✓ " : "Signed: ";
            String limits = joined(
                    ", ",
                    filters.containsKey("kind") ? "only " + named(PLURALS, " and ") : "",
                    filteredBy(name -> !name.equals("kind")));
            return String.join(
                    "\n",
                    mark + result() + (filters.isEmpty() ? "" : " (" + filteredBy(name -> true) + ")"),
                    "proved " + count(isFind ? rows.size() : entries(), "entry", "entries"),
                    complete.get(0) + " " + joined(": ", limits, complete.get(1)),
                    isOld ? "open this format does not tell of breaks" : "signed without a break",
                    "open give a checkpoint",
                    sum(),
                    "uncompared "
                            + rows.stream()
                                    .filter(this::isUncompared)
                                    .map(Row::key)
                                    .distinct()
                                    .sorted()
                                    .toList());
        }
    }
}
