package io.blockdb.cli.export;

import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import io.blockdb.cli.output.CsvWriter;
import io.blockdb.cli.output.TableRows;
import io.blockdb.db.TableInfo;
import io.blockdb.imports.rows.DataFormat;
import io.blockdb.imports.rows.DefinitionsInput;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.OutputLineBuffer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/**
 * Writes tables and entries in a form that {@code import} reads. If the key or the value is not UTF-8, both are written
 * as base64, and the field {@code encoding} says so.
 *
 * <p>Threading: one thread at a time.
 */
public abstract sealed class ExportRowWriter
        permits ExportRowWriter.Lines, ExportRowWriter.Delimited, ExportRowWriter.Spreadsheet {
    private static final byte[] TEXT = "text".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] BASE64 = "base64".getBytes(StandardCharsets.US_ASCII);

    private final OutputStream out;

    /** The current row. */
    final OutputLineBuffer row = new OutputLineBuffer();

    private ExportRowWriter(OutputStream out) {
        this.out = out;
    }

    /** Rows of a format. The caller closes the output. */
    public static ExportRowWriter of(DataFormat format, OutputStream out) {
        return switch (format) {
            case JSONL -> new Lines(out, "");
            case CSV -> new Delimited(out, ',');
            case TSV -> new Delimited(out, '\t');
            case XLSX -> throw new IllegalArgumentException("an export cannot be a workbook");
        };
    }

    /** The records of an export with definitions. Only {@code import --definitions} reads them. */
    static ExportRowWriter forDefinitions(OutputStream out) {
        return new Lines(out, "\"type\":\"" + DefinitionsInput.RECORD + "\",");
    }

    /** Rows for spreadsheets. {@code import} does not recognize them as an export. */
    static ExportRowWriter forSpreadsheet(OutputStream out) {
        return new Spreadsheet(out);
    }

    /** Writes the header. */
    abstract void begin() throws IOException;

    /** Writes a table that was created. */
    abstract void table(TableInfo info) throws IOException;

    /** Writes an entry whose key and value are already encoded. */
    abstract void entry(byte[] table, byte[] key, byte[] value, byte[] encoding, long expiresAt) throws IOException;

    /**
     * Writes an entry.
     *
     * @param table UTF-8 of the table's name
     * @param expiresAt in microseconds since the Unix epoch, 0 = never
     */
    void entry(byte[] table, byte[] key, byte[] value, long expiresAt) throws IOException {
        if (Utf8.isValid(key, 0, key.length) && Utf8.isValid(value, 0, value.length)) {
            entry(table, key, value, TEXT, expiresAt);
        } else {
            Base64.Encoder encoder = Base64.getEncoder();
            entry(table, encoder.encode(key), encoder.encode(value), BASE64, expiresAt);
        }
    }

    /** The name of a table as {@link #entry(byte[], byte[], byte[], long)} takes it. */
    static byte[] utf8(TableName table) {
        return table.toString().getBytes(StandardCharsets.UTF_8);
    }

    final void end() throws IOException {
        row.append((byte) '\n');
        out.write(row.array(), 0, row.length());
        row.clear();
    }

    /** Adds a CSV field to the row, in quotes if necessary. */
    final void quoted(byte[] bytes) {
        boolean plain = true;
        for (byte b : bytes) {
            plain &= b != ',' && b != '"' && b != '\n' && b != '\r';
        }
        if (plain) {
            row.append(bytes);
            return;
        }
        row.append((byte) '"');
        for (byte b : bytes) {
            row.append(b);
            if (b == '"') {
                row.append(b);
            }
        }
        row.append((byte) '"');
    }

    /** One JSON object per line. */
    static final class Lines extends ExportRowWriter {
        /** The line of an entry up to the name of its table. */
        private final String beginning;

        /** @param type the first field of each entry with its comma; empty for none */
        private Lines(OutputStream out, String type) {
            super(out);
            this.beginning = "{" + type + "\"table\":\"";
        }

        @Override
        void begin() {
            // Lines of JSON need no header.
        }

        @Override
        void table(TableInfo info) throws IOException {
            row.append("{\"type\":\"table\"");
            string(",\"table\":\"", utf8(info.name()));
            row.append(",\"policy\":\"" + info.policy() + "\",\"erasable\":" + info.erasable() + "}");
            end();
        }

        @Override
        void entry(byte[] table, byte[] key, byte[] value, byte[] encoding, long expiresAt) throws IOException {
            string(beginning, table);
            string(",\"key\":\"", key);
            string(",\"value\":\"", value);
            string(",\"encoding\":\"", encoding);
            if (expiresAt != 0) {
                row.append(",\"expires_at\":" + expiresAt);
            }
            row.append((byte) '}');
            end();
        }

        private void string(String before, byte[] utf8) {
            row.append(before).appendJson(utf8, 0, utf8.length);
            row.append((byte) '"');
        }
    }

    /** CSV or TSV with a header. */
    static final class Delimited extends ExportRowWriter {
        private static final byte[] PUT = "put".getBytes(StandardCharsets.US_ASCII);
        private static final byte[] TABLE = "table".getBytes(StandardCharsets.US_ASCII);
        private static final byte[] EMPTY = {};

        private final byte delimiter;

        private Delimited(OutputStream out, char delimiter) {
            super(out);
            this.delimiter = (byte) delimiter;
        }

        @Override
        void begin() throws IOException {
            String names = "type,table,key,value,encoding,expires_at";
            row.append(names.replace(',', (char) delimiter));
            end();
        }

        @Override
        void table(TableInfo info) throws IOException {
            String words = info.policy() + (info.erasable() ? TableLine.ERASABLE : "");
            fields(TABLE, utf8(info.name()), EMPTY, words.getBytes(StandardCharsets.UTF_8), TEXT, 0);
        }

        @Override
        void entry(byte[] table, byte[] key, byte[] value, byte[] encoding, long expiresAt) throws IOException {
            fields(PUT, table, key, value, encoding, expiresAt);
        }

        private void fields(byte[] type, byte[] table, byte[] key, byte[] value, byte[] encoding, long expiresAt)
                throws IOException {
            row.append(type);
            field(table);
            field(key);
            field(value);
            field(encoding);
            row.append(delimiter);
            if (expiresAt != 0) {
                row.append(Long.toString(expiresAt));
            }
            end();
        }

        private void field(byte[] bytes) {
            row.append(delimiter);
            if (delimiter == ',') {
                quoted(bytes);
            } else {
                escaped(bytes);
            }
        }

        private void escaped(byte[] bytes) {
            for (byte b : bytes) {
                switch (b) {
                    case '\t' -> row.append((byte) '\\').append((byte) 't');
                    case '\n' -> row.append((byte) '\\').append((byte) 'n');
                    case '\r' -> row.append((byte) '\\').append((byte) 'r');
                    case '\\' -> row.append((byte) '\\').append(b);
                    default -> row.append(b);
                }
            }
        }
    }

    /** CSV for people. */
    static final class Spreadsheet extends ExportRowWriter {
        private final CsvWriter csv;

        private Spreadsheet(OutputStream out) {
            super(out);
            this.csv = new CsvWriter(out, true);
        }

        @Override
        void begin() throws IOException {
            csv.line(List.of("table", "key", "value", "encoding", "expires"));
        }

        @Override
        void table(TableInfo info) {
            // Only an import needs to know how a table was created.
        }

        @Override
        void entry(byte[] table, byte[] key, byte[] value, byte[] encoding, long expiresAt) throws IOException {
            csv.line(List.of(
                    text(table),
                    text(key),
                    text(value),
                    text(encoding),
                    expiresAt == 0 ? "" : TableRows.time(expiresAt)));
        }

        private static String text(byte[] utf8) {
            return new String(utf8, StandardCharsets.UTF_8);
        }
    }
}
