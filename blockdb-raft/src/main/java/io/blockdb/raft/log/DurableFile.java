package io.blockdb.raft.log;

import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;

/** Reads and writes the small files of a member. */
public final class DurableFile {

    private DurableFile() {}

    /** The text of a file; empty if it does not exist. */
    public static String read(FileSystem disk, Path file) throws IOException {
        if (!disk.exists(file)) {
            return "";
        }
        try (ReadableFile open = disk.openForReading(file)) {
            byte[] bytes = new byte[Math.toIntExact(open.size())];
            return new String(bytes, 0, open.read(0, bytes, 0, bytes.length), StandardCharsets.UTF_8);
        }
    }

    /** Replaces a file on the real disk, which Ratis always uses. */
    public static void replace(Path file, byte[] content) throws IOException {
        replace(new DiskFileSystem(), file, content);
    }

    /** Replaces a file as a whole. It survives a power failure when this returns. */
    public static void replace(FileSystem disk, Path file, byte[] content) throws IOException {
        String name = String.valueOf(file.getFileName());
        AtomicFileWriter.write(disk, parent(file), name, name + ".tmp", content, content.length);
    }

    /** Deletes a file if it exists. No power failure brings it back when this returns. */
    public static void delete(FileSystem disk, Path file) throws IOException {
        if (disk.exists(file)) {
            disk.delete(file);
            disk.syncDirectory(parent(file));
        }
    }

    static Path parent(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent());
    }
}
