package io.blockdb.imports.json;

/** Thrown if an input line or a key template is invalid. The message gives the reason, but not the line number. */
public final class InputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InputException(String message) {
        super(message, null, false, false);
    }
}
