package io.blockdb.ledger;

import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Rejects appends before the ledger fills the disk. Appends must leave a reserve free, plus the space that other
 * components will need. Each check of the free space grants an allowance of bytes, which covers many appends. If the
 * ledger has its own volume, the same check applies to the data directory's volume, which holds the index.
 *
 * <p>Threading: confined to the committer (the holder of the commit lock), unless a method says otherwise.
 */
final class DiskSpaceGuard {
    /**
     * An upper bound in bytes on what an entry takes besides its leaf data and value: the head of its value frame, the
     * salt, padding and the value's offset.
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
     * Returns how many more bytes can be appended while the reserve and {@code kept} further bytes stay free. The
     * result is never negative.
     *
     * <p>Threading: thread-safe.
     */
    long writable(long kept) throws IOException {
        return Math.max(0, volumes.fullest().usable() - reserve - kept);
    }

    /** Returns how many bytes may be written before the free space must be checked again. */
    long allowed() {
        return allowance;
    }

    /** Deducts written bytes from the allowance that the last free space check granted. */
    void take(long bytes) {
        allowance -= bytes;
    }

    /** Forces a check of the free space before the next append. */
    void forceRecheck() {
        allowance = 0;
    }

    /**
     * Returns whether a write of {@code needed} bytes failed because the disk was full. The operating system's error
     * message may be localised, so this also checks the free space.
     */
    static boolean wasFull(FileSystem fileSystem, Path file, long needed, IOException failure) {
        if (Volumes.isOutOfSpace(failure)) {
            return true;
        }
        try {
            return fileSystem.usableSpace(file) < needed;
        } catch (IOException e) {
            failure.addSuppressed(e);
            return false;
        }
    }

    /**
     * Returns an upper bound on the bytes that appending a block with these entries writes, including a seal and a new
     * segment's header.
     *
     * @throws IllegalArgumentException if the entries may not fit into one frame
     */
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
     * Checks that {@code needed} bytes can be appended without using reserved space, and grants a new allowance.
     *
     * @param treeBytes the bytes that the ledger's Merkle tree still has to write, which must also stay free
     * @throws DiskFullException if too little space is free
     */
    void check(long needed, long treeBytes) throws IOException {
        long kept = reserve + keptFree + treeBytes;
        Path fullest = volumes.areTwo() ? volumes.fullest().directory() : directory;
        long usable = fileSystem.usableSpace(fullest, kept + needed);
        long free = usable - kept;
        if (free < needed) {
            throw new DiskFullException(fullest.toString(), needed, usable, kept);
        }
        allowance = needed + Math.min((free - needed) / 4, reserve / 8);
    }
}
