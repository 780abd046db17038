package io.blockdb.records;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of a record's history. A JSON library can write it as it is.
 *
 * @param versions the newest first; empty if the record was never written
 * @param cursor asks the same directory or server for the next page; null on the last one. It does not expire, and fits
 *     into a URL
 * @param <T> the type of the values
 */
public record History<T>(
        List<Version<T>> versions, @Nullable String cursor) {
    /** Copies the list. */
    public History {
        versions = List.copyOf(versions);
    }
}
