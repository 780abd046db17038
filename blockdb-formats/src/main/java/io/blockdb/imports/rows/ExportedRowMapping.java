package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.time.InstantSource;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Converts CSV or TSV rows in the format that {@code export} and {@code scan} write, which has a column for each field
 * of an operation (key, value, table and so on).
 *
 * <p>Not thread-safe.
 */
final class ExportedRowMapping implements RowMapping {
    private final Header header;
    private final OperationFields fields;
    private final OperationFields.@Nullable Name[] names;

    private byte[] tableUtf8 = new byte[0];
    private @Nullable TableName table;

    /**
     * Creates a mapping for the given header, which must have the columns of an export.
     *
     * @param defaultTable the table for rows that do not name one
     */
    ExportedRowMapping(TableName defaultTable, InstantSource clock, Header header) {
        if (!fits(header)) {
            throw new UsageException("these are not the columns of an export (key, value, table, ...) but "
                    + String.join(", ", header.names().subList(0, header.named()))
                    + ": name the key with --key or --key-template");
        }
        this.header = header;
        this.fields = new OperationFields(defaultTable, clock);
        this.names = new OperationFields.Name[header.names().size()];
        for (int i = 0; i < names.length; i++) {
            names[i] = OperationFields.Name.of(header.names().get(i));
        }
    }

    /**
     * Returns whether the header is that of an export: it has the columns key and value, and no unknown or duplicate
     * names.
     */
    static boolean fits(Header header) {
        return header.names().contains("key")
                && header.names().contains("value")
                && header.repeated().stream().allMatch(String::isEmpty)
                && header.names().subList(0, header.named()).stream()
                        .allMatch(name -> OperationFields.Name.of(name) != null || OperationFields.isPlace(name));
    }

    @Override
    public InputLine map(DelimitedInput row) {
        header.check(row);
        fields.begin();
        for (int i = 0; i < names.length; i++) {
            if (i >= header.named() && row.start(i) < row.end(i)) {
                throw new UsageException("field " + (i + 1) + " has a value but no name in the header");
            }
            set(row, i, names[i]);
        }
        return fields.line(row.line());
    }

    private void set(DelimitedInput row, int column, OperationFields.@Nullable Name name) {
        if (name == null || row.start(column) == row.end(column) && name != OperationFields.Name.VALUE) {
            return;
        }
        int invalid = Utf8.invalidAt(row.array(), row.start(column), row.end(column));
        if (invalid >= 0) {
            throw KeyedRowMapping.notUtf8(header.names().get(column), row.array()[invalid]);
        }
        switch (name) {
            case KEY -> fields.key(bytes(row, column));
            case VALUE -> fields.value(bytes(row, column));
            case TABLE -> fields.table(table(row, column));
            default -> fields.set(name, String.valueOf(row.text(column)));
        }
    }

    private static byte[] bytes(DelimitedInput row, int column) {
        return Arrays.copyOfRange(row.array(), row.start(column), row.end(column));
    }

    /**
     * Returns the table that a cell names. The previous row's result is reused if the bytes are equal, which avoids
     * parsing the name for each row.
     */
    private TableName table(DelimitedInput row, int column) {
        TableName last = table;
        if (last == null
                || !Arrays.equals(row.array(), row.start(column), row.end(column), tableUtf8, 0, tableUtf8.length)) {
            tableUtf8 = bytes(row, column);
            last = TableNames.parseWritable(String.valueOf(row.text(column)));
            table = last;
        }
        return last;
    }
}
