package io.blockdb.client;

import io.blockdb.client.wire.PagedQuery;
import io.blockdb.db.Hits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a query's results, with statistics. Nothing proves that the results are complete.
 *
 * @param page the matching rows, and the cursor for the next page
 * @param index the name of the secondary index that the server used; null for a table scan
 * @param examined the number of entries that the server read for this page
 * @param gaps the query's fields that were missing or unreadable in some of those entries
 * @param groups the result rows if the query groups or aggregates, in which case {@code page} has no items
 */
public record Found(
        Page<Row> page, @Nullable String index, long examined, List<Hits.Gap> gaps, List<Hits.Group> groups) {
    /** Creates a page with no missing fields and no groups. */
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
