package io.blockdb.io;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Expands a leading {@code ~} in a path that a user has entered. A shell does that too, but not inside quotes, in
 * configuration files, or in a service's environment.
 */
public final class UserPath {
    private UserPath() {}

    /**
     * Converts text to a path. A leading {@code ~} is replaced with the home directory of the user that runs this
     * program.
     *
     * @throws InvalidPathException if the text is not a path, begins with another user's home directory, such as
     *     {@code ~ann}, or the home directory is unknown
     */
    public static Path of(String text) {
        String home = System.getenv("HOME");
        return of(text, home == null ? "" : home, System.getProperty("user.home", ""));
    }

    /**
     * Converts text to a path, and expands a leading {@code ~} to {@code shellHome}, or to {@code accountHome} if the
     * former is not an absolute path.
     */
    static Path of(String text, String shellHome, String accountHome) {
        if (!text.startsWith("~")) {
            return Path.of(text);
        }
        Path rest = Path.of(text);
        if (!rest.getName(0).toString().equals("~")) {
            throw new InvalidPathException(
                    text,
                    "'" + rest.getName(0)
                            + "' is not expanded to a home directory: write the full path, or './"
                            + rest.getName(0) + "' for a file with this name");
        }
        Path home = Path.of(shellHome);
        if (!home.isAbsolute()) {
            home = Path.of(accountHome);
        }
        if (!home.isAbsolute()) {
            throw new InvalidPathException(
                    text, "the home directory of this user is unknown: write the full path, or set HOME");
        }
        return rest.getNameCount() == 1 ? home : home.resolve(rest.subpath(1, rest.getNameCount()));
    }
}
