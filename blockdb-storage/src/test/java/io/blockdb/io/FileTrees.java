package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Works on whole directories of any {@link FileSystem}. */
public final class FileTrees {
    private FileTrees() {}

    /** Deletes a file, or a directory with all that it contains. */
    public static void delete(FileSystem files, Path path) throws IOException {
        for (String name : files.isDirectory(path) ? files.list(path) : List.<String>of()) {
            delete(files, path.resolve(name));
        }
        files.delete(path);
    }
}
