package io.blockdb.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a listing.
 *
 * @param items the items, in order; may be empty although more follow
 * @param cursor requests the next part; null if this is the last one
 * @param cut with shards, the moment that a scan or search has read, for {@link Scan#at(String)}; otherwise null
 */
public record Page<T>(
        List<T> items, @Nullable String cursor, @Nullable String cut) {

    /** A page without a cut. */
    public Page(List<T> items, @Nullable String cursor) {
        this(items, cursor, null);
    }

    /** Copies the list. */
    public Page {
        items = List.copyOf(items);
    }
}
