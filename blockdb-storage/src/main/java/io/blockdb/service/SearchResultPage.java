package io.blockdb.service;

import io.blockdb.db.Hits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of a search. Large values are read only when they are asked for.
 *
 * @param hits the entries, in order; none if they were only counted
 * @param next where the search continues, or null if it is complete
 * @param count the number of all entries, if they were only counted
 * @param examined how many entries were read
 * @param index the name of the index that was used, or null
 * @param gaps the fields that could not be read in some entries
 * @param groups the groups in place of the entries, if the query has groups
 */
public record SearchResultPage(
        List<Hit> hits,
        byte @Nullable [] next,
        long count,
        long examined,
        @Nullable String index,
        List<Hits.Gap> gaps,
        List<Hits.Group> groups) {
    /** A page of entries, with everything else that an answer of the engine has. */
    public SearchResultPage(List<Hit> hits, byte @Nullable [] next, Hits rest) {
        this(hits, next, rest.count(), rest.examined(), rest.index(), rest.gaps(), rest.groups());
    }

    /**
     * An entry that was found.
     *
     * @param key its key
     * @param sequence its sequence
     * @param position where the same query continues behind it
     * @param entry reads it. Not for {@link EntryDetail#KEY}
     */
    public record Hit(byte[] key, long sequence, byte[] position, Task<Entry> entry) {}
}
