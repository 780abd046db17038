package io.blockdb.db.results;

import io.blockdb.db.Erasure;
import java.util.List;

/**
 * A part of the list of erasures.
 *
 * @param erasures ordered by the sequence of the erased entry
 * @param next the erased sequence at which the next page begins, or -1 if there is none
 */
public record ErasurePage(List<Erasure> erasures, long next) {
    /** Copies the list. */
    public ErasurePage {
        erasures = List.copyOf(erasures);
    }
}
