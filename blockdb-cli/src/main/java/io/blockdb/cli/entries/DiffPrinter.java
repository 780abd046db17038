package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.TimeText;
import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.FieldChange;
import io.blockdb.db.Hits;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Event;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.RecordChange.Value;
import io.blockdb.db.TotalsBuilder;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints changes or their totals: for people with lines that begin with - and +, or as rows.
 *
 * <p>Threading: one thread; used once.
 */
final class DiffPrinter {
    private static final List<Column> COLUMNS = List.of(
            Column.bytes("key", ""),
            Column.text("kind", ""),
            Column.bytes("before", ""),
            Column.bytes("after", ""),
            Column.bytes("previous", ""),
            Column.text("before_state", ""),
            Column.text("after_state", ""),
            new Column("fields", "", Column.Kind.OBJECT),
            new Column("events", "", Column.Kind.OBJECT),
            Column.number("event_count", ""));

    private final CliSession session;
    private final OutputFormat format;
    private final DiffQuery query;
    private final TotalsBuilder listed;

    /** Null if the output is for people, or has only totals. */
    private final @Nullable Rows rows;

    DiffPrinter(CliSession session, OutputFormat format, DiffQuery query) {
        this.session = session;
        this.format = format;
        this.query = query;
        this.listed = new TotalsBuilder(query.sum());
        this.rows = format == OutputFormat.TABLE || query.output() == DiffQuery.Content.TOTALS
                ? null
                : Rows.of(format, session, COLUMNS);
    }

    /** The sequence of the first value that the steps of a change need, and that it does not have. */
    OptionalLong firstLackingValue(RecordChange change) {
        return change.events().stream()
                .filter(event ->
                        rows == null && showsValues() && (event.kind() == Kind.ADDED || event.kind() == Kind.CHANGED))
                .mapToLong(Event::sequence)
                .filter(sequence -> known(change, sequence).isEmpty())
                .min();
    }

    private static Optional<Value> known(RecordChange change, long sequence) {
        return change.values().stream()
                .filter(value -> value.sequence() == sequence)
                .findAny();
    }

    /**
     * @param names of authors, by their ids
     * @param others the further values of the record by their sequences, as far as they can be read
     */
    void add(RecordChange change, Map<String, String> names, LongFunction<@Nullable Value> others) throws IOException {
        listed.add(change);
        if (rows != null) {
            rows.add(
                    change.key(),
                    change.kind().toString(),
                    bytes(change.before()),
                    bytes(change.after()),
                    bytes(change.previous()),
                    state(change.before()),
                    state(change.after()),
                    fields(change),
                    events(change, names),
                    change.eventCount());
        } else if (query.output() != DiffQuery.Content.TOTALS) {
            print(change, names, others);
        }
    }

    private boolean showsValues() {
        return query.output() == DiffQuery.Content.VALUES;
    }

    private byte @Nullable [] bytes(@Nullable Value value) {
        return value != null && showsValues() ? value.bytes() : null;
    }

    private String state(@Nullable Value value) {
        if (value == null) {
            return "absent";
        }
        return value.erasureSequence() >= 0
                ? "erased"
                : value.bytes() == null && showsValues() ? "withheld" : "present";
    }

    private @Nullable Object fields(RecordChange change) {
        List<FieldChange> fields = showsValues() ? change.fields() : null;
        if (fields == null) {
            return null;
        }
        return format == OutputFormat.CSV
                ? fields.stream().map(FieldChange::field).collect(Collectors.joining(", "))
                : fields.stream()
                        .map(field -> object("field", field.field(), "before", field.before(), "after", field.after()))
                        .toList();
    }

    private Object events(RecordChange change, Map<String, String> names) {
        return format == OutputFormat.CSV
                ? change.events().stream().map(event -> sentence(event, names)).collect(Collectors.joining("; "))
                : change.events().stream()
                        .map(event -> object(
                                "kind",
                                event.kind().toString(),
                                "sequence_number",
                                event.sequence(),
                                "timestamp",
                                event.timestamp(),
                                "author",
                                event.author(),
                                "author_name",
                                names.get(event.author())))
                        .toList();
    }

    private static Map<String, @Nullable Object> object(@Nullable Object... namesAndValues) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put(String.valueOf(namesAndValues[i]), namesAndValues[i + 1]);
        }
        return object;
    }

    private static String sentence(Event event, Map<String, String> names) {
        String id = event.author();
        String author = Author.parse(id).describe(names.get(id));
        return event.kind() + " " + TimeText.of(event.timestamp()) + (id.isEmpty() ? "" : " by " + author) + ", entry "
                + event.sequence();
    }

    private void print(RecordChange change, Map<String, String> names, LongFunction<@Nullable Value> others)
            throws IOException {
        Output out = session.out();
        out.line(session.style().strong(change.kind() + " " + Text.shown(change.key())));
        Value current = change.before();
        long earlier = change.eventCount() - change.events().size();
        if (earlier > 0) {
            out.line("@@ " + CountFormat.format(earlier, "earlier event") + ", which 'history' shows");
            lines("", showsValues() ? text(current) : null, null);
            current = null;
        }
        for (Event event : change.events()) {
            out.line("@@ " + Text.printable(sentence(event, names)));
            if (showsValues()) {
                current = step(
                        event,
                        current,
                        () -> known(change, event.sequence()).orElseGet(() -> others.apply(event.sequence())));
            }
        }
        out.line("");
    }

    /** Prints what an event has done, and returns the value after it. An unknown value is null, so the next one is shown whole. */
    private @Nullable Value step(Event event, @Nullable Value before, Supplier<@Nullable Value> written)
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
                lines(field.field() + ": ", field.before(), field.after());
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

    /**
     * Completes the output. Returns the totals of all records.
     *
     * @param counted the gaps, and the totals of the records that were not listed
     */
    DiffTotals end(DiffTotals counted) throws IOException {
        DiffTotals totals = counted.plus(listed.build());
        boolean hasGaps = totals.compared() < 0 || !totals.gaps().isEmpty();
        if (hasGaps) {
            session.out().alsoUnproved("gaps");
        }
        if (totals.sums().stream().anyMatch(sum -> sum.unreadable() > 0)) {
            session.out().alsoUnproved("sums");
        }
        String counts = Stream.of(Kind.values())
                .filter(kind -> totals.count(kind) > 0)
                .map(kind -> CountFormat.format(totals.count(kind)) + " " + kind)
                .collect(Collectors.joining(", "));
        if (rows != null) {
            rows.close();
        } else if (format != OutputFormat.TABLE) {
            printRow(totals);
        } else {
            session.out()
                    .line((counts.isEmpty()
                                    ? "No changes in table "
                                            + Text.printable(query.table().toString())
                                    : counts)
                            + (hasGaps ? " among the values that --where could compare; there may be more" : ""));
            for (DiffTotals.Sum sum : totals.sums()) {
                session.out()
                        .line("sum(" + Text.printable(sum.field()) + "): "
                                + sum.before().toPlainString() + " before, "
                                + sum.after().toPlainString()
                                + " after, difference "
                                + sum.after().subtract(sum.before()).toPlainString()
                                + (sum.unreadable() == 0
                                        ? ""
                                        : "; without " + CountFormat.format(sum.unreadable(), "unreadable value")));
            }
        }
        session.out().flush();
        if (totals.currencies().size() > 1) {
            session.messages()
                    .warning("the sums may mix the currencies " + Text.printable(String.join(", ", totals.currencies()))
                            + ": choose one with --where");
        }
        if (totals.compared() < 0) {
            session.messages()
                    .warning("the server does not say which values --where could not compare: upgrade the server");
        }
        for (Hits.Gap gap : totals.gaps()) {
            GapWarnings.warn(
                    session.messages(),
                    gap,
                    gap.unknown() ? "value of a changed record" : null,
                    count -> CountFormat.format(count, "value"));
        }
        return totals;
    }

    private void printRow(DiffTotals totals) throws IOException {
        Map<String, @Nullable Object> cells = new LinkedHashMap<>();
        List.of(Kind.values()).forEach(kind -> cells.put(kind.toString(), totals.count(kind)));
        for (DiffTotals.Sum sum : totals.sums()) {
            cells.put("before(" + sum.field() + ")", new Hits.Json(sum.before().toPlainString()));
            cells.put("after(" + sum.field() + ")", new Hits.Json(sum.after().toPlainString()));
            cells.put("unreadable(" + sum.field() + ")", sum.unreadable());
        }
        if (!query.where().isBlank() && format != OutputFormat.CSV) {
            cells.put(
                    "gaps",
                    totals.compared() < 0
                            ? null
                            : totals.gaps().stream()
                                    .map(gap -> object(
                                            "field",
                                            gap.field(),
                                            "missing",
                                            gap.missing(),
                                            "unreadable",
                                            gap.unreadable()))
                                    .toList());
        }
        List<Column> columns = cells.keySet().stream()
                .map(name -> name.equals("gaps") ? new Column(name, "", Column.Kind.OBJECT) : Column.number(name, ""))
                .toList();
        try (Rows row = format == OutputFormat.CSV
                ? Rows.of(format, session, columns)
                : Rows.object(session.out(), columns, false)) {
            row.add(cells.values().toArray());
        }
    }
}
