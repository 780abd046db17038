package io.blockdb.io;

import java.io.IOException;

/** Another process may have written to a directory that this one had locked. Trying again does not help. */
public final class LockLostException extends IOException {
    LockLostException(String message) {
        super(message);
    }
}
