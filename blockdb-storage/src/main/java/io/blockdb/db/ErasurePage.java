package io.blockdb.db;

import io.blockdb.base.Internal;
import java.util.List;

/**
 * A part of the list of erasures.
 *
 * @param erasures ordered by the sequence of the erased entry
 * @param next the erased sequence at which the next page begins, or -1 if there is none
 * @hidden
 */
@Internal
public record ErasurePage(List<Erasure> erasures, long next) {
    /** Copies the list. */
    public ErasurePage {
        erasures = List.copyOf(erasures);
    }
}
