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
 * <p>Threading: any thread. A read-only database uses the file, but does not fill it.
 */
final class EntryHashFile {
    static final String NAME = "ENTRY_HASHES";

    /** The number of consecutive entries that fit. With the overhang of a last block, the file stays within 85 MiB. */
    static final int CAPACITY = 1 << 21;

    /** The hash of an entry, and room for its share of the tree above. */
    static final int BYTES_PER_ENTRY = 40;

    /** A smaller block is read and hashed quickly enough. */
    static final int BLOCK_ENTRIES_MIN = 32;

    private static final int BLOCK_ENTRIES_MAX = 1 << 17;

    /** The cache must never be the reason why a write finds the disk full. */
    private static final long FREE_SPACE_MARGIN = 256 << 20;

    /** After a failed write, so many blocks are not stored, because each would be hashed again in vain. */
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

    /** What the file claims about one entry: its hash, and the path from there to the root of its block. */
    record Branch(Hash leaf, List<Hash> path, Hash root) {}

    /** @param unflushedBytes the disk space that the memtables will need */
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

    /** The unverified branch of the entry with an index in a block, or null if the file cannot have it. */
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

    /** Whether {@link #write} is both possible and needed to serve the entry with an index in a block. */
    boolean wants(BlockHeader block, int index) {
        if (options.readOnly() || !isCacheable(block.entryCount())) {
            return false;
        }
        Branch branch = read(block.firstSequence(), block.entryCount(), index);
        boolean present = branch != null
                && branch.root.equals(block.entriesRoot())
                && new InclusionProof(index, block.entryCount(), branch.path).proves(branch.leaf, branch.root);
        return !present && blocksToSkip.getAndUpdate(left -> Math.max(0, left - 1)) == 0 && hasRoom();
    }

    private boolean hasRoom() {
        try {
            return files.usableSpace(directory) - options.diskReserve()
                    > unflushedBytes.getAsLong() + FREE_SPACE_MARGIN;
        } catch (IOException e) {
            LOG.debug("the free space of {} is unknown: {}", directory, e.toString());
            return false;
        }
    }

    /** Stores the tree of a block that the file {@link #wants}. */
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
        closeReader(); // It would keep reading a file that an operator has deleted.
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

    /** Later reads miss, and later writes do nothing. */
    synchronized void close() {
        closed = true;
        closeReader();
    }
}
