package io.blockdb.db;

/** A search was ended because it would take too much time or memory. The message says what to do. */
public final class SearchLimitException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** Creates it with a message that names the limit. */
    public SearchLimitException(String message) {
        super(message);
    }
}
