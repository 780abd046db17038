package io.blockdb.io;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;

/** The total length in bytes and the number of all files in a directory tree. */
public record DirectorySize(long bytes, long files) {
    private static final DirectorySize NOTHING = new DirectorySize(0, 0);

    /** Measures a whole directory tree, ignoring files that disappear meanwhile or are inaccessible. */
    public static DirectorySize of(FileSystem fileSystem, Path directory) throws IOException {
        return of(fileSystem, directory, Set.of());
    }

    /**
     * Measures a directory tree that may change concurrently. Files that disappear, or that this user cannot access,
     * are not counted. Symbolic links to directories are not followed, because they may lead anywhere.
     *
     * @param except the names of direct children to skip
     */
    public static DirectorySize of(FileSystem fileSystem, Path directory, Set<String> except) throws IOException {
        DirectorySize sum = NOTHING;
        try {
            for (String name : fileSystem.list(directory)) {
                if (!except.contains(name)) {
                    sum = sum.plus(ofEntry(fileSystem, directory, name));
                }
            }
            return sum;
        } catch (NoSuchFileException | AccessDeniedException goneOrHidden) {
            return NOTHING;
        }
    }

    private static DirectorySize ofEntry(FileSystem fileSystem, Path directory, String name) throws IOException {
        try {
            Path path = directory.resolve(name);
            if (!fileSystem.isDirectory(path)) {
                return new DirectorySize(fileSystem.size(path), 1);
            }
            return fileSystem.linkTarget(path) == null ? of(fileSystem, path) : NOTHING;
        } catch (FileSystemException | InvalidPathException unreadable) {
            // Skip an unreadable entry. It may be the operator's own file, for example one whose name the locale cannot
            // encode.
            return NOTHING;
        }
    }

    public DirectorySize plus(DirectorySize other) {
        return new DirectorySize(bytes + other.bytes, files + other.files);
    }
}
