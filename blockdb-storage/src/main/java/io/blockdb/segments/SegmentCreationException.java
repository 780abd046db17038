package io.blockdb.segments;

import java.io.IOException;

/**
 * Thrown when a new segment file cannot be created. No partial file is left and no block was written, so the append can
 * be retried.
 */
public final class SegmentCreationException extends IOException {
    private static final long serialVersionUID = 1L;

    public SegmentCreationException(IOException cause) {
        super("a new segment of the ledger cannot be created: " + cause.getMessage(), cause);
    }
}
