package io.blockdb.cli.imports;

import io.blockdb.imports.rows.OperationParser;

/**
 * Limits the error messages that an import prints to the first 20 failed lines. The error that suggests {@code --key}
 * is printed only once, because omitting that option makes every line fail.
 *
 * <p>Not thread-safe.
 */
final class FailureFilter {
    private static final int SHOWN_MAX = 20;

    private int shown;
    private boolean advisedKey;

    /** Returns whether a failure with this message should be printed, and if so counts it towards the limit. */
    boolean shows(String reason) {
        boolean advisesKey = reason.contains(OperationParser.KEY_ADVICE);
        if (shown == SHOWN_MAX || (advisesKey && advisedKey)) {
            return false;
        }
        advisedKey |= advisesKey;
        shown++;
        return true;
    }
}
