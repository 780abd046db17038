package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;

/** Checks whether the POSIX mode of a data directory exposes its files to every local user. */
public final class DirectoryMode {
    private DirectoryMode() {}

    /**
     * Returns whether all users may enter the directory and its ledger directory. File names are predictable, so they
     * need no permission to list them. Parent directories are ignored, because their protection does not survive a move
     * or a bind mount. Returns false if there is no ledger yet, or the file system has no POSIX modes.
     */
    public static boolean isOpenToAll(Path dataDirectory) {
        try {
            return othersMayEnter(dataDirectory) && othersMayEnter(dataDirectory.resolve("ledger"));
        } catch (IOException | UnsupportedOperationException unknown) {
            return false;
        }
    }

    /** Returns the shell command that denies other users access, and leaves the group's access unchanged. */
    public static String remedy(Path dataDirectory) {
        String path = dataDirectory.toAbsolutePath().normalize().toString();
        return "chmod o-rwx " + (path.matches("[\\w/.+:@-]+") ? path : "'" + path.replace("'", "'\\''") + "'");
    }

    private static boolean othersMayEnter(Path directory) throws IOException {
        return Files.getPosixFilePermissions(directory).contains(PosixFilePermission.OTHERS_EXECUTE);
    }
}
