package io.blockdb.ledger;

import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Prevents the ledger from filling the disk. Appends leave a reserve free, and the space that other components will
 * need. The free space is checked only once for many appends. If the ledger has a volume of its own, the other one must
 * have that room too, because it takes the index.
 *
 * <p>Threading: the committer only, unless a method says otherwise.
 */
final class DiskSpaceGuard {
    /**
     * Maximum overhead of an entry in addition to its leaf data and value: the head of a value frame, salt, padding and
     * offset.
     */
    private static final int ENTRY_OVERHEAD = 64;

    private final FileSystem fileSystem;
    private final Path directory;
    private final Volumes volumes;
    private final long reserve;

    /** Number of bytes that may be appended before the free space is checked again. */
    private long allowance;

    /** Number of bytes to keep free in addition to the reserve. */
    private long keptFree;

    DiskSpaceGuard(FileSystem fileSystem, Path directory, long reserve) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.volumes = new Volumes(fileSystem, directory.toAbsolutePath().resolveSibling(""), directory);
        this.reserve = reserve;
    }

    /** Sets the number of bytes to keep free in addition to the reserve. */
    void keepFree(long bytes) {
        keptFree = bytes;
    }

    /**
     * Number of bytes that can still be appended if {@code kept} bytes stay free in addition to the reserve; at least
     * 0.
     *
     * <p>Threading: any thread.
     */
    long writable(long kept) throws IOException {
        return Math.max(0, volumes.fullest().usable() - reserve - kept);
    }

    /** Number of bytes that may be written before the free space is checked again. */
    long allowed() {
        return allowance;
    }

    /** Records that bytes were written. */
    void take(long bytes) {
        allowance -= bytes;
    }

    /** Forces a check of the free space before the next append. */
    void forceRecheck() {
        allowance = 0;
    }

    /**
     * Whether a write failed because the disk was full. The system's message may be in another language, so this also
     * checks the free space.
     */
    static boolean wasFull(FileSystem fileSystem, Path file, long needed, IOException failure) {
        String message = String.valueOf(failure.getMessage());
        if (message.contains("No space left on device") || message.contains("Disk quota exceeded")) {
            return true;
        }
        try {
            return fileSystem.usableSpace(file) < needed;
        } catch (IOException e) {
            failure.addSuppressed(e);
            return false;
        }
    }

    /** An upper bound for the size of a block. */
    static long upperBound(List<BlockEntry> entries) {
        long content = 0;
        for (BlockEntry entry : entries) {
            content += entry.leaf().length + (long) entry.valueLength() + ENTRY_OVERHEAD;
        }
        if (content > FrameFormat.CONTENT_LENGTH_MAX) {
            throw new IllegalArgumentException("a block of " + entries.size() + " entries takes up to " + content
                    + " bytes, but at most " + FrameFormat.CONTENT_LENGTH_MAX + " are allowed");
        }
        return content
                + FrameFormat.HEAD_LENGTH
                + BlockHeader.LENGTH
                + SegmentFormat.HEADER_LENGTH
                + SegmentFormat.SEAL_LENGTH;
    }

    /**
     * Checks the free space, and throws if there are less than {@code needed} bytes.
     *
     * @param tree bytes that the ledger tree still has to write
     */
    void check(long needed, long tree) throws IOException {
        long kept = reserve + keptFree + tree;
        Path fullest = volumes.areTwo() ? volumes.fullest().directory() : directory;
        long usable = fileSystem.usableSpace(fullest, kept + needed);
        long free = usable - kept;
        if (free < needed) {
            throw new DiskFullException(fullest.toString(), needed, usable, kept);
        }
        allowance = needed + Math.min((free - needed) / 4, reserve / 8);
    }
}
