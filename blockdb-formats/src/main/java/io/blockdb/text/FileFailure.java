package io.blockdb.text;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Objects;

/**
 * Produces readable messages for failed file operations. For common failures, the JDK's message is only the file's
 * name.
 */
public final class FileFailure {
    private FileFailure() {}

    public static String text(Throwable thrown) {
        if (thrown instanceof FileSystemException file && file.getReason() == null) {
            String name = file.getFile();
            if (thrown instanceof NoSuchFileException) {
                return "no such file or directory: " + name;
            }
            if (thrown instanceof AccessDeniedException) {
                return "permission denied: " + name;
            }
            if (thrown instanceof NotDirectoryException) {
                return "not a directory: " + name;
            }
            return thrown.getClass().getSimpleName() + ": " + name;
        }
        return Objects.requireNonNullElse(thrown.getMessage(), thrown.toString());
    }
}
