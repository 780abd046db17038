package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import io.blockdb.imports.json.KeyTemplate;
import io.blockdb.imports.xlsx.CellKind;
import io.blockdb.imports.xlsx.Workbook;
import io.blockdb.text.Encoding;
import io.blockdb.text.OutputLineBuffer;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts CSV or TSV rows with arbitrary columns to puts. The key is built from some of the columns. The value is
 * either one column, or a JSON object with all columns in file order. A number or date column is converted wherever it
 * is used, including in the key.
 *
 * <p>Not thread-safe.
 */
final class KeyedRowMapping implements RowMapping {
    /**
     * Provides the type that the file itself records for each cell. Only workbooks have such types; in CSV and TSV,
     * every cell is text.
     */
    interface CellKinds {
        CellKind of(long line, int column);
    }

    private final TableName table;
    private final Header header;
    private static final int FIXED = -1;
    private static final int LINE = -2;

    /**
     * For each segment of the key template, its column index, {@link #LINE} for the line number, or {@link #FIXED} for
     * the literal text in {@link #keyBytes}.
     */
    private final int[] keyColumns;

    private final byte[][] keyBytes;
    /** The index of the column to store as the value, or -1 to store all columns as a JSON object. */
    private final int valueColumn;
    /**
     * For each column, the precomputed JSON that precedes its value: an opening brace or a comma, the quoted column
     * name, and a colon.
     */
    private final byte[][] jsonBefore;

    private final List<TypedColumn> typed;
    /** For each column, its conversion to a number or a date; null for a text column. */
    private final @Nullable TypedColumn[] types;
    /** For each number or date column, the converted cell of the current row; null for a text column. */
    private final @Nullable String[] converted;

    private final CellKinds kinds;

    private final OutputLineBuffer text = new OutputLineBuffer();

    /**
     * Creates a mapping that puts all rows into one table.
     *
     * @param value the name of the column to store as the value; null to store all columns
     * @throws UsageException if the header lacks a column that the key or the value refers to
     */
    KeyedRowMapping(
            TableName table,
            Header header,
            KeyTemplate key,
            @Nullable String value,
            List<TypedColumn> typed,
            CellKinds kinds) {
        this.kinds = kinds;
        this.table = table;
        this.header = header;
        List<KeyTemplate.Part> parts = key.parts();
        this.keyColumns = new int[parts.size()];
        this.keyBytes = new byte[parts.size()][];
        for (int i = 0; i < keyColumns.length; i++) {
            KeyTemplate.Part part = parts.get(i);
            keyColumns[i] = part.isField() ? header.index("the key", part.text()) : part.isLine() ? LINE : FIXED;
            keyBytes[i] = Encoding.TEXT.decode("--key-template", part.text());
        }
        this.valueColumn = value == null ? -1 : header.index("--value", value);
        this.jsonBefore = new byte[header.names().size()][];
        for (int i = 0; i < jsonBefore.length; i++) {
            byte[] name = header.names().get(i).getBytes(StandardCharsets.UTF_8);
            text.clear().append(i == 0 ? "{\"" : ",\"").appendJson(name, 0, name.length);
            jsonBefore[i] = text.append("\":").toBytes();
        }
        this.typed = typed;
        this.types = new TypedColumn[jsonBefore.length];
        this.converted = new String[jsonBefore.length];
        typed.forEach(column -> types[column.index()] = column);
    }

    @Override
    public InputLine map(DelimitedInput row) {
        header.check(row);
        for (TypedColumn column : typed) {
            // A workbook's numeric cell is already a JSON number. The decimal mark option applies only to text cells.
            CellKind kind = kind(row, column.index());
            boolean exact =
                    column.type() == ColumnType.NUMBER && (kind == CellKind.NUMBER || kind == CellKind.NUMBER_AS_TEXT);
            converted[column.index()] = exact ? row.text(column.index()) : column.convert(row);
        }
        byte[] key = WriteLimits.key(key(row));
        byte[] value = WriteLimits.value(valueColumn < 0 ? object(row) : column(row, valueColumn));
        return new OperationLine(row.line(), false, table, key, value, 0);
    }

    /**
     * Returns the type that the file records for a cell of the current row.
     *
     * @throws UsageException if the cell is a spreadsheet error or an uncalculated formula, and so has no value to
     *     store
     */
    private CellKind kind(DelimitedInput row, int column) {
        CellKind kind = kinds.of(row.line(), column);
        if (kind == CellKind.ERROR || kind == CellKind.UNCALCULATED) {
            String cell = String.valueOf(row.text(column));
            throw new UsageException("column '" + header.names().get(column) + "': expected a value, found "
                    + (kind == CellKind.UNCALCULATED
                            ? "a formula without a stored result that was calculated: " + Workbook.RECALCULATE
                            : "the error " + Cells.shown(cell)
                                    + ": correct the cell, or make the column text with --type"));
        }
        return kind;
    }

    private byte[] key(DelimitedInput row) {
        text.clear();
        for (int i = 0; i < keyColumns.length; i++) {
            int column = keyColumns[i];
            if (column == FIXED) {
                text.append(keyBytes[i]);
            } else if (column == LINE) {
                text.append(KeyTemplate.lineNumber(row.line()));
            } else {
                append(row, column);
            }
        }
        return text.toBytes();
    }

    private byte[] column(DelimitedInput row, int column) {
        text.clear();
        append(row, column);
        return text.toBytes();
    }

    private void append(DelimitedInput row, int column) {
        String cell = converted[column];
        if (cell != null) {
            text.append(cell);
        } else if (kind(row, column) != CellKind.EMPTY) {
            check(row, column);
            text.append(row.array(), row.start(column), row.end(column));
        }
    }

    private byte[] object(DelimitedInput row) {
        text.clear();
        for (int i = 0; i < jsonBefore.length; i++) {
            if (i >= header.named() && row.start(i) == row.end(i)) {
                continue; // omit a column that has neither a name nor a value
            }
            text.append(jsonBefore[i]);
            TypedColumn type = types[i];
            String cell = converted[i];
            if (type != null && cell != null) {
                text.append(type.json(cell));
                continue;
            }
            CellKind kind = kind(row, i);
            if (kind != CellKind.TEXT && kind != CellKind.NUMBER_AS_TEXT) {
                text.append(kind == CellKind.EMPTY ? "null" : String.valueOf(row.text(i)));
                continue;
            }
            if (!text.append((byte) '"').appendJson(row.array(), row.start(i), row.end(i))) {
                check(row, i);
            }
            text.append((byte) '"');
        }
        return text.append((byte) '}').toBytes();
    }

    private void check(DelimitedInput row, int column) {
        int invalid = Utf8.invalidAt(row.array(), row.start(column), row.end(column));
        if (invalid >= 0) {
            throw notUtf8(header.names().get(column), row.array()[invalid]);
        }
    }

    /** Returns the exception for a field that contains a byte that is not valid UTF-8. */
    static UsageException notUtf8(String field, byte found) {
        return new UsageException(
                "field '%s': expected UTF-8, found the invalid byte 0x%02x".formatted(field, found & 0xff));
    }
}
