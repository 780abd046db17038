package io.blockdb.service;

import io.blockdb.db.Hits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of the results of a query by content. Large values are read lazily, through {@link Hit#entry}.
 *
 * @param hits the matching entries, in the query's order; empty if the query only counts or aggregates
 * @param next the position at which the search continues; null if this is the last page
 * @param count the total number of matches, if the query only counts or aggregates
 * @param examined the number of entries that were read for this page
 * @param index the name of the secondary index that was used; null for a table scan
 * @param gaps the query's fields that were missing or unreadable in some entries
 * @param groups the groups that replace the hits if the query aggregates
 */
public record SearchResultPage(
        List<Hit> hits,
        byte @Nullable [] next,
        long count,
        long examined,
        @Nullable String index,
        List<Hits.Gap> gaps,
        List<Hits.Group> groups) {
    /**
     * Creates a page with the given hits and next position, and copies all other fields from the storage engine's
     * result.
     */
    public SearchResultPage(List<Hit> hits, byte @Nullable [] next, Hits rest) {
        this(hits, next, rest.count(), rest.examined(), rest.index(), rest.gaps(), rest.groups());
    }

    /**
     * An entry that matches the query.
     *
     * @param key the entry's key
     * @param sequence the entry's sequence
     * @param position the position from which the same query continues after this entry
     * @param entry reads the full entry. Must not be run if the search uses {@link EntryDetail#KEY}
     */
    public record Hit(byte[] key, long sequence, byte[] position, Task<Entry> entry) {}
}
