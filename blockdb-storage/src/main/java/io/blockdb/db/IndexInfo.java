package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.find.SortField;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The definition and build progress of a secondary index.
 *
 * @param table the indexed table
 * @param name the name of the index
 * @param fields the indexed JSON fields, such as {@code customer.id, date:desc}
 * @param unique whether no two keys may have the same values in these fields
 * @param sequence the sequence of the entry in {@code _indexes} that defines the index
 * @param indexed the number of ledger entries that the index has processed, including those of other tables. The index
 *     is up to date when this equals {@code entries}
 * @param entries the number of entries in the ledger
 * @param bytes the size of the index on disk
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
     * Parses the field list of an index, and returns it in canonical form.
     *
     * @throws IllegalArgumentException if the list cannot be parsed, has too many fields, or has a duplicate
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
