package io.blockdb.server.anchors;

import java.io.IOException;

/** An anchor knows a history that the ledger does not continue. Trying again does not help. */
public final class InconsistentException extends IOException {
    private static final long serialVersionUID = 1L;

    /** @param message what the anchor has, and what the ledger has instead */
    public InconsistentException(String message) {
        super(message);
    }
}
