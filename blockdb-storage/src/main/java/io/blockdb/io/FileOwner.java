package io.blockdb.io;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;

/** Adds a hint to "permission denied" errors about their most common cause: the file belongs to another user. */
public final class FileOwner {
    /** The name that Java gives a user without an account, as is common in containers. */
    private static final String UNNAMED = "?";

    private FileOwner() {}

    /**
     * Returns a note that names the file's owner, to be appended to a failure's message. Returns an empty string unless
     * access to another user's file was denied.
     */
    public static String note(Throwable failure) {
        return failure instanceof AccessDeniedException denied && denied.getFile() != null
                ? note(denied.getFile(), System.getProperty("user.name"))
                : "";
    }

    /**
     * Returns a note that names the owner of file {@code name}, or an empty string if that is {@code user} or unknown.
     * If the file is missing or inaccessible, reports on its nearest visible ancestor directory.
     */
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
