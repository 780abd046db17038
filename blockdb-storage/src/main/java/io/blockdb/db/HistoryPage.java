package io.blockdb.db;

import java.util.List;

/**
 * One page of a key's history.
 *
 * @param revisions the page's revisions, in the requested order
 * @param next the sequence at which the next page begins, to pass as {@code from}; -1 if this is the last page
 */
public record HistoryPage(List<Revision> revisions, long next) {
    /** Creates a page with an unmodifiable copy of {@code revisions}. */
    public HistoryPage {
        revisions = List.copyOf(revisions);
    }
}
