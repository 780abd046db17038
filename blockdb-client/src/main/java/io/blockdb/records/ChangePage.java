package io.blockdb.records;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of the changes that a {@link ChangeQuery} selects. A JSON library can serialise it directly.
 *
 * @param changes the changes, newest first
 * @param warnings sentences that say why changes may be missing, above all the recording gaps in the query's period.
 *     Show them with the changes. Each page has its own
 * @param cursor the value for {@link ChangeQuery#after} that selects the next page; null on the last page. It never
 *     expires, and is safe to put in a URL. Later writes do not shift the pages
 * @param <T> the type of the values
 */
public record ChangePage<T>(
        List<Entry<T>> changes,
        List<String> warnings,
        @Nullable String cursor) {
    /**
     * One insert, update or delete of a record.
     *
     * @param table the record's table
     * @param key the record's key
     * @param version the version that the change wrote, with its user and changed fields
     * @param commit the SQL transaction that made the change. Null if the change did not come through an
     *     {@link Outbox}, or if the caller may not read the table {@code blockdb_outbox}. With shards, it may also be
     *     null if the transaction wrote to another table that the caller may not read
     * @param <T> the type of the value
     */
    public record Entry<T>(
            String table,
            String key,
            Version<T> version,
            @Nullable SourceCommit commit) {}

    /** Creates a page with immutable copies of the lists. */
    public ChangePage {
        changes = List.copyOf(changes);
        warnings = List.copyOf(warnings);
    }
}
