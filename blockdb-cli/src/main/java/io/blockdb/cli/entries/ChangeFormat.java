package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.TimeText;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.FieldChange;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Event;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.RecordChange.Value;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats a change to one record for {@code diff} and {@code log}: as lines in the style of a unified diff, or as the
 * cells of a row.
 *
 * @param ofEntries whether each change is a single entry, as in {@code log}, rather than the difference between two
 *     snapshots
 */
record ChangeFormat(CliSession session, boolean showsValues, boolean ofEntries) {
    static Optional<Value> known(RecordChange change, long sequence) {
        return change.values().stream()
                .filter(value -> value.sequence() == sequence)
                .findAny();
    }

    byte @Nullable [] bytes(@Nullable Value value) {
        return value != null && showsValues ? value.bytes() : null;
    }

    /**
     * Returns the word that describes a record's value after a change, such as "present", "absent" or "erased". Returns
     * null if the change is an erasure shown by the {@code log} command. Such an erasure may have destroyed only an old
     * value, so it says nothing about the record's current value.
     */
    @Nullable
    String stateAfter(RecordChange change) {
        return ofEntries && change.kind() == Kind.ERASED ? null : state(change.after());
    }

    String state(@Nullable Value value) {
        if (value == null) {
            return "absent";
        }
        if (value.erasureSequence() >= 0) {
            return "erased";
        }
        return value.bytes() != null || !showsValues
                ? "present"
                : ofEntries && value.length() > ActivityQuery.VALUE_BYTES_MAX ? "too long" : "withheld";
    }

    @Nullable
    Object fields(RecordChange change, OutputFormat format) {
        List<FieldChange> fields = showsValues ? change.fields() : null;
        if (fields == null) {
            return null;
        }
        return format == OutputFormat.CSV
                ? fields.stream().map(FieldChange::field).collect(Collectors.joining(", "))
                : fields.stream().map(ChangeFormat::withElements).toList();
    }

    private static Map<String, @Nullable Object> withElements(FieldChange field) {
        Map<String, @Nullable Object> object = sides(field);
        List<FieldChange> elements = field.elements();
        if (!elements.isEmpty()) {
            object.put("elements", elements.stream().map(ChangeFormat::sides).toList());
        }
        return object;
    }

    private static Map<String, @Nullable Object> sides(FieldChange field) {
        return object("field", field.field(), "before", field.before(), "after", field.after());
    }

    static Map<String, @Nullable Object> object(@Nullable Object... namesAndValues) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put(String.valueOf(namesAndValues[i]), namesAndValues[i + 1]);
        }
        return object;
    }

    static String sentence(Event event, Map<String, String> names) {
        String id = event.author();
        String author = Author.parse(id).describe(names.get(id));
        return event.kind() + " " + TimeText.of(event.timestamp()) + (id.isEmpty() ? "" : " by " + author) + ", entry "
                + event.sequence();
    }

    /**
     * Prints a change: a heading, and then each of its events with the old value on lines that begin with - and the new
     * value on lines that begin with +.
     *
     * @param others looks up, by sequence, a value that the change does not include; it returns null if the value is
     *     unavailable
     */
    void print(String heading, RecordChange change, Map<String, String> names, LongFunction<@Nullable Value> others)
            throws IOException {
        Output out = session.out();
        out.line(session.style().strong(heading));
        Value current = change.before();
        long earlier = change.eventCount() - change.events().size();
        if (earlier > 0) {
            out.line("@@ " + CountFormat.format(earlier, "earlier event") + ", which 'history' shows");
            lines("", showsValues ? text(current) : null, null);
            current = null;
        }
        for (Event event : change.events()) {
            out.line("@@ " + Text.printable(sentence(event, names)));
            if (showsValues) {
                current = printEvent(
                        event,
                        current,
                        () -> known(change, event.sequence()).orElseGet(() -> others.apply(event.sequence())));
            }
        }
        out.line("");
    }

    /**
     * Prints the effect of one event, and returns the record's value after it. The result is null if that value is
     * absent or unknown, so that the next value is printed in full.
     */
    private @Nullable Value printEvent(Event event, @Nullable Value before, Supplier<@Nullable Value> written)
            throws IOException {
        if (event.kind() == Kind.ERASED) {
            session.out().line(" (erased)");
            return before;
        }
        boolean writes = event.kind() == Kind.ADDED || event.kind() == Kind.CHANGED;
        Value after = writes ? written.get() : null;
        compare(before, after);
        if (writes && after == null) {
            lines("", null, "(not shown: see 'history')");
        }
        return after;
    }

    private void compare(@Nullable Value before, @Nullable Value after) throws IOException {
        List<FieldChange> fields = FieldChange.between(bytes(before), bytes(after));
        if (before != null && after != null && before.bytes() != null && Arrays.equals(before.bytes(), after.bytes())) {
            session.out().line(" " + text(after));
        } else if (fields == null || fields.isEmpty()) {
            lines("", text(before), text(after));
        } else {
            for (FieldChange field : fields) {
                List<FieldChange> elements = field.elements();
                for (FieldChange part : elements.isEmpty() ? List.of(field) : elements) {
                    lines(part.field() + ": ", part.before(), part.after());
                }
            }
        }
        if (before != null && after != null && before.expiresAt() != after.expiresAt()) {
            lines("", expiry(before), expiry(after));
        }
    }

    private static String expiry(Value value) {
        return value.expiresAt() == 0 ? "(never expires)" : "(expires " + TimeText.of(value.expiresAt()) + ")";
    }

    private @Nullable String text(@Nullable Value value) {
        return value == null ? null : value.bytes() == null ? "(" + state(value) + ")" : Text.shown(value.bytes());
    }

    private void lines(String label, @Nullable String before, @Nullable String after) throws IOException {
        if (before != null) {
            session.out().line(session.style().bad("-" + Text.printable(label + before)));
        }
        if (after != null) {
            session.out().line(session.style().good("+" + Text.printable(label + after)));
        }
    }
}
