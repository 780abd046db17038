package io.blockdb.server.config;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Describes a failure in words. Exceptions of the file system often have only the file's name as their message. */
public final class FileErrorText {
    private FileErrorText() {}

    /** The failure as text that names the file and what is wrong with it. */
    public static String text(Throwable failure) {
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            String what = failure instanceof NoSuchFileException
                    ? "no such file or directory"
                    : failure instanceof AccessDeniedException
                            ? "permission denied"
                            : failure.getClass().getSimpleName();
            return what + ": " + file.getFile();
        }
        String message = failure.getMessage();
        return message == null ? failure.toString() : message;
    }
}
