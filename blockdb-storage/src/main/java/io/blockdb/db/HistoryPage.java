package io.blockdb.db;

import java.util.List;

/**
 * A part of the history of a key.
 *
 * @param revisions the revisions, in the order that was asked for
 * @param next sequence of the next revision after these, or -1 if there is none
 */
public record HistoryPage(List<Revision> revisions, long next) {
    /** Copies the list. */
    public HistoryPage {
        revisions = List.copyOf(revisions);
    }
}
