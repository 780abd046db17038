package io.blockdb.db;

import java.io.IOException;

/** Thrown if a request needs a checkpoint or proof that is still being prepared in the background. Retry later. */
public final class CheckpointPendingException extends IOException {
    private static final long serialVersionUID = 1L;

    public CheckpointPendingException(String message) {
        super(message);
    }
}
