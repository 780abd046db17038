package io.blockdb.db.results;

import io.blockdb.db.Erasure;
import java.util.List;

/**
 * One page of the list of erasures.
 *
 * @param erasures the page's erasures, ordered by the sequence of the erased entry
 * @param next the sequence of the erased entry at which the next page begins, or -1 if this is the last page
 */
public record ErasurePage(List<Erasure> erasures, long next) {
    public ErasurePage {
        erasures = List.copyOf(erasures);
    }
}
