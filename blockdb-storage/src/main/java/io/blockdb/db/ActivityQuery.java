package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which entries a list of activity has. Members send this record to each other.
 *
 * @param tables null for all tables of clients
 * @param readable the tables whose values may be shown and compared; null for all
 * @param kinds empty for all
 * @param authors as in {@link DiffQuery#authors}
 * @param where conditions that the value before or after an entry must meet
 * @param keysOnly whether to leave out the bytes of the values
 * @param limit the most entries of a page
 * @hidden
 */
@Internal
public record ActivityQuery(
        @Nullable List<TableName> tables,
        @Nullable List<TableName> readable,
        List<RecordChange.Kind> kinds,
        List<String> authors,
        String where,
        boolean keysOnly,
        int limit) {
    /** A longer value is compared with the conditions, but not shown. */
    public static final int VALUE_BYTES_MAX = 128 << 10;

    /**
     * Applies the kinds, authors, conditions, output and limit of a list of changes to single entries.
     *
     * @param table null for all tables of clients
     * @throws IllegalArgumentException if it asks for expiries or for a system table
     */
    public static ActivityQuery of(@Nullable TableName table, DiffQuery filter) {
        if (filter.kinds().contains(RecordChange.Kind.EXPIRED)) {
            throw new IllegalArgumentException(
                    "an expiry writes no entry, so it is no activity: use diff to list expiries");
        }
        if (table != null && table.isSystem()) {
            throw new IllegalArgumentException(
                    "table '" + table + "' belongs to BlockDB: use diff to list its changes");
        }
        return new ActivityQuery(
                table == null ? null : List.of(table),
                null,
                filter.kinds(),
                filter.authors(),
                filter.where(),
                filter.output() == DiffQuery.Content.KEYS,
                filter.limit());
    }

    /** The same query with other {@link #tables} and {@link #readable}. */
    public ActivityQuery within(@Nullable List<TableName> listed, @Nullable List<TableName> withValues) {
        return new ActivityQuery(listed, withValues, kinds, authors, where, keysOnly, limit);
    }

    /** The same query with other authors. */
    public ActivityQuery by(List<String> wanted) {
        return new ActivityQuery(tables, readable, kinds, wanted, where, keysOnly, limit);
    }

    /** Another size of a page. */
    public ActivityQuery limit(int entries) {
        return new ActivityQuery(tables, readable, kinds, authors, where, keysOnly, entries);
    }
}
