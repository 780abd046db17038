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
    private final ChangeFormat shown;
    private final @Nullable FieldCsv csv;

    /** Null if the output is for people, has only totals, or has columns for fields. */
    private final @Nullable Rows rows;

    /** @param fields as in {@link ChangeOptions#fields} */
    DiffPrinter(CliSession session, OutputFormat format, DiffQuery query, @Nullable List<String> fields) {
        this.session = session;
        this.format = format;
        this.query = query;
        this.listed = new TotalsBuilder(query.sum());
        this.shown = new ChangeFormat(session, query.output() == DiffQuery.Content.VALUES, false);
        this.csv = fields == null ? null : new FieldCsv(shown, List.of(), fields);
        this.rows = csv != null || format == OutputFormat.TABLE || query.output() == DiffQuery.Content.TOTALS
                ? null
                : Rows.of(format, session, COLUMNS);
    }

    /** The sequence of the first value that the steps of a change need, and that it does not have. */
    OptionalLong firstLackingValue(RecordChange change) {
        return change.events().stream()
                .filter(event -> format == OutputFormat.TABLE
                        && shown.showsValues()
                        && (event.kind() == Kind.ADDED || event.kind() == Kind.CHANGED))
                .mapToLong(Event::sequence)
                .filter(sequence -> ChangeFormat.known(change, sequence).isEmpty())
                .min();
    }

    /**
     * @param names of authors, by their ids
     * @param others the further values of the record by their sequences, as far as they can be read
     */
    void add(RecordChange change, Map<String, String> names, LongFunction<@Nullable Value> others) throws IOException {
        listed.add(change);
        if (csv != null) {
            csv.add(List.of(), change, names);
        } else if (rows != null) {
            rows.add(
                    change.key(),
                    change.kind().toString(),
                    shown.bytes(change.before()),
                    shown.bytes(change.after()),
                    shown.bytes(change.previous()),
                    shown.state(change.before()),
                    shown.state(change.after()),
                    shown.fields(change, format),
                    events(change, names),
                    change.eventCount());
        } else if (query.output() != DiffQuery.Content.TOTALS) {
            shown.print(change.kind() + " " + Text.shown(change.key()), change, names, others);
        }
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
