package io.blockdb.db.format;

import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Copies or links single files. Each file gets its name after it is complete and synced. The caller syncs the
 * directory.
 *
 * <p>Threading: one thread.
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
            // If both names already were the same file, the rename did nothing.
            fileSystem.delete(temporary);
        }
        return true;
    }

    /** Copies a file, replacing an existing one. */
    public void copy(Path from, Path to, boolean secret) throws IOException {
        try (ReadableFile in = fileSystem.openForReading(from)) {
            copy(in, to, secret);
        }
    }

    /** Copies an open file, replacing an existing one. */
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

    /** Whether a file exists and has the same content as an open one. */
    public boolean same(ReadableFile left, Path other) throws IOException {
        if (!fileSystem.exists(other) || left.size() != fileSystem.size(other)) {
            return false;
        }
        try (ReadableFile right = fileSystem.openForReading(other)) {
            byte[] expected = new byte[CHUNK];
            byte[] found = new byte[CHUNK];
            long at = 0;
            for (int length; (length = left.read(at, expected, 0, CHUNK)) > 0; at += length) {
                int there = right.read(at, found, 0, CHUNK);
                if (!Arrays.equals(expected, 0, length, found, 0, Math.max(0, there))) {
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
