package io.blockdb.server.anchors;

import java.io.IOException;

/**
 * Signals that an anchor holds a checkpoint that the ledger does not extend, which means a fork or lost blocks.
 * Retrying does not help.
 */
public final class InconsistentException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message describes the anchor's checkpoint, and how the ledger differs from it
     */
    public InconsistentException(String message) {
        super(message);
    }
}
