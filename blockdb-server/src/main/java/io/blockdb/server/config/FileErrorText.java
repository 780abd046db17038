package io.blockdb.server.config;

import io.blockdb.io.FileOwner;
import io.blockdb.text.FileFailure;

/** Produces readable messages for file system exceptions, whose own message is often only the file's name. */
public final class FileErrorText {
    private FileErrorText() {}

    /**
     * Returns a message that names the file and the problem. If access to another user's file was denied, it says so.
     */
    public static String text(Throwable failure) {
        return FileFailure.text(failure) + FileOwner.note(failure);
    }
}
