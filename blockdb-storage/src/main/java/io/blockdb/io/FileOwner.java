package io.blockdb.io;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;

/** Explains "permission denied" by its most common cause: the file belongs to another user. */
public final class FileOwner {
    /** The name that Java gives a user without an account, as is common in containers. */
    private static final String UNNAMED = "?";

    private FileOwner() {}

    /**
     * Returns text to append to the message of a failure. It is empty unless access to another user's file was denied.
     */
    public static String note(Throwable failure) {
        return failure instanceof AccessDeniedException denied && denied.getFile() != null
                ? note(denied.getFile(), System.getProperty("user.name"))
                : "";
    }

    /** If the file is missing or hidden from this process, the nearest directory above it counts. */
    static String note(String name, String user) {
        try {
            Path file = Path.of(name).toAbsolutePath();
            Path visible = file;
            while (!Files.exists(visible) && visible.getParent() != null) {
                visible = visible.getParent();
            }
            String owner = Files.readAttributes(visible, PosixFileAttributes.class)
                    .owner()
                    .getName();
            if (owner.equals(user)) {
                return "";
            }
            return " (" + (visible.equals(file) ? "it" : visible) + " belongs to user " + owner
                    + (user.equals(UNNAMED) ? "" : ", but this process runs as " + user) + ")";
        } catch (IOException | InvalidPathException | UnsupportedOperationException unknown) {
            return "";
        }
    }
}
