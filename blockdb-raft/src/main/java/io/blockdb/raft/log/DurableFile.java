package io.blockdb.raft.log;

import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Writes the small files of a member. */
public final class DurableFile {

    private DurableFile() {}

    /** Replaces a file as a whole. It survives a power failure when this returns. */
    public static void replace(Path file, byte[] content) throws IOException {
        String name = String.valueOf(file.getFileName());
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        AtomicFileWriter.write(new DiskFileSystem(), directory, name, name + ".tmp", content, content.length);
    }

    /** Deletes a file if it exists. No power failure brings it back when this returns. */
    public static void delete(Path file) throws IOException {
        delete(new DiskFileSystem(), file);
    }

    static void delete(FileSystem disk, Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            disk.syncDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
        }
    }
}
