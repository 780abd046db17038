package io.blockdb.io;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A regular file's path and its file key (the device and inode on Unix), which distinguishes it from a later file with
 * the same name.
 *
 * @param key the file key, or null if the system has none
 */
record FileIdentity(Path file, @Nullable Object key) {
    /** Returns the identity of the regular file that currently has this path. */
    static FileIdentity of(Path file) throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        if (!attributes.isRegularFile()) {
            throw new FileSystemException(file.toString(), null, "Not a regular file");
        }
        return new FileIdentity(file, attributes.fileKey());
    }

    /**
     * Opens a channel to this file, initially or after an interrupt has closed the previous one. Throws if another file
     * has taken its name.
     */
    FileChannel open(OpenOption... options) throws IOException {
        FileChannel fresh = FileChannel.open(file, options);
        boolean same = false;
        try {
            Object found = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
            same = Objects.equals(key, found);
            if (!same) {
                throw new IOException("replaced by another file while it was being read");
            }
            return fresh;
        } finally {
            if (!same) {
                fresh.close();
            }
        }
    }
}
