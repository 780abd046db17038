package io.blockdb.server.anchors;

import io.blockdb.server.config.FileErrorText;

/**
 * Why an anchor lacks a checkpoint.
 *
 * @param problem one short line; empty if nothing is wrong
 * @param alarm whether the anchor knows another history
 */
record AnchorFailure(String problem, boolean alarm) {
    static final AnchorFailure NONE = new AnchorFailure("", false);

    private static final int LENGTH_MAX = 400;

    /** The message may quote a remote party. */
    static AnchorFailure of(Throwable failure) {
        String line = FileErrorText.text(failure).replaceAll("\\p{C}", " ");
        return new AnchorFailure(
                line.length() <= LENGTH_MAX ? line : line.substring(0, LENGTH_MAX) + "...",
                failure instanceof InconsistentException);
    }
}
