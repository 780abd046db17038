package io.blockdb.db;

/** Thrown if a search is aborted because it would take too much time or memory. The message suggests a remedy. */
public final class SearchLimitException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message that names the exceeded limit. */
    public SearchLimitException(String message) {
        super(message);
    }
}
