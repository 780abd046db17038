package io.blockdb.imports.rows;

/**
 * A cell can mean two things, and no option decides. The check before an import refuses the whole file for this,
 * because the other cells of the column are in doubt too.
 */
public final class AmbiguousCellException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param message names the cell, its meanings, and the option that decides */
    AmbiguousCellException(String message) {
        super(message);
    }
}
