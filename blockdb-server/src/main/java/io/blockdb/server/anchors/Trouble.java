package io.blockdb.server.anchors;

import io.blockdb.server.config.FileFailure;

/**
 * Why an anchor lacks a checkpoint.
 *
 * @param problem one short line; empty if nothing is wrong
 * @param alarm whether the anchor knows another history
 */
record Trouble(String problem, boolean alarm) {
    static final Trouble NONE = new Trouble("", false);

    private static final int LENGTH_MAX = 400;

    /** The message may quote a remote party. */
    static Trouble of(Throwable failure) {
        String line = FileFailure.text(failure).replaceAll("\\p{C}", " ");
        return new Trouble(
                line.length() <= LENGTH_MAX ? line : line.substring(0, LENGTH_MAX) + "...",
                failure instanceof InconsistentException);
    }
}
