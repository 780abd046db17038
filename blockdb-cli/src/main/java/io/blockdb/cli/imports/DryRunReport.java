package io.blockdb.cli.imports;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import io.blockdb.cli.output.Output;
import io.blockdb.imports.DryRunTarget;
import io.blockdb.imports.ImportJson;
import io.blockdb.imports.Importer;
import io.blockdb.imports.ReportLineSelector;
import io.blockdb.imports.ReportLineSelector.Outcome;
import io.blockdb.imports.rows.ColumnType;
import io.blockdb.imports.rows.DialectDetector;
import io.blockdb.imports.rows.ImportLayout;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Prints the report of {@code import --dry-run}: how the file is parsed, the first records, and every line that would
 * not be written. It prints after each batch, so its memory use is bounded.
 *
 * <p>Not thread-safe.
 */
final class DryRunReport {
    private final Output out;
    private final @Nullable JsonGenerator json;
    private final ReportLineSelector lines = new ReportLineSelector(this::print);

    DryRunReport(Output out, boolean asJson) throws IOException {
        this.out = out;
        this.json = asJson
                ? JsonFactory.builder()
                        .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
                        .build()
                        .createGenerator(out)
                : null;
    }

    /** Prints the start of the report: how the file is parsed, and which title lines are skipped. */
    void begin(ImportLayout layout) throws IOException {
        if (json == null) {
            beginText(layout);
        } else {
            json.writeStartObject();
            json.writeBooleanField("dry_run", true);
            ImportJson.layout(json, layout);
            json.writeArrayFieldStart("rows");
        }
        layout.titles().forEach(lines::skipped);
        lines.flush();
    }

    private void beginText(ImportLayout layout) throws IOException {
        out.line("Format:     " + layout.format());
        String sheet = layout.sheet();
        out.line(sheet == null ? "Encoding:   " + layout.encoding().name() : "Sheet:      " + Text.printable(sheet));
        DialectDetector.Table table = layout.table();
        if (table != null) {
            StringJoiner names = new StringJoiner(", ");
            layout.columns()
                    .forEach((name, type) -> names.add(type == ColumnType.TEXT ? name : name + " (" + type + ")"));
            if (sheet == null) {
                out.line("Separator:  " + table.dialect().separatorName());
            }
            out.line("Header:     " + (table.line() == 0 ? "none, --columns gives the names" : "line " + table.line()));
            out.line("Columns:    " + Text.printable(names.toString()));
        }
        out.line("");
    }

    /** Returns the listener through which the dry run's importer adds lines to this report. */
    Importer.Listener listener() {
        return lines;
    }

    private void print(Outcome outcome) throws IOException {
        if (json == null) {
            out.line("line %d: %s: %s".formatted(outcome.line(), outcome.action(), detail(outcome)));
        } else {
            ImportJson.row(json, outcome);
        }
    }

    private static String detail(Outcome outcome) {
        OperationLine operation = outcome.operation();
        if (operation == null) {
            return Text.printable(outcome.reason());
        }
        return Text.shown(operation.key()) + " in table " + operation.table()
                + (operation.delete() ? "" : " = " + Text.shown(operation.value()));
    }

    /**
     * Prints the remaining lines and the summary.
     *
     * @param stoppedAt the line at which a strict import would stop, or 0 if it would not stop
     */
    void end(Importer importer, long stoppedAt, DryRunTarget target) throws IOException {
        lines.flush();
        if (json == null) {
            out.line("");
            if (target.replacing() > 0) {
                out.line("Replaces: " + CountFormat.format(target.replacing(), "stored record")
                        + "; the history keeps the old values");
            }
            for (String gap : target.gaps()) {
                out.line("Not checked: " + gap);
            }
            out.line("Dry run, nothing was written. The import would %s: %s"
                    .formatted(
                            stoppedAt == 0
                                    ? "read " + CountFormat.format(importer.lines(), "line")
                                    : "stop at line " + stoppedAt,
                            importer.summary()));
            return;
        }
        json.writeEndArray();
        ImportJson.counts(json, importer);
        json.writeNumberField("stopped_at_line", stoppedAt);
        ImportJson.forecast(json, target.replacing(), target.gaps());
        json.writeEndObject();
        json.flush();
        out.line("");
    }
}
