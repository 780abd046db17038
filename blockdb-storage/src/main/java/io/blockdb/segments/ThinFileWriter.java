package io.blockdb.segments;

import static io.blockdb.segments.ThinFormat.PAGE;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the file of a sealed segment by a thin one: {@link #prepare}, {@link #install}, {@link #removeCopies}. After a
 * crash the segment has one of the two files, and {@link #removeCopies} finds the other.
 *
 * <p>Threading: one thread. No value of the segment may be overwritten meanwhile.
 */
public final class ThinFileWriter {
    private final FileSystem fileSystem;
    private final Path segment;
    private final Path directory;
    private final Path fresh;
    private final Path old;

    public ThinFileWriter(FileSystem fileSystem, Path segment) {
        this.fileSystem = fileSystem;
        this.segment = segment;
        this.directory = Objects.requireNonNull(segment.getParent());
        this.fresh = segment.resolveSibling(segment.getFileName() + "-thin");
        this.old = segment.resolveSibling(segment.getFileName() + "-old");
    }

    /**
     * Writes the first bytes of a segment as a thin file, and returns the length of that file. Does not sync.
     *
     * @param out null to only measure
     * @param progress receives the numbers of bytes that were read
     */
    public static long write(ReadableFile from, long size, @Nullable WritableFile out, LongConsumer progress)
            throws IOException {
        ByteBuffer front = ByteBuffer.allocate(ThinFormat.TABLE_AT + ThinFormat.tableLength(size));
        long position = front.position(ThinFormat.TABLE_AT).capacity();
        for (long offset = 0; offset < size; offset += PAGE) {
            byte[] page = ThinFormat.encodePage((int) (offset / PAGE), ThinFormat.readPadded(from, offset, PAGE));
            if (out != null) {
                out.write(position, page, 0, page.length);
            }
            front.putLong(position);
            position += page.length;
            progress.accept(Math.min(PAGE, size - offset));
        }
        if (out != null) {
            byte[] header = ThinFormat.header(size, position);
            out.write(0, front.rewind().put(header).put(header).array(), 0, front.capacity());
        }
        return position;
    }

    /** Writes the thin file beside the segment, and compares both as the disk has them. */
    public void prepare(LongConsumer progress) throws IOException {
        if (SegmentFile.hasDamagedLayout(fileSystem, segment)) {
            throw new CorruptionException(segment.toString(), 0, 0, "the thin file is damaged. Run 'verify --repair'");
        }
        try (SegmentFile from = SegmentFile.open(fileSystem, segment);
                WritableFile out = fileSystem.create(fresh)) {
            // A crash must not lose the name of a file that has values.
            fileSystem.syncDirectory(directory);
            if (write(from, from.size(), out, progress) >= fileSystem.size(segment)) {
                throw new IOException(fresh + " is not shorter than the segment");
            }
            out.sync();
        }
        try (SegmentFile from = SegmentFile.openUncached(fileSystem, segment);
                SegmentFile copy = SegmentFile.openUncached(fileSystem, fresh)) {
            long size = from.size();
            for (long offset = 0; offset < size; offset += PAGE) {
                if (!ThinFormat.readPadded(from, offset, PAGE).equals(ThinFormat.readPadded(copy, offset, PAGE))) {
                    throw new CorruptionException(
                            fresh.toString(), offset, PAGE, "differs from the segment. Check the disk");
                }
                progress.accept(PAGE);
            }
        }
    }

    /**
     * Gives the thin file the name of the segment. Without hard links, the old file must be overwritten at once.
     *
     * @param undecided is called if the sync of the new name fails. Nobody knows then which file a crash would leave
     */
    public void install(Consumer<IOException> undecided) throws IOException {
        // A full disk can refuse the link although the file has another name, which is somebody's backup.
        boolean keepsAName = fileSystem.link(segment, old) || fileSystem.hasOtherNames(segment);
        try (WritableFile nameless = keepsAName ? null : fileSystem.openForWriting(segment)) {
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

    /** Overwrites and deletes the old or the unfinished file. No later erasure could reach its values in free blocks. */
    public void removeCopies() throws IOException {
        for (Path copy : List.of(old, fresh)) {
            if (fileSystem.exists(copy)) {
                fileSystem.syncDirectory(directory);
                // With the same length it is still the segment itself. With another name, it is somebody's backup.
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
        byte[] zeros = new byte[8 * PAGE];
        long size = out.size();
        out.write(0, zeros, 0, (int) Math.min(size, ThinFormat.TABLE_AT));
        for (long at = 0; at < size; at += zeros.length) {
            out.write(at, zeros, 0, (int) Math.min(zeros.length, size - at));
        }
        out.sync();
        out.truncate(Math.min(size, ThinFormat.TABLE_AT));
    }
}
