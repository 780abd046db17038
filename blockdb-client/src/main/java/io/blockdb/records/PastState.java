package io.blockdb.records;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One page of the records that the ledger had at a past time. A JSON library can serialise it directly.
 *
 * @param tables the names of the tables that were searched, including those without a row
 * @param rows the records that existed then, table by table in key order; empty if there was none
 * @param warnings sentences that say why the state may be incomplete or outdated, above all the recording gaps up to
 *     that time. Show them with the rows. Each page has its own
 * @param cursor the cursor with which to request the next page; null on the last page. It never expires, and is safe to
 *     put in a URL
 * @param <T> the type of the values
 */
public record PastState<T>(
        List<String> tables,
        List<Row<T>> rows,
        List<String> warnings,
        @Nullable String cursor) {
    /**
     * One record as it was.
     *
     * @param table the record's table
     * @param key the record's key
     * @param sequence the {@link Version#sequence} of the version that was current
     * @param value the decoded object; null if the value has been erased
     * @param <T> the type of the value
     */
    public record Row<T>(
            String table,
            String key,
            long sequence,
            @Nullable T value) {}

    /** Creates a page with immutable copies of the lists. */
    public PastState {
        tables = List.copyOf(tables);
        rows = List.copyOf(rows);
        warnings = List.copyOf(warnings);
    }

    /**
     * Returns the values of this page's rows in one table, without those that have been erased.
     *
     * @throws IllegalArgumentException if the table is not one of the {@link #tables}
     */
    public List<T> values(String table) {
        if (!tables.contains(table)) {
            throw new IllegalArgumentException("the tables of this state are " + tables + ", not '" + table + "'");
        }
        return rows.stream()
                .filter(row -> row.table().equals(table))
                .map(Row::value)
                .filter(Objects::nonNull)
                .toList();
    }
}
