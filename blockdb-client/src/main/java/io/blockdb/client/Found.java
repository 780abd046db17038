package io.blockdb.client;

import io.blockdb.client.wire.PagedQuery;
import io.blockdb.db.Hits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of a search. Nothing proves that it is complete.
 *
 * @param page the rows, and the cursor for the next page
 * @param index the index that the server used; null if it read the table
 * @param examined how many entries the server read
 * @param gaps the fields that it could not read in some of them
 * @param groups in place of the rows, if the search has groups or sums
 */
public record Found(
        Page<Row> page, @Nullable String index, long examined, List<Hits.Gap> gaps, List<Hits.Group> groups) {
    /** A page without gaps and groups. */
    public Found(Page<Row> page, @Nullable String index, long examined) {
        this(page, index, examined, List.of(), List.of());
    }

    static Found of(PagedQuery.Page page) {
        return new Found(ResultConverter.rows(page), page.index(), page.examined(), page.gaps(), page.groups());
    }

    Page<Hits.Group> pageOfGroups() {
        return new Page<>(groups, page.cursor(), page.cut());
    }
}
