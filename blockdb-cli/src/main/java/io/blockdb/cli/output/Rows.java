package io.blockdb.cli.output;

import io.blockdb.base.Utf8;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes records one by one in the chosen format. If a key or value of a record is not UTF-8, JSON and CSV write all
 * keys and values of that record in base64, and the field {@code encoding} says so. A table shows such bytes as
 * {@code 0x} and hex digits.
 */
public interface Rows extends Closeable {
    /**
     * Writes a record.
     *
     * @param cells one cell for each column; a null cell means that the record has no value there
     */
    void add(@Nullable Object... cells) throws IOException;

    /** Writes any pending rows and closing syntax. The underlying stream stays open. */
    @Override
    void close() throws IOException;

    /**
     * Returns a writer for any number of records in the given format. It uses a switch statement, because a switch
     * expression could make the JVM load every implementation at startup.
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
     * Returns a writer that prints a single record as a JSON object.
     *
     * @param base64 whether keys and values are written in base64 even if they are valid UTF-8
     */
    static Rows object(Output out, List<Column> columns, boolean base64) {
        return new JsonRows(out, columns, JsonRows.Shape.LINES, base64);
    }

    /** Returns whether all keys and values among the cells are valid UTF-8. */
    static boolean allText(@Nullable Object[] cells) {
        for (Object cell : cells) {
            if (cell instanceof byte[] bytes && Utf8.decode(bytes) == null) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the index of the last key or value column, after which the field {@code encoding} is written; -1 if there
     * is no such column.
     */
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
