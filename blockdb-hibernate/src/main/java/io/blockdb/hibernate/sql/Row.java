package io.blockdb.hibernate.sql;

import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.rows.RowKeys;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The content of an SQL row as read from the database, or of a ledger record that merges several rows of a collection.
 *
 * @param key the string forms of the columns that make up the record's key
 * @param fields maps the name of each recorded column to its value as JSON
 * @param former the same content in the representation of release 0.6.0, which existing records may still have; null
 *     if the table has no column whose representation differs
 * @param location the physical table from which the row was read; null if the query did not select it
 * @param own whether the reading transaction has written this version of the row. Always false unless the reader
 *     {@linkplain TableReader#knowsOwnRows knows}, and the query selected it
 */
public record Row(
        List<String> key,
        Map<String, String> fields,
        @Nullable Row former,
        @Nullable Location location,
        boolean own) {
    /**
     * The maximum total length of a record's field values, in characters. That much fits into one outbox row, even
     * after escaping and UTF-8 encoding.
     */
    private static final int LENGTH_MAX = 1_000_000;

    private static final int DIGEST_LENGTH = 100;

    public String recordKey() {
        return RowKeys.join(key);
    }

    public String json() {
        return JsonText.object(fields);
    }

    public ColumnHashes hashes() {
        ColumnHashes present = ColumnHashes.of(fields);
        if (former == null) {
            return present;
        }
        ColumnHashes earlier = former.hashes();
        return earlier.agreesWith(present) ? present : new ColumnHashes(present.byColumn(), earlier);
    }

    /**
     * Merges the collection rows of one owning entity into a single record. Each non-key column becomes an array with
     * one element per row, in sorted row order. With one array per column, adding a column does not change the
     * structure of the other fields.
     */
    static Row merged(List<Row> rows, List<String> keyColumns) {
        List<Row> sorted = rows.stream().sorted(Comparator.comparing(Row::json)).toList();
        Map<String, String> fields = new LinkedHashMap<>(rows.get(0).fields);
        fields.replaceAll((column, first) -> keyColumns.contains(column)
                ? first
                : sorted.stream().map(row -> row.fields.get(column)).collect(Collectors.joining(",", "[", "]")));
        List<Row> formers =
                rows.stream().map(Row::former).filter(Objects::nonNull).toList();
        return rows.get(0).with(fields, formers.isEmpty() ? null : merged(formers, keyColumns));
    }

    Row with(Map<String, String> otherFields, @Nullable Row otherFormer) {
        return new Row(key, otherFields, otherFormer, location, own);
    }

    /**
     * Returns this row if it fits into the outbox, or else a copy in which all long fields are replaced by their
     * digests. Rejecting an oversized row would make the application's commit fail.
     */
    Row fitted() {
        Row fittedFormer = former == null ? null : former.fitted();
        if (fields.values().stream().mapToLong(String::length).sum() <= LENGTH_MAX) {
            return with(fields, fittedFormer);
        }
        Map<String, String> digests = new LinkedHashMap<>(fields);
        digests.replaceAll((column, json) -> json.length() > DIGEST_LENGTH ? ColumnType.digest(json) : json);
        return with(digests, fittedFormer);
    }
}
