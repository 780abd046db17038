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

    /** @param keepTime whether the new file gets the modification time of the old one, which must exist then */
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
        if (fileSystem.exists(temporary)) {
            fileSystem.delete(temporary);
        }
        try (WritableFile file = fileSystem.create(temporary)) {
            file.write(0, bytes, 0, length);
            file.sync();
        }
        if (keepTime) {
            fileSystem.copyModifiedTime(directory.resolve(name), temporary);
        }
        fileSystem.rename(temporary, directory.resolve(name));
        fileSystem.syncDirectory(directory);
    }
}
