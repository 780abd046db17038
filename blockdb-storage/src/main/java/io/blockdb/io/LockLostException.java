package io.blockdb.io;

import java.io.IOException;

/**
 * Thrown when this process has lost its lock on a data directory, so another process may have written there. Retrying
 * does not help.
 */
public final class LockLostException extends IOException {
    LockLostException(String message) {
        super(message);
    }
}
