package io.blockdb.db.signing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.Hash;
import io.blockdb.db.Options;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.InclusionProof;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An on-disk cache of the Merkle trees of large blocks, so that a receipt need not read and hash its whole block. It
 * contains only hashes, so erasure does not touch it.
 *
 * <p>The cache is direct-mapped: a block's position follows from its first sequence, modulo the capacity, and a block
 * overwrites whatever was there. It therefore needs no heap. A block is stored as its {@link EntryTree}, followed by
 * the hashes of its entries.
 *
 * <p>Nothing in the file is trusted. It has no header or checksum and is never synced, because the caller verifies each
 * path against a signed root. That one check detects bytes that are missing, stale, torn or corrupt. An I/O error is a
 * cache miss.
 *
 * <p>Threading: thread-safe. A read-only database reads the file, but does not write it.
 */
final class EntryHashFile {
    static final String NAME = "ENTRY_HASHES";

    /**
     * The number of consecutive entries that the cache holds. A block that begins near the end of the file extends the
     * file instead of wrapping around. Even so, the file stays within 85 MiB.
     */
    static final int CAPACITY = 1 << 21;

    /** The file space for each entry: 32 bytes for its hash, and 8 for its share of the block's {@link EntryTree}. */
    static final int BYTES_PER_ENTRY = 40;

    /** The minimum number of entries in a cached block. A smaller block is quick enough to read and hash. */
    static final int BLOCK_ENTRIES_MIN = 32;

    private static final int BLOCK_ENTRIES_MAX = 1 << 17;

    /**
     * The free disk space, in bytes, that must remain beyond the disk reserve and the unflushed memtables for the cache
     * to be written. The cache must never be what fills the disk.
     */
    private static final long FREE_SPACE_MARGIN = 256 << 20;

    /**
     * The number of blocks that are not cached after a failed write to the file, because hashing them would probably be
     * wasted.
     */
    static final int BLOCKS_SKIPPED_AFTER_FAILURE = 100;

    private static final Logger LOG = LoggerFactory.getLogger(EntryHashFile.class);

    private final Options options;
    private final FileSystem files;
    private final Path directory;
    private final Path file;
    private final LongSupplier unflushedBytes;
    private final int capacity;
    private final AtomicInteger blocksToSkip = new AtomicInteger();
    private volatile @Nullable ReadableFile reader;

    @GuardedBy("this")
    private boolean closed;

    @GuardedBy("this")
    private boolean warned;

    /**
     * Unverified data from the file: the hash of one entry, its inclusion path within its block, and the root of the
     * block's entries.
     */
    record Branch(Hash leaf, List<Hash> path, Hash root) {}

    /**
     * Creates the cache without opening its file.
     *
     * @param unflushedBytes supplies the disk space that flushing the memtables will need
     * @param capacity the number of consecutive entries that the file holds
     */
    EntryHashFile(Path directory, Options options, LongSupplier unflushedBytes, int capacity) {
        this.options = options;
        this.files = options.environment().fileSystem();
        this.directory = directory;
        this.file = directory.resolve(NAME);
        this.unflushedBytes = unflushedBytes;
        this.capacity = capacity;
    }

    private static boolean isCacheable(long entryCount) {
        return entryCount >= BLOCK_ENTRIES_MIN && entryCount <= BLOCK_ENTRIES_MAX;
    }

    private long positionOf(long firstSequence) {
        return firstSequence % capacity * BYTES_PER_ENTRY;
    }

    /**
     * Reads the unverified inclusion path of the entry at {@code index} in a block. Returns null if blocks of this size
     * are not cached, or the read fails.
     */
    @Nullable
    Branch read(long firstSequence, long entryCount, int index) {
        if (!isCacheable(entryCount)) {
            return null;
        }
        int first = index - index % EntryTree.GROUP;
        byte[] nodes = new byte[EntryTree.bytesFor((int) entryCount)];
        byte[] group = new byte[Math.min(EntryTree.GROUP, (int) entryCount - first) * Hash.LENGTH];
        long position = positionOf(firstSequence);
        if (!read(position, nodes) || !read(position + nodes.length + (long) first * Hash.LENGTH, group)) {
            return null;
        }
        Hash leaf = Hash.of(group, (index - first) * Hash.LENGTH, Hash.LENGTH);
        EntryTree tree = new EntryTree((int) entryCount, nodes);
        return new Branch(leaf, tree.path(group, index), tree.root());
    }

    private boolean read(long position, byte[] target) {
        try {
            ReadableFile known = reader;
            ReadableFile in = known != null ? known : openReader();
            return in != null && in.read(position, target, 0, target.length) == target.length;
        } catch (IOException e) {
            LOG.debug("{} cannot be read, so the receipt is made from its block: {}", file, e.toString());
            return false;
        }
    }

    private synchronized @Nullable ReadableFile openReader() throws IOException {
        if (reader == null && !closed && files.exists(file)) {
            reader = files.openForReading(file);
        }
        return reader;
    }

    /**
     * Returns whether the caller should {@link #write} a block's tree: the file lacks a valid path for the entry at
     * {@code index}, and the block can be cached now.
     */
    boolean wants(BlockHeader block, int index) {
        if (options.readOnly() || !isCacheable(block.entryCount())) {
            return false;
        }
        Branch branch = read(block.firstSequence(), block.entryCount(), index);
        boolean present = branch != null
                && branch.root.equals(block.entriesRoot())
                && new InclusionProof(index, block.entryCount(), branch.path).proves(branch.leaf, branch.root);
        return !present && blocksToSkip.getAndUpdate(left -> Math.max(0, left - 1)) == 0 && hasDiskSpace();
    }

    private boolean hasDiskSpace() {
        try {
            return files.usableSpace(directory) - options.diskReserve()
                    > unflushedBytes.getAsLong() + FREE_SPACE_MARGIN;
        } catch (IOException e) {
            LOG.debug("the free space of {} is unknown: {}", directory, e.toString());
            return false;
        }
    }

    /**
     * Stores the tree of a block for which {@link #wants} returned true. An I/O error is logged once, and otherwise
     * ignored.
     */
    synchronized void write(long firstSequence, EntryTree tree, byte[] leafHashes) {
        if (closed) {
            return;
        }
        byte[] nodes = tree.nodes();
        assert nodes.length + leafHashes.length <= leafHashes.length / Hash.LENGTH * BYTES_PER_ENTRY;
        try (WritableFile out = openWriter()) {
            out.write(positionOf(firstSequence), nodes, 0, nodes.length);
            out.write(positionOf(firstSequence) + nodes.length, leafHashes, 0, leafHashes.length);
        } catch (IOException e) {
            blocksToSkip.set(BLOCKS_SKIPPED_AFTER_FAILURE);
            if (!warned) {
                warned = true;
                LOG.warn(
                        "the cache {} cannot be written, so receipts are slower: {}. Correct its owner, or delete it",
                        file,
                        e.toString());
            }
        }
    }

    private WritableFile openWriter() throws IOException {
        if (files.exists(file)) {
            return files.openForWriting(file);
        }
        closeReader(); // An open reader would keep reading the file that an operator has deleted.
        return files.create(file);
    }

    private synchronized void closeReader() {
        ReadableFile old = reader;
        reader = null;
        try {
            if (old != null) {
                old.close();
            }
        } catch (IOException e) {
            LOG.debug("{} cannot be closed: {}", file, e.toString());
        }
    }

    /** Closes the file. Later reads are cache misses, and later writes do nothing. */
    synchronized void close() {
        closed = true;
        closeReader();
    }
}
