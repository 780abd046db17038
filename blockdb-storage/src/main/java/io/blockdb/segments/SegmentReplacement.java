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
 * Replaces the file of a sealed segment by a thin or packed one: {@link #prepare}, {@link #install},
 * {@link #removeCopies}. After a crash the segment has one of the two files, and {@link #removeCopies} finds the other.
 *
 * <p>Threading: one thread. No value of the segment may be overwritten meanwhile.
 */
public final class SegmentReplacement {
    /** Both files are compared in pieces of this length. */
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
        // Every release that erases knows these two names, so a packed file uses them too.
        this.fresh = segment.resolveSibling(segment.getFileName() + "-thin");
        this.old = segment.resolveSibling(segment.getFileName() + "-old");
    }

    /**
     * Whether the segment is a symbolic link, and so must not be replaced. Copies of the directory may link to the same
     * file, and nothing counts them. Overwriting that file would destroy them, and leaving it behind would hide its
     * values from erasures.
     */
    public boolean isSymbolicLink() throws IOException {
        return fileSystem.linkTarget(segment) != null;
    }

    /**
     * Gives a new file the owner and rights of the segment. Otherwise the server could not erase in a file that root
     * has written.
     */
    public static void keepAccess(FileSystem fileSystem, Path segment, Path fresh) throws IOException {
        try {
            fileSystem.copyAccess(segment, fresh);
        } catch (FileSystemException onlyRootChangesOwners) {
            fileSystem.limitAccess(fresh, segment);
        }
    }

    /** What the new file has. */
    @FunctionalInterface
    public interface Content {
        /** Writes the file without a sync, and returns its length. */
        long write(WritableFile out) throws IOException;
    }

    /**
     * Writes the new file beside the segment, and compares the bytes of both as the disk has them.
     *
     * @param lengthMax less than the length of the old file, because readers tell the two apart by their lengths
     * @param progress receives the numbers of bytes that were compared
     * @return false if the new file is longer than that, and must not be installed
     */
    public boolean prepare(Content content, long lengthMax, LongConsumer progress) throws IOException {
        if (SegmentFile.hasDamagedLayout(fileSystem, segment)) {
            throw new CorruptionException(segment.toString(), 0, 0, "the file is damaged. Run 'verify --repair'");
        }
        // removeCopies must be able to overwrite the old file, and a new one with the same permissions.
        fileSystem.openForWriting(segment).close();
        try (WritableFile out = fileSystem.create(fresh)) {
            keepAccess(fileSystem, segment, fresh);
            // A crash must not lose the name of a file that has values.
            fileSystem.syncDirectory(directory);
            if (content.write(out) > lengthMax) {
                wipe(out); // It may be just as long as the segment, and removeCopies would then spare it.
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

    /** Like {@link #prepare}, for the same file without the space of its erased values. */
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
            // A piece ends with a chunk, so that a long value is unpacked only once.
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
     * Gives the new file the name of the segment. Without hard links, the old file must be overwritten at once.
     *
     * @param erasable whether the segment has a value with a salt. If not, the old file only loses its name, and is
     *     never written to. A backup may share it by a hard link, and not every system tells that
     * @param undecided is called if the sync of the new name fails. Nobody knows then which file a crash would leave
     */
    public void install(boolean erasable, Consumer<IOException> undecided) throws IOException {
        // A full disk can refuse the link although the file has another name, which is somebody's backup.
        boolean wipeAtOnce = erasable && !fileSystem.link(segment, old) && !fileSystem.hasOtherNames(segment);
        try (WritableFile nameless = wipeAtOnce ? fileSystem.openForWriting(segment) : null) {
            fileSystem.syncDirectory(directory);
            try {
                fileSystem.rename(fresh, segment);
            } catch (IOException e) {
                // On Windows the rename includes the sync.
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
            if (nameless != null) {
                wipe(nameless);
            }
        }
    }

    /**
     * Overwrites and deletes the old or the unfinished file. No later erasure could reach its values in free blocks.
     */
    public void removeCopies() throws IOException {
        for (Path copy : List.of(old, fresh)) {
            if (fileSystem.exists(copy)) {
                fileSystem.syncDirectory(directory);
                // With the same length it may be the segment itself. With another name, it is somebody's backup.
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

    /** The header goes first, for {@link SegmentFile}. Truncating frees the space while readers have the file open. */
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
