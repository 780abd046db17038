package io.blockdb.ledger;

import java.io.IOException;

/**
 * The files of one copy of a ledger are not an earlier state of another's. Either the two have different blocks at the
 * same height, or they store the same blocks differently.
 */
public final class DivergedException extends IOException {
    private static final long serialVersionUID = 1L;

    DivergedException(String message) {
        super(message);
    }
}
