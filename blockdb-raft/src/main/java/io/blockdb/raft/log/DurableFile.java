package io.blockdb.raft.log;

import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;

/** Reads, replaces and deletes a member's small state files, such that changes survive a power failure. */
public final class DurableFile {

    private DurableFile() {}

    /** Returns a file's content as UTF-8, or an empty string if the file does not exist. */
    public static String read(FileSystem disk, Path file) throws IOException {
        if (!disk.exists(file)) {
            return "";
        }
        try (ReadableFile open = disk.openForReading(file)) {
            byte[] bytes = new byte[Math.toIntExact(open.size())];
            return new String(bytes, 0, open.read(0, bytes, 0, bytes.length), StandardCharsets.UTF_8);
        }
    }

    /** Atomically and durably replaces a file on the real file system, which is the only one that Ratis uses. */
    public static void replace(Path file, byte[] content) throws IOException {
        replace(new DiskFileSystem(), file, content);
    }

    /** Atomically replaces a file. The new content is durable when this method returns. */
    public static void replace(FileSystem disk, Path file, byte[] content) throws IOException {
        String name = String.valueOf(file.getFileName());
        AtomicFileWriter.write(disk, parent(file), name, name + ".tmp", content, content.length);
    }

    /** Deletes a file if it exists, and syncs its directory so that the deletion is durable. */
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
