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
 * Writes the rows of an export, with one subclass for each format. If a record's key or value is not valid UTF-8, both
 * are written in base64, and the field {@code encoding} says so.
 *
 * <p>Threading: not thread-safe.
 */
public abstract sealed class ExportRowWriter
        permits ExportRowWriter.Lines, ExportRowWriter.Delimited, ExportRowWriter.Spreadsheet {
    private static final byte[] TEXT = "text".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] BASE64 = "base64".getBytes(StandardCharsets.US_ASCII);

    private final OutputStream out;

    /** The buffer for the row that is being built. */
    final OutputLineBuffer row = new OutputLineBuffer();

    private ExportRowWriter(OutputStream out) {
        this.out = out;
    }

    /** Returns a writer for a format that {@code import} reads. The caller closes the stream. */
    public static ExportRowWriter of(DataFormat format, OutputStream out) {
        return switch (format) {
            case JSONL -> new Lines(out, "");
            case CSV -> new Delimited(out, ',');
            case TSV -> new Delimited(out, '\t');
            case XLSX -> throw new IllegalArgumentException("an export cannot be a workbook");
        };
    }

    /**
     * Returns a writer for the records of {@code export --definitions}, which only {@code import --definitions} reads.
     */
    static ExportRowWriter forDefinitions(OutputStream out) {
        return new Lines(out, "\"type\":\"" + DefinitionsInput.RECORD + "\",");
    }

    /**
     * Returns a writer of CSV that is safe to open in a spreadsheet. {@code import} does not recognise its output as an
     * export.
     */
    static ExportRowWriter forSpreadsheet(OutputStream out) {
        return new Spreadsheet(out);
    }

    /** Writes the header row, if the format has one. */
    abstract void begin() throws IOException;

    /** Writes the row that describes an explicitly created table. */
    abstract void table(TableInfo info) throws IOException;

    /** Writes a record whose key and value are already in the given encoding, text or base64. */
    abstract void entry(byte[] table, byte[] key, byte[] value, byte[] encoding, long expiresAt) throws IOException;

    /**
     * Writes a record, and chooses the encoding of its key and value.
     *
     * @param table the table's name in UTF-8
     * @param expiresAt the expiry time in microseconds since the Unix epoch, or 0 for never
     */
    void entry(byte[] table, byte[] key, byte[] value, long expiresAt) throws IOException {
        if (Utf8.isValid(key, 0, key.length) && Utf8.isValid(value, 0, value.length)) {
            entry(table, key, value, TEXT, expiresAt);
        } else {
            Base64.Encoder encoder = Base64.getEncoder();
            entry(table, encoder.encode(key), encoder.encode(value), BASE64, expiresAt);
        }
    }

    /** Returns a table's name in UTF-8, as the {@code entry} methods take it. */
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

    /** Writes JSON Lines: one object per line. */
    static final class Lines extends ExportRowWriter {
        /** The constant start of each record's line, up to the opening quote of the table name. */
        private final String linePrefix;

        /**
         * Creates a writer.
         *
         * @param type JSON text for each record's first field, including its trailing comma; empty for none
         */
        private Lines(OutputStream out, String type) {
            super(out);
            this.linePrefix = "{" + type + "\"table\":\"";
        }

        @Override
        void begin() {
            // JSON Lines has no header.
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
            string(linePrefix, table);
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

    /** Writes CSV or TSV with a header row. */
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

    /** Writes the CSV of {@code --for-spreadsheet}, with escaped formulas and readable expiry times. */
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
            // Spreadsheets omit table rows, which only an import needs.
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
