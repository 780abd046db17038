package io.blockdb.cli.output;

import io.blockdb.base.Utf8;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes records one by one in the chosen format. If a key or value of a record is not UTF-8, JSON and CSV write all
 * its keys and values in base64, and the field {@code encoding} says so. A table shows such bytes as {@code 0x} and hex
 * digits.
 */
public interface Rows extends Closeable {
    /**
     * Writes a record.
     *
     * @param cells a value for each column, or null if there is none
     */
    void add(@Nullable Object... cells) throws IOException;

    /** Completes the output, but does not close it. */
    @Override
    void close() throws IOException;

    /**
     * Writes any number of records. A switch statement, not an expression, for the reason given in {@code CommandTree}.
     */
    static Rows of(OutputFormat format, Console console, List<Column> columns) {
        switch (format) {
            case TABLE:
                return new TableRows(console, columns);
            case JSON:
                return new JsonRows(console.out(), columns, JsonRows.Shape.ARRAY, false);
            case JSONL:
                return new JsonRows(console.out(), columns, JsonRows.Shape.LINES, false);
            case CSV:
                return new CsvRows(
                        new CsvWriter(PrintableLines.onTerminal(console, console.out()), console.forSpreadsheet()),
                        columns);
            case RAW:
                return new RawRows(console.out(), columns);
            default:
                throw new AssertionError(format);
        }
    }

    /**
     * Writes one record as a JSON object.
     *
     * @param base64 whether keys and values are base64 even if they are text
     */
    static Rows object(Output out, List<Column> columns, boolean base64) {
        return new JsonRows(out, columns, JsonRows.Shape.LINES, base64);
    }

    /** Whether all keys and values among the cells are text. */
    static boolean allText(@Nullable Object[] cells) {
        for (Object cell : cells) {
            if (cell instanceof byte[] bytes && Utf8.decode(bytes) == null) {
                return false;
            }
        }
        return true;
    }

    /** The index of the last column of bytes, after which {@code encoding} is written; -1 if there is none. */
    static int lastBytes(List<Column> columns) {
        int last = -1;
        for (int i = 0; i < columns.size(); i++) {
            if (columns.get(i).kind() == Column.Kind.BYTES) {
                last = i;
            }
        }
        return last;
    }
}
