package io.blockdb.hibernate.sql;

import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.rows.RowKeys;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * An SQL row as it was read, or the record that stands for some.
 *
 * @param key the texts of the columns that make the record's key
 * @param fields the JSON of each recorded column
 */
public record Row(List<String> key, Map<String, String> fields) {
    /** Even in UTF-8 and escaped, so many characters fit into a row of the outbox. */
    private static final int LENGTH_MAX = 1_000_000;

    private static final int DIGEST_LENGTH = 100;

    public String recordKey() {
        return RowKeys.join(key);
    }

    public String json() {
        return JsonText.object(fields);
    }

    public ColumnHashes hashes() {
        return ColumnHashes.of(fields);
    }

    /**
     * One record for the rows of an owner. Each column but those of the key becomes an array, with the rows in sorted
     * order. So a new column leaves the other fields as they are.
     */
    static Row merged(List<Row> rows, List<String> keyColumns) {
        List<Row> sorted = rows.stream().sorted(Comparator.comparing(Row::json)).toList();
        Map<String, String> fields = new LinkedHashMap<>(rows.get(0).fields);
        fields.replaceAll((column, first) -> keyColumns.contains(column)
                ? first
                : sorted.stream().map(row -> row.fields.get(column)).collect(Collectors.joining(",", "[", "]")));
        return new Row(rows.get(0).key, fields);
    }

    /**
     * If the record would be too large, digests replace all long fields. A refusal would fail the application's commit.
     */
    Row fitted() {
        if (fields.values().stream().mapToLong(String::length).sum() <= LENGTH_MAX) {
            return this;
        }
        Map<String, String> digests = new LinkedHashMap<>(fields);
        digests.replaceAll((column, json) -> json.length() > DIGEST_LENGTH ? ColumnType.digest(json) : json);
        return new Row(key, digests);
    }
}
