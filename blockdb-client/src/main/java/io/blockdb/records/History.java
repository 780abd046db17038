package io.blockdb.records;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a record's history, as returned by {@link Records#history}. A JSON library can serialise it directly.
 *
 * @param versions the record's versions, newest first; empty if the record was never written
 * @param cursor the cursor with which to request the next page from the same directory or server; null on the last
 *     page. It never expires, and is safe to put in a URL
 * @param <T> the type of the values
 */
public record History<T>(
        List<Version<T>> versions, @Nullable String cursor) {
    /** Creates a page with an immutable copy of the versions. */
    public History {
        versions = List.copyOf(versions);
    }
}
