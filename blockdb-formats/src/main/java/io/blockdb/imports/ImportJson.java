package io.blockdb.imports;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import io.blockdb.imports.ReportLineSelector.Outcome;
import io.blockdb.imports.rows.ColumnType;
import io.blockdb.imports.rows.DialectDetector;
import io.blockdb.imports.rows.ImportLayout;
import io.blockdb.imports.rows.OperationLine;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Writes the parts of an import's JSON report that the command line and the server have in common. */
public final class ImportJson {
    private ImportJson() {}

    /**
     * Writes the fields that describe how the file is parsed: format, encoding, sheet, separator, header line and
     * column types.
     */
    public static void layout(JsonGenerator json, ImportLayout layout) throws IOException {
        json.writeStringField("format", layout.format().toString());
        json.writeStringField("encoding", layout.encoding().name());
        String sheet = layout.sheet();
        if (sheet != null) {
            json.writeStringField("sheet", sheet);
        }
        if (layout.hidden() != null) {
            json.writeStringField("hidden", layout.hidden());
        }
        DialectDetector.Table table = layout.table();
        if (table != null) {
            if (sheet == null) {
                json.writeStringField(
                        "separator", Character.toString(table.dialect().separator()));
            }
            json.writeNumberField("header_line", table.line());
            json.writeObjectFieldStart("columns");
            for (Map.Entry<String, ColumnType> column : layout.columns().entrySet()) {
                json.writeStringField(column.getKey(), column.getValue().toString());
            }
            json.writeEndObject();
        }
    }

    /** Writes the outcome of one input line, as an element of the report's {@code rows} array. */
    public static void row(JsonGenerator json, Outcome outcome) throws IOException {
        json.writeStartObject();
        json.writeNumberField("line", outcome.line());
        json.writeStringField("action", outcome.action());
        OperationLine operation = outcome.operation();
        if (operation == null) {
            json.writeStringField("reason", outcome.reason());
        } else {
            String key = Utf8.decode(operation.key());
            String value = Utf8.decode(operation.value());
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
     * Writes the totals of an import: the number of lines for each outcome, the tables written to, and any repeated
     * keys.
     */
    public static void counts(JsonGenerator json, Importer importer) throws IOException {
        json.writeNumberField("lines", importer.lines());
        json.writeNumberField("imported", importer.imported());
        json.writeNumberField("existing", importer.existing());
        json.writeNumberField("failed", importer.failed());
        json.writeNumberField("expired", importer.expired());
        String[] tables = importer.tables().stream().map(TableName::toString).toArray(String[]::new);
        json.writeFieldName("tables");
        json.writeArray(tables, 0, tables.length);
        if (importer.repeatedKeys().count() > 0) {
            json.writeNumberField("repeated_keys", importer.repeatedKeys().count());
        }
    }

    /**
     * Writes the fields that only a dry run reports: how many stored records would be replaced, and which checks could
     * not be performed.
     */
    public static void forecast(JsonGenerator json, long replacing, List<String> gaps) throws IOException {
        if (replacing > 0) {
            json.writeNumberField("replacing", replacing);
        }
        json.writeFieldName("not_checked");
        json.writeArray(gaps.toArray(new String[0]), 0, gaps.size());
    }
}
