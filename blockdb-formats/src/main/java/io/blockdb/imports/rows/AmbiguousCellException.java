package io.blockdb.imports.rows;

/**
 * Thrown if a cell has two possible meanings, such as the date 03/04/2026, and no option selects one. The check before
 * an import then rejects the whole file, because the other cells of that column are equally uncertain.
 */
public final class AmbiguousCellException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception whose message gives the cell, its possible meanings, and the option that resolves the
     * ambiguity.
     */
    AmbiguousCellException(String message) {
        super(message);
    }
}
