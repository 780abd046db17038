package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Atomically replaces a sealed segment's file by a thin or compressed one. Call {@link #prepare}, {@link #install} and
 * {@link #removeCopies} in that order. After a crash, the segment's name refers to either the old or the new file, and
 * {@link #removeCopies} removes the other.
 *
 * <p>Threading: not thread-safe. No value of the segment may be overwritten concurrently.
 */
public final class SegmentReplacement {
    /** The buffer size in bytes for comparing the old and new files, and for wiping a file. */
    private static final int PIECE = 256 << 10;

    private final FileSystem fileSystem;
    private final Path segment;
    private final Path directory;
    private final Path fresh;
    private final Path old;

    public SegmentReplacement(FileSystem fileSystem, Path segment) {
        this.fileSystem = fileSystem;
        this.segment = segment;
        this.directory = Objects.requireNonNull(segment.getParent());
        // Erasures in every release remove leftover files with these two suffixes. So compression uses "-thin" too.
        this.fresh = segment.resolveSibling(segment.getFileName() + "-thin");
        this.old = segment.resolveSibling(segment.getFileName() + "-old");
    }

    /**
     * Returns whether the segment is a symbolic link, and so must not be replaced. Copies of the directory may link to
     * the same target file, and no link count reveals them. Wiping the target would destroy those copies. Keeping the
     * target would leave values in a file that erasures no longer reach.
     */
    public boolean isSymbolicLink() throws IOException {
        return fileSystem.linkTarget(segment) != null;
    }

    /**
     * Gives a new file the segment's owner, group and permissions, so that the server can erase values in a file that
     * root has written. If those attributes cannot be copied, the new file's permissions are restricted to at most the
     * segment's.
     */
    public static void keepAccess(FileSystem fileSystem, Path segment, Path fresh) throws IOException {
        try {
            fileSystem.copyAccess(segment, fresh);
        } catch (FileSystemException onlyRootChangesOwners) {
            fileSystem.limitAccess(fresh, segment);
        }
    }

    /** Produces the content of the replacement file. */
    @FunctionalInterface
    public interface Content {
        /** Writes the replacement to {@code out} without syncing it, and returns its length in bytes. */
        long write(WritableFile out) throws IOException;
    }

    /**
     * Writes and syncs the replacement next to the segment, and verifies that both files return the same bytes when
     * read from disk.
     *
     * @param lengthMax the maximum length of the replacement. It must be below the old file's length, because readers
     *     distinguish the two by length
     * @param progress receives each increment of compared bytes
     * @return false if the replacement exceeds {@code lengthMax}, and must not be installed
     */
    public boolean prepare(Content content, long lengthMax, LongConsumer progress) throws IOException {
        if (SegmentFile.hasDamagedLayout(fileSystem, segment)) {
            throw new CorruptionException(segment.toString(), 0, 0, "the file is damaged. Run 'verify --repair'");
        }
        // Fail early if the segment is not writable. removeCopies() will have to wipe either the old file or the new
        // one, which gets the same permissions.
        fileSystem.openForWriting(segment).close();
        try (WritableFile out = fileSystem.create(fresh)) {
            keepAccess(fileSystem, segment, fresh);
            // Sync the new name before writing values, so that a crash cannot leave them in a file that erasures cannot
            // find.
            fileSystem.syncDirectory(directory);
            if (content.write(out) > lengthMax) {
                wipe(out); // removeCopies() would not wipe a file that is exactly as long as the segment.
                return false;
            }
            out.sync();
        }
        try (SegmentFile from = SegmentFile.openUncached(fileSystem, segment);
                SegmentFile copy = SegmentFile.openUncached(fileSystem, fresh)) {
            copy.checkSpareParts(fresh.toString());
            compare(from, copy, progress);
        }
        return true;
    }

    /**
     * Writes and verifies a replacement that omits the space of the segment's erased values.
     *
     * @throws IOException if the replacement is not shorter than the segment's current file
     */
    public void prepareCompact(LongConsumer progress) throws IOException {
        Content compact = out -> {
            try (SegmentFile from = SegmentFile.open(fileSystem, segment)) {
                return from.writeCompact(out, from.size(), progress);
            }
        };
        if (!prepare(compact, fileSystem.size(segment) - 1, progress)) {
            throw new IOException(fresh + " is not shorter than the segment");
        }
    }

    private void compare(SegmentFile from, SegmentFile copy, LongConsumer progress) throws IOException {
        long size = Math.max(from.size(), copy.size());
        for (long offset = 0; offset < size; ) {
            // End each piece at a chunk boundary, so that a long value is decompressed only once.
            int length = (int) (copy.endOfChunk(Math.min(size, offset + PIECE) - 1) - offset);
            byte[] expected = new byte[length];
            byte[] found = new byte[length];
            if (from.read(offset, expected, 0, length) != copy.read(offset, found, 0, length)
                    || !Arrays.equals(expected, found)) {
                throw new CorruptionException(
                        fresh.toString(), offset, length, "differs from the segment. Check the disk");
            }
            progress.accept(length);
            offset += length;
        }
    }

    /**
     * Renames the replacement over the segment, and syncs the directory. An old file with erasable values is kept under
     * a hard link, for {@link #removeCopies} to wipe. If no link can be made, the old file is wiped at once, unless a
     * backup shares it.
     *
     * @param erasable whether the segment has a salted value. If not, the old file is only unlinked, and never
     *     overwritten: a backup may share it through a hard link, which not every system reports
     * @param undecided called if the rename could not be synced. It is then unknown which of the two files a crash
     *     would leave
     */
    public void install(boolean erasable, Consumer<IOException> undecided) throws IOException {
        // A failed link() does not prove that the file has no other hard link, because it also fails on a full disk.
        // Another link belongs to a backup, which must not be wiped.
        boolean wipeAtOnce = erasable && !fileSystem.link(segment, old) && !fileSystem.hasOtherNames(segment);
        try (WritableFile oldFile = wipeAtOnce ? fileSystem.openForWriting(segment) : null) {
            fileSystem.syncDirectory(directory);
            try {
                fileSystem.rename(fresh, segment);
            } catch (IOException e) {
                // On Windows, rename() also syncs. If the new file has lost its temporary name, only that sync failed.
                if (fileSystem.protectsOpenFiles() && !fileSystem.exists(fresh)) {
                    undecided.accept(e);
                }
                throw e;
            }
            try {
                fileSystem.syncDirectory(directory);
            } catch (IOException e) {
                undecided.accept(e);
                throw e;
            }
            if (oldFile != null) {
                wipe(oldFile);
            }
        }
    }

    /**
     * Wipes and deletes the replaced file and any unfinished replacement. Merely deleting them would leave their values
     * in free disk blocks, where no later erasure could reach them.
     */
    public void removeCopies() throws IOException {
        for (Path copy : List.of(old, fresh)) {
            if (fileSystem.exists(copy)) {
                fileSystem.syncDirectory(directory);
                // Do not wipe a file that has the segment's length, because it may be a hard link to the segment
                // itself. Do not wipe a file that has another hard link either, because a backup shares it.
                if (fileSystem.size(copy) != fileSystem.size(segment) && !fileSystem.hasOtherNames(copy)) {
                    try (WritableFile out = fileSystem.openForWriting(copy)) {
                        wipe(out);
                    }
                }
                fileSystem.delete(copy);
                fileSystem.syncDirectory(directory);
            }
        }
    }

    /**
     * Overwrites a file with zeros, syncs it, and truncates it to the length of its headers. The headers are zeroed
     * first, so that {@link SegmentFile} readers notice. Truncating frees the space even while readers have the file
     * open.
     */
    private static void wipe(WritableFile out) throws IOException {
        byte[] zeros = new byte[PIECE];
        long size = out.size();
        out.write(0, zeros, 0, (int) Math.min(size, ThinFormat.TABLE_AT));
        for (long at = 0; at < size; at += zeros.length) {
            out.write(at, zeros, 0, (int) Math.min(zeros.length, size - at));
        }
        out.sync();
        out.truncate(Math.min(size, ThinFormat.TABLE_AT));
    }
}
