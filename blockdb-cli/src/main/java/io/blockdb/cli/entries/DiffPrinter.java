package io.blockdb.cli.entries;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.Hits;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Event;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.RecordChange.Value;
import io.blockdb.db.TotalsBuilder;
import io.blockdb.service.SearchNotes;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints the result of {@code diff}: the changes or their totals, either in the style of a unified diff or as JSON or
 * CSV rows.
 *
 * <p>Threading: not thread-safe. An instance prints one result.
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
    private final TotalsBuilder listedTotals;
    private final ChangeFormat formatter;
    private final @Nullable FieldCsv csv;

    /**
     * The writer of JSON or CSV rows. Null if the output is human-readable, has only totals, or has columns for
     * individual fields.
     */
    private final @Nullable Rows rows;

    /** Whether a listed record has several events, of which one may not match the filters. */
    private boolean listsOtherChanges;

    /**
     * Creates a printer for one diff.
     *
     * @param fields the fields that get their own CSV columns: an empty list for all fields, or null for no such
     *     columns
     */
    DiffPrinter(CliSession session, OutputFormat format, DiffQuery query, @Nullable List<String> fields) {
        this.session = session;
        this.format = format;
        this.query = query;
        this.listedTotals = new TotalsBuilder(query.sum());
        this.formatter = new ChangeFormat(session, query.output() == DiffQuery.Content.VALUES, false);
        this.csv = fields == null ? null : new FieldCsv(formatter, List.of(), fields);
        this.rows = csv != null || format == OutputFormat.TABLE || query.output() == DiffQuery.Content.TOTALS
                ? null
                : Rows.of(format, session, COLUMNS);
    }

    /**
     * Returns the sequence of the first value that is needed to print a change's events, but is not included in the
     * change. The result is empty if no value is lacking.
     */
    OptionalLong firstLackingValue(RecordChange change) {
        return change.events().stream()
                .filter(event -> format == OutputFormat.TABLE
                        && formatter.showsValues()
                        && (event.kind() == Kind.ADDED || event.kind() == Kind.CHANGED))
                .mapToLong(Event::sequence)
                .filter(sequence -> ChangeFormat.known(change, sequence).isEmpty())
                .min();
    }

    /**
     * Prints the change to one record, unless only totals are requested, and adds it to the totals.
     *
     * @param names the authors' names, by id
     * @param otherValues looks up the record's intermediate values by sequence; it returns null for a value that cannot
     *     be read
     */
    void add(RecordChange change, Map<String, String> names, LongFunction<@Nullable Value> otherValues)
            throws IOException {
        listedTotals.add(change);
        listsOtherChanges |= change.eventCount() > 1 && !matchesAllEvents(change);
        if (csv != null) {
            csv.add(List.of(), change, names);
        } else if (rows != null) {
            rows.add(
                    change.key(),
                    change.kind().toString(),
                    formatter.bytes(change.before()),
                    formatter.bytes(change.after()),
                    formatter.bytes(change.previous()),
                    formatter.state(change.before()),
                    formatter.state(change.after()),
                    formatter.fields(change, format),
                    events(change, names),
                    change.eventCount());
        } else if (query.output() != DiffQuery.Content.TOTALS) {
            formatter.print(change.kind() + " " + Text.shown(change.key()), change, names, otherValues);
        }
    }

    /** Returns whether all events of a record are known to match. Only the filter on kinds is evaluated here. */
    private boolean matchesAllEvents(RecordChange change) {
        long ofKinds = change.events().stream()
                .filter(event -> query.wants(event.kind()))
                .count();
        return query.authors().isEmpty() && query.changedField().isEmpty() && ofKinds == change.eventCount();
    }

    private Object events(RecordChange change, Map<String, String> names) {
        return format == OutputFormat.CSV
                ? change.events().stream()
                        .map(event -> ChangeFormat.sentence(event, names))
                        .collect(Collectors.joining("; "))
                : change.events().stream()
                        .map(event -> ChangeFormat.object(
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

    /**
     * Finishes the output, prints any warnings, and returns the totals of all changed records.
     *
     * @param counted the totals of the records that were not passed to {@link #add}. They also list the fields that
     *     were missing or unreadable
     */
    DiffTotals end(DiffTotals counted) throws IOException {
        DiffTotals totals = counted.plus(listedTotals.build());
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
        // The server's totals do not say how many events their records have.
        boolean mayHaveOtherChanges =
                query.output() == DiffQuery.Content.TOTALS ? !counts.isEmpty() : listsOtherChanges;
        String scope = mayHaveOtherChanges ? SearchNotes.scopeOfTotals(query) : "";
        if (csv != null) {
            csv.end();
        } else if (rows != null) {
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
                                        : "; without " + CountFormat.format(sum.unreadable(), "unreadable value"))
                                + (scope.isEmpty() ? "" : "; " + scope));
            }
        }
        session.out().flush();
        if (!scope.isEmpty()) {
            session.messages()
                    .note("each record counts with the " + scope + ". To list only the matching changes, use 'log'");
        }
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
                                    .map(gap -> ChangeFormat.object(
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
