package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.find.SortField;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An index that was declared.
 *
 * @param fields such as {@code customer.id, date:desc}
 * @param unique whether no two keys may have the same values in the fields
 * @param sequence of the entry in {@code _indexes} that declares it
 * @param indexed how many entries of the ledger it contains, or has passed over
 * @param entries how many entries the ledger has
 * @param bytes its size on disk
 */
public record IndexInfo(
        TableName table,
        String name,
        String fields,
        boolean unique,
        long sequence,
        long indexed,
        long entries,
        long bytes) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final int FIELDS_MAX = 8;

    static void checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of an index must have 1 to 64 letters, digits, - and _, and no others: '" + name + "'");
        }
    }

    /**
     * The fields of an index in their usual form.
     *
     * @throws IllegalArgumentException if they cannot be read, or if there are too many or the same twice
     */
    static String fields(String text) {
        List<SortField> fields = SortField.parse(text);
        if (fields.size() > FIELDS_MAX || SortField.distinct(fields).size() < fields.size()) {
            throw new IllegalArgumentException(
                    "an index has 1 to " + FIELDS_MAX + " different fields, not '" + text + "'");
        }
        return fields.stream().map(SortField::toString).collect(Collectors.joining(", "));
    }
}
