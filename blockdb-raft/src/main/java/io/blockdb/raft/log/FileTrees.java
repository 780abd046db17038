package io.blockdb.raft.log;

import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;

/** Deletes directory trees that may contain erasable values, such as a Raft log or a replica's ledger. */
public final class FileTrees {
    private FileTrees() {}

    /**
     * Deletes a file or directory recursively, if it exists.
     *
     * @throws LinkedFilesException at a symbolic link. Deleting only the link would hide its target, and deleting the
     *     target could destroy files that a copy of the data directory uses
     */
    public static void delete(FileSystem disk, Path path) throws IOException {
        Path target = disk.linkTarget(path);
        if (target != null) {
            throw new LinkedFilesException(path, target);
        }
        if (disk.isDirectory(path)) {
            for (String name : disk.list(path)) {
                delete(disk, path.resolve(name));
            }
        }
        if (disk.exists(path)) {
            disk.delete(path);
        }
    }

    /** A deletion has met a symbolic link. The message says what the operator must do. */
    public static final class LinkedFilesException extends IOException {
        private static final long serialVersionUID = 1;

        LinkedFilesException(Path link, Path target) {
            super(link + " is a symbolic link to " + target + ", which erasures no longer reach."
                    + " Delete the target unless something else needs it, and then the link");
        }
    }
}
