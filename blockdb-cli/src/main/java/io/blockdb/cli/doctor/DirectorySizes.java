package io.blockdb.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sizes of a database's files, read without opening or locking the database.
 *
 * @param ledger the total size of the ledger's files in bytes
 * @param index the total size of the index files in bytes
 * @param newest the latest modification time of these files, in milliseconds since the Unix epoch
 */
public record DirectorySizes(long ledger, long index, long newest) {
    /** Returns the sizes of the database in a directory, or zeros if there is no database. */
    public static DirectorySizes of(Path directory) throws IOException {
        long[] sizes = new long[2];
        long newest = 0;
        String[] names = {"ledger", "index"};
        for (int i = 0; i < names.length; i++) {
            for (BasicFileAttributes file : files(directory.resolve(names[i]))) {
                sizes[i] += file.size();
                newest = Math.max(newest, file.lastModifiedTime().toMillis());
            }
        }
        return new DirectorySizes(sizes[0], sizes[1], newest);
    }

    /**
     * Returns the attributes of the regular files in a directory, without recursing. Files that are deleted
     * concurrently are skipped.
     */
    private static List<BasicFileAttributes> files(Path directory) throws IOException {
        List<Path> paths;
        try (Stream<Path> list = Files.list(directory)) {
            paths = list.toList();
        } catch (NoSuchFileException | NotDirectoryException e) {
            return List.of();
        }
        List<BasicFileAttributes> files = new ArrayList<>();
        for (Path path : paths) {
            BasicFileAttributes file = attributes(path);
            if (file != null && file.isRegularFile()) {
                files.add(file);
            }
        }
        return Collections.unmodifiableList(files);
    }

    private static @Nullable BasicFileAttributes attributes(Path path) throws IOException {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class);
        } catch (NoSuchFileException e) {
            return null;
        }
    }
}
