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
 * Reads rows with any columns. The key is made of some columns. The value is one column, or a JSON object
 * with all columns in their order. A typed column is converted wherever it is used, also in the key.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyedRowMapping implements RowMapping {
    /** What the file itself says about its cells. In CSV all are text. */
    interface CellKinds {
        CellKind of(long line, int column);
    }

    private final TableName table;
    private final Header header;
    private static final int FIXED = -1;
    private static final int LINE = -2;

    /**
     * The column of each part of the key; {@link #LINE} for the line number, {@link #FIXED} for the text in
     * {@link #keyBytes}.
     */
    private final int[] keyColumns;

    private final byte[][] keyBytes;
    /** The column that is the value; -1: all columns. */
    private final int valueColumn;
    /** The JSON before the value of each column. */
    private final byte[][] jsonBefore;

    private final List<TypedColumn> typed;
    /** For each column, its type; null for text. */
    private final @Nullable TypedColumn[] types;
    /** For each column, the converted cell of the current row; null for text. */
    private final @Nullable String[] converted;

    private final CellKinds kinds;

    private final OutputLineBuffer text = new OutputLineBuffer();

    /**
     * @param value the name of the column that is the value; null: all columns
     * @throws UsageException if a column is missing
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
            // The decimal mark is that of texts. A number of a workbook has none.
            CellKind kind = kind(row, column.index());
            boolean exact =
                    column.type() == ColumnType.NUMBER && (kind == CellKind.NUMBER || kind == CellKind.NUMBER_AS_TEXT);
            converted[column.index()] = exact ? row.text(column.index()) : column.convert(row);
        }
        byte[] key = WriteLimits.key(key(row));
        byte[] value = WriteLimits.value(valueColumn < 0 ? object(row) : column(row, valueColumn));
        return new OperationLine(row.line(), false, table, key, value, 0);
    }

    /** @throws UsageException if the cell has no value that could be stored */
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
                continue; // a column without a name and without a value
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

    /** The error for a field that is not valid UTF-8. */
    static UsageException notUtf8(String field, byte found) {
        return new UsageException(
                "field '%s': expected UTF-8, found the invalid byte 0x%02x".formatted(field, found & 0xff));
    }
}
