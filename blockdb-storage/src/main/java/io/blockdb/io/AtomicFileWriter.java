package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;

/** Replaces small files atomically. After a crash, the old content or the new one is found, and never a mixture. */
public final class AtomicFileWriter {
    private AtomicFileWriter() {}

    /**
     * Writes a temporary file, syncs it, renames it over the old file, and syncs the directory. The new content is
     * durable when this returns. If it throws, either content may be found later.
     *
     * @param temporaryName name of the temporary file; a file that a crash has left there is deleted
     * @param length number of bytes to write from the start of {@code bytes}
     */
    public static void write(
            FileSystem fileSystem, Path directory, String name, String temporaryName, byte[] bytes, int length)
            throws IOException {
        write(fileSystem, directory, name, temporaryName, bytes, length, false);
    }

    /**
     * Atomically and durably replaces a file, through a temporary file that is synced and renamed.
     *
     * @param keepTime whether the new file gets the modification time of the old one, which must then exist
     */
    public static void write(
            FileSystem fileSystem,
            Path directory,
            String name,
            String temporaryName,
            byte[] bytes,
            int length,
            boolean keepTime)
            throws IOException {
        Path temporary = directory.resolve(temporaryName);
        deleteIfExists(fileSystem, temporary);
        writeAndClose(fileSystem.create(temporary), bytes, length);
        if (keepTime) {
            fileSystem.copyModifiedTime(directory.resolve(name), temporary);
        }
        install(fileSystem, temporary, directory, name);
    }

    /**
     * Atomically and durably replaces a file with one that only its owner can access. The temporary file has those
     * permissions from the moment it is created.
     */
    public static void writePrivate(
            FileSystem fileSystem, Path directory, String name, String temporaryName, byte[] bytes) throws IOException {
        Path temporary = directory.resolve(temporaryName);
        deleteIfExists(fileSystem, temporary);
        writeAndClose(fileSystem.createPrivate(temporary), bytes, bytes.length);
        install(fileSystem, temporary, directory, name);
    }

    private static void deleteIfExists(FileSystem fileSystem, Path file) throws IOException {
        if (fileSystem.exists(file)) {
            fileSystem.delete(file);
        }
    }

    private static void writeAndClose(WritableFile file, byte[] bytes, int length) throws IOException {
        try (file) {
            file.write(0, bytes, 0, length);
            file.sync();
        }
    }

    private static void install(FileSystem fileSystem, Path temporary, Path directory, String name) throws IOException {
        fileSystem.rename(temporary, directory.resolve(name));
        fileSystem.syncDirectory(directory);
    }
}
