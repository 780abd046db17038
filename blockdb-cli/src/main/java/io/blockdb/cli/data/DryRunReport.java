package io.blockdb.cli.data;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import io.blockdb.cli.input.ColumnType;
import io.blockdb.cli.input.Layout;
import io.blockdb.cli.input.OperationLine;
import io.blockdb.cli.input.OtherLine;
import io.blockdb.cli.input.TableSearch;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Prints what an import would do: how the file is read, the first records, and every line that would not be written. It
 * prints after each batch, so its memory is bounded.
 *
 * <p>Threading: one thread at a time.
 */
final class DryRunReport implements Importer.Listener {
    private static final int RECORDS_SHOWN = 5;

    /**
     * What would happen to a line.
     *
     * @param operation null if it would not be written
     */
    private record Outcome(
            long line, String action, @Nullable OperationLine operation, String reason) {}

    private final Output out;
    private final @Nullable JsonGenerator json;
    private final List<Outcome> outcomes = new ArrayList<>();
    private int records;
    private boolean beyondAsciiShown;

    DryRunReport(Output out, boolean asJson) throws IOException {
        this.out = out;
        this.json = asJson
                ? JsonFactory.builder()
                        .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
                        .build()
                        .createGenerator(out)
                : null;
    }

    /** Prints how the file is read. */
    void begin(Layout layout) throws IOException {
        Map<String, ColumnType> columns = new LinkedHashMap<>();
        TableSearch.Table table = layout.table();
        if (table != null) {
            table.header().names().stream()
                    .limit(table.header().named())
                    .forEach(name -> columns.put(name, ColumnType.TEXT));
            layout.typed().forEach(column -> columns.put(column.name(), column.type()));
        }
        if (json == null) {
            beginText(layout, columns);
        } else {
            beginJson(json, layout, columns);
        }
        layout.titles().forEach(this::skipped);
        print();
    }

    private void beginText(Layout layout, Map<String, ColumnType> columns) throws IOException {
        out.line("Format:     " + layout.format());
        out.line("Encoding:   " + layout.encoding().name());
        TableSearch.Table table = layout.table();
        if (table != null) {
            StringJoiner names = new StringJoiner(", ");
            columns.forEach((name, type) -> names.add(type == ColumnType.TEXT ? name : name + " (" + type + ")"));
            out.line("Separator:  " + table.dialect().separatorName());
            out.line("Header:     " + (table.line() == 0 ? "none, --columns gives the names" : "line " + table.line()));
            out.line("Columns:    " + Text.printable(names.toString()));
        }
        out.line("");
    }

    private static void beginJson(JsonGenerator json, Layout layout, Map<String, ColumnType> columns)
            throws IOException {
        json.writeStartObject();
        json.writeBooleanField("dry_run", true);
        json.writeStringField("format", layout.format().toString());
        json.writeStringField("encoding", layout.encoding().name());
        TableSearch.Table table = layout.table();
        if (table != null) {
            json.writeStringField(
                    "separator", Character.toString(table.dialect().separator()));
            json.writeNumberField("header_line", table.line());
            json.writeObjectFieldStart("columns");
            for (Map.Entry<String, ColumnType> column : columns.entrySet()) {
                json.writeStringField(column.getKey(), column.getValue().toString());
            }
            json.writeEndObject();
        }
        json.writeArrayFieldStart("rows");
    }

    @Override
    public void failed(long line, String reason) {
        outcomes.add(new Outcome(line, "fail", null, reason));
    }

    @Override
    public void skipped(OtherLine line) {
        outcomes.add(new Outcome(line.line(), "skip", null, line.reason()));
    }

    /** Shows the first records, and the first one that reveals a wrong encoding. */
    @Override
    public void reached(ImportBatch batch) throws IOException {
        for (OperationLine operation : batch.operations()) {
            boolean firstBeyondAscii = !beyondAsciiShown && !(isAscii(operation.key()) && isAscii(operation.value()));
            if (records < RECORDS_SHOWN || firstBeyondAscii) {
                records++;
                beyondAsciiShown |= firstBeyondAscii;
                outcomes.add(new Outcome(operation.line(), operation.delete() ? "delete" : "put", operation, ""));
            }
        }
        print();
    }

    private static boolean isAscii(byte[] bytes) {
        for (byte b : bytes) {
            if (b < 0) {
                return false;
            }
        }
        return true;
    }

    private void print() throws IOException {
        outcomes.sort(Comparator.comparingLong(Outcome::line));
        for (Outcome outcome : outcomes) {
            if (json == null) {
                out.line("line %d: %s: %s".formatted(outcome.line, outcome.action, detail(outcome)));
            } else {
                print(json, outcome);
            }
        }
        outcomes.clear();
    }

    private static String detail(Outcome outcome) {
        OperationLine operation = outcome.operation;
        if (operation == null) {
            return Text.printable(outcome.reason);
        }
        return Text.shown(operation.key()) + " in table " + operation.table()
                + (operation.delete() ? "" : " = " + Text.shown(operation.value()));
    }

    private static void print(JsonGenerator json, Outcome outcome) throws IOException {
        json.writeStartObject();
        json.writeNumberField("line", outcome.line);
        json.writeStringField("action", outcome.action);
        OperationLine operation = outcome.operation;
        if (operation == null) {
            json.writeStringField("reason", outcome.reason);
        } else {
            String key = Text.decode(operation.key());
            String value = Text.decode(operation.value());
            json.writeStringField("table", operation.table().toString());
            if (key != null && value != null) {
                json.writeStringField("key", key);
                json.writeStringField("value", value);
                json.writeStringField("encoding", "text");
            } else {
                json.writeBinaryField("key", operation.key());
                json.writeBinaryField("value", operation.value());
                json.writeStringField("encoding", "base64");
            }
        }
        json.writeEndObject();
    }

    /**
     * Prints the summary.
     *
     * @param stoppedAt the line at which a strict import would stop; 0: it would not
     * @param gaps what could not be checked
     */
    void end(Importer importer, long stoppedAt, List<String> gaps) throws IOException {
        print();
        if (json == null) {
            out.line("");
            for (String gap : gaps) {
                out.line("Not checked: " + gap);
            }
            out.line("Dry run, nothing was written. The import would %s: %s"
                    .formatted(
                            stoppedAt == 0
                                    ? "read " + Counts.format(importer.lines(), "line")
                                    : "stop at line " + stoppedAt,
                            importer.summary()));
            return;
        }
        json.writeEndArray();
        json.writeNumberField("lines", importer.lines());
        json.writeNumberField("imported", importer.imported());
        json.writeNumberField("existing", importer.existing());
        json.writeNumberField("failed", importer.failed());
        json.writeNumberField("expired", importer.expired());
        json.writeNumberField("stopped_at_line", stoppedAt);
        json.writeFieldName("not_checked");
        json.writeArray(gaps.toArray(new String[0]), 0, gaps.size());
        json.writeEndObject();
        json.flush();
        out.line("");
    }
}
