package io.blockdb.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a paginated result.
 *
 * @param items the page's items, in order; may be empty even though more pages follow
 * @param cursor the cursor with which to request the next page; null on the last page
 * @param cut with shards, the cross-shard snapshot that a scan or query has read, which you can pass to
 *     {@link Scan#at(String)}; otherwise null
 * @param <T> the type of the items
 */
public record Page<T>(
        List<T> items, @Nullable String cursor, @Nullable String cut) {

    /** Creates a page without a cross-shard snapshot. */
    public Page(List<T> items, @Nullable String cursor) {
        this(items, cursor, null);
    }

    /** Creates a page with an immutable copy of the items. */
    public Page {
        items = List.copyOf(items);
    }
}
