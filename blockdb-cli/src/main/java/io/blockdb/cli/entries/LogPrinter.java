package io.blockdb.cli.entries;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.ActivityEntry;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Prints the entries of the command {@code log}, as text, JSON or CSV.
 *
 * <p>Threading: not thread-safe. An instance prints one result.
 */
final class LogPrinter {
    private static final List<Column> COLUMNS = List.of(
            Column.text("table", ""),
            Column.text("ledger_id", ""),
            Column.number("sequence_number", ""),
            Column.number("before_sequence", ""),
            Column.text("reason", ""),
            Column.time("timestamp", ""),
            Column.text("author", ""),
            Column.text("author_name", ""),
            Column.text("kind", ""),
            Column.bytes("key", ""),
            Column.bytes("before", ""),
            Column.bytes("after", ""),
            Column.text("before_state", ""),
            Column.text("after_state", ""),
            new Column("fields", "", Column.Kind.OBJECT),
            Column.text("description", ""));

    private final ChangeFormat formatter;

    /**
     * Whether CSV output has the column {@code description}. Only administrative entries have a description, so the
     * scope {@code records} omits it.
     */
    private final boolean describes;

    private final @Nullable FieldCsv csv;
    private final @Nullable Rows json;

    /**
     * Creates a printer for one result.
     *
     * @param fields the JSON fields that get their own CSV columns; empty for all fields
     */
    LogPrinter(CliSession session, OutputFormat format, ActivityQuery query, List<String> fields) {
        this.formatter = new ChangeFormat(session, !query.keysOnly(), true);
        this.describes = query.scope() != ActivityQuery.Scope.RECORDS;
        List<String> leading =
                new ArrayList<>(List.of("table", "ledger_id", "sequence_number", "before_sequence", "reason"));
        if (describes) {
            leading.add("description");
        }
        this.csv = format == OutputFormat.CSV ? new FieldCsv(formatter, leading, fields) : null;
        this.json = csv != null || format == OutputFormat.TABLE ? null : Rows.of(format, session, COLUMNS);
    }

    void add(ActivityPage.Row row, Map<String, String> names) throws IOException {
        ActivityEntry entry = row.toEntry(names);
        RecordChange change = row.change();
        Long before = change.before() == null ? null : change.before().sequence();
        String heading = row.table() + " " + Text.shown(change.key());
        if (csv != null) {
            List<@Nullable Object> cells = new ArrayList<>();
            Collections.addAll(cells, row.table(), row.ledger(), row.sequence(), before, entry.reason());
            if (describes) {
                cells.add(entry.description());
            }
            csv.add(cells, change, names);
        } else if (json != null) {
            json.add(
                    row.table().toString(),
                    row.ledger(),
                    row.sequence(),
                    before,
                    entry.reason(),
                    row.event().timestamp(),
                    row.event().author(),
                    names.get(row.event().author()),
                    change.kind().toString(),
                    change.key(),
                    formatter.bytes(change.before()),
                    formatter.bytes(change.after()),
                    formatter.state(change.before()),
                    formatter.stateAfter(change),
                    formatter.fields(change, OutputFormat.JSON),
                    entry.description());
        } else if (entry.description() != null) {
            Output out = formatter.session().out();
            out.line(formatter.session().style().strong(Text.printable(entry.description())));
            out.line("@@ " + Text.printable(ChangeFormat.sentence(row.event(), names)));
            out.line("");
        } else if (change.kind() == RecordChange.Kind.ERASED) {
            String reason =
                    entry.reason() == null ? "auditors see the reason" : "reason: " + Text.printable(entry.reason());
            RecordChange.Event erasure = new RecordChange.Event(
                    change.kind(),
                    row.sequence(),
                    row.event().timestamp(),
                    row.event().author());
            Output out = formatter.session().out();
            out.line(formatter.session().style().strong(heading));
            out.line("@@ " + Text.printable(ChangeFormat.sentence(erasure, names)));
            out.line(" (the value of entry " + before + "; " + reason + ")");
            out.line("");
        } else {
            formatter.print(heading, change, names, sequence -> null);
        }
    }

    /**
     * Flushes standard output, and returns whether all added entries have been written. CSV output may still be
     * buffering them.
     */
    boolean flush() throws IOException {
        formatter.session().out().flush();
        return csv == null || !csv.isBehind();
    }

    /** Writes any buffered entries, finishes the output, and flushes it. */
    void end() throws IOException {
        if (csv != null) {
            csv.end();
        } else if (json != null) {
            json.close();
        }
        formatter.session().out().flush();
    }
}
