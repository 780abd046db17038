package io.blockdb.db.format;

import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Copies, links and writes single files atomically. Each file is created under a temporary name, and renamed once it is
 * complete and synced. The caller must sync the directory.
 *
 * <p>Threading: not thread-safe.
 */
public final class FileCopies {
    private static final int CHUNK = 1 << 20;
    private static final String TEMPORARY = ".tmp";

    private final FileSystem fileSystem;

    public FileCopies(FileSystem fileSystem) {
        this.fileSystem = fileSystem;
    }

    /** Replaces {@code to} with a hard link to {@code from}. Returns false if that is not possible. */
    public boolean link(Path from, Path to) throws IOException {
        Path temporary = temporary(to);
        if (!fileSystem.link(from, temporary)) {
            return false;
        }
        fileSystem.rename(temporary, to);
        if (fileSystem.exists(temporary)) {
            // If both names were already links to the same file, the rename did nothing and left the temporary name.
            fileSystem.delete(temporary);
        }
        return true;
    }

    /** Copies a file, replacing any existing one. If {@code secret} is true, only the owner can read the copy. */
    public void copy(Path from, Path to, boolean secret) throws IOException {
        try (ReadableFile in = fileSystem.openForReading(from)) {
            copy(in, to, secret);
        }
    }

    /** Copies an open file, replacing any existing one. If {@code secret} is true, only the owner can read the copy. */
    public void copy(ReadableFile in, Path to, boolean secret) throws IOException {
        Path temporary = temporary(to);
        try (WritableFile out = secret ? fileSystem.createPrivate(temporary) : fileSystem.create(temporary)) {
            byte[] bytes = new byte[CHUNK];
            long at = 0;
            for (int length; (length = in.read(at, bytes, 0, bytes.length)) > 0; at += length) {
                out.write(at, bytes, 0, length);
            }
            out.sync();
        }
        fileSystem.rename(temporary, to);
    }

    /** Writes a file, replacing an existing one. */
    public void write(byte[] bytes, Path to) throws IOException {
        Path temporary = temporary(to);
        try (WritableFile out = fileSystem.create(temporary)) {
            out.write(0, bytes, 0, bytes.length);
            out.sync();
        }
        fileSystem.rename(temporary, to);
    }

    /** Returns whether the file {@code other} exists and has the same content as the open file {@code left}. */
    public boolean same(ReadableFile left, Path other) throws IOException {
        if (!fileSystem.exists(other) || left.size() != fileSystem.size(other)) {
            return false;
        }
        try (ReadableFile right = fileSystem.openForReading(other)) {
            byte[] expected = new byte[CHUNK];
            byte[] found = new byte[CHUNK];
            long at = 0;
            for (int length; (length = left.read(at, expected, 0, CHUNK)) > 0; at += length) {
                int otherLength = right.read(at, found, 0, CHUNK);
                if (!Arrays.equals(expected, 0, length, found, 0, Math.max(0, otherLength))) {
                    return false;
                }
            }
            return true;
        }
    }

    private Path temporary(Path file) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + TEMPORARY);
        if (fileSystem.exists(temporary)) {
            fileSystem.delete(temporary);
        }
        return temporary;
    }
}
