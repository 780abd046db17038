package io.blockdb.imports.json;

/** A line or a key template is not valid. The message says why, and does not name the line. */
public final class InputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InputException(String message) {
        super(message, null, false, false);
    }
}
