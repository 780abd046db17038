package io.blockdb.server.config;

import io.blockdb.io.FileOwner;
import io.blockdb.text.FileFailure;

/** Describes a failure in words. Exceptions of the file system often have only the file's name as their message. */
public final class FileErrorText {
    private FileErrorText() {}

    /** The failure as text that names the file and what is wrong with it. */
    public static String text(Throwable failure) {
        return FileFailure.text(failure) + FileOwner.note(failure);
    }
}
