package io.blockdb.cli.entries;

import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Prints entries of activity.
 *
 * <p>Threading: one thread; used once.
 */
final class LogPrinter {
    private static final List<Column> COLUMNS = List.of(
            Column.text("table", ""),
            Column.text("ledger_id", ""),
            Column.number("sequence_number", ""),
            Column.time("timestamp", ""),
            Column.text("author", ""),
            Column.text("author_name", ""),
            Column.text("kind", ""),
            Column.bytes("key", ""),
            Column.bytes("before", ""),
            Column.bytes("after", ""),
            Column.text("before_state", ""),
            Column.text("after_state", ""),
            new Column("fields", "", Column.Kind.OBJECT));

    private final ChangeFormat shown;
    private final @Nullable FieldCsv csv;
    private final @Nullable Rows json;

    /** @param fields those with columns in CSV; empty for all */
    LogPrinter(CliSession session, OutputFormat format, ActivityQuery query, List<String> fields) {
        this.shown = new ChangeFormat(session, !query.keysOnly(), ActivityQuery.VALUE_BYTES_MAX);
        this.csv = format == OutputFormat.CSV
                ? new FieldCsv(shown, List.of("table", "ledger_id", "sequence_number"), fields)
                : null;
        this.json = csv != null || format == OutputFormat.TABLE ? null : Rows.of(format, session, COLUMNS);
    }

    void add(ActivityPage.Row row, Map<String, String> names) throws IOException {
        RecordChange change = row.change();
        if (csv != null) {
            csv.add(List.of(row.table(), row.ledger(), row.sequence()), change, names);
        } else if (json != null) {
            json.add(
                    row.table().toString(),
                    row.ledger(),
                    row.sequence(),
                    row.event().timestamp(),
                    row.event().author(),
                    names.get(row.event().author()),
                    change.kind().toString(),
                    change.key(),
                    shown.bytes(change.before()),
                    shown.bytes(change.after()),
                    shown.state(change.before()),
                    shown.state(change.after()),
                    shown.fields(change, OutputFormat.JSON));
        } else {
            shown.print(row.table() + " " + Text.shown(change.key()), change, names, sequence -> null);
        }
    }

    /** Returns whether all entries so far have reached the output. */
    boolean flush() throws IOException {
        shown.session().out().flush();
        return csv == null || !csv.isBehind();
    }

    /** Completes the output. */
    void end() throws IOException {
        if (csv != null) {
            csv.end();
        } else if (json != null) {
            json.close();
        }
        shown.session().out().flush();
    }
}
