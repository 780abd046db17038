package io.blockdb.ledger;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ledger's Merkle tree (RFC 6962, LEDGER.md), whose leaf hashes are the block hashes. It grows with every block,
 * and provides roots, inclusion proofs and consistency proofs for its current size and every earlier one.
 *
 * <p>The tree's files are derived from the ledger. Missing parts are rebuilt after a crash, and corrupt files when the
 * ledger is opened for writing. A failure to write the files disables only the tree, never the ledger: proof requests
 * are rejected until {@link #repair} has rebuilt the missing parts.
 *
 * <p>The files' content is never trusted. The root of the whole tree is computed from data in memory. Every path is
 * checked against its root, here or by the caller of {@link #unverifiedInclusionPath}. Every root of a smaller tree is
 * checked for consistency with the whole tree. A failed check means that a file is corrupt. The
 * {@link CorruptionException} gives the location, and {@link #repair} or the next open for writing rebuilds the tree.
 *
 * <p>With ten million blocks, an inclusion proof takes about 11 µs, and a consistency proof 33 µs. Adding a block that
 * the files lack, by reading its header, takes 0.45 µs.
 *
 * <p>Threading: only the committer (the holder of the commit lock) appends. All other methods are thread-safe.
 */
public final class LedgerTree implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerTree.class);

    /**
     * The tree is persisted again after this many new blocks, or {@link #RECORD_BYTES} new ledger bytes. Persisting
     * needs several fsyncs. With fewer new blocks, it is faster to read them again at the next open.
     */
    private static final int RECORD_BLOCKS = 256;

    private static final long RECORD_BYTES = 1 << 20;

    /** The temporary disk space in bytes that replacing the {@code STATE} file needs. */
    private static final long RECORD_SPACE = 512;

    /**
     * The capacity of the LRU cache of verified roots for earlier tree sizes, which are mostly those of the newest
     * checkpoints.
     */
    private static final int ROOTS_KEPT = 64;

    /**
     * Once {@link #repair} is at most this many blocks behind the ledger, it takes the append lock and adds the
     * remaining blocks while appends wait.
     */
    private static final int BLOCKS_UNDER_LOCK = 1000;

    private final FileSystem fileSystem;
    private final Path directory;
    private final boolean readOnly;
    private final SegmentPool pool;
    private final Object recordLock = new Object();

    /**
     * The point up to which the tree's files are complete and synced, as stored in {@code STATE}. Written during
     * opening, and later under {@link #recordLock}.
     */
    private volatile LedgerPoint recorded = Ledger.GENESIS;

    /** The tree's nodes. {@link #repair} and {@link #reopen} replace this object. */
    private volatile TreeNodes nodes;

    private volatile @Nullable IOException failure;
    /**
     * Whether the tree's files are known to be wrong, and must be rebuilt from the ledger. Written under
     * {@link #recordLock}.
     */
    private volatile boolean discarded;

    /** The listener that is called when the tree needs {@link #repair}. */
    private volatile Runnable repairListener = () -> {};

    private volatile Root newest = new Root(0, MerkleTree.EMPTY_ROOT);

    /**
     * The point up to which a read-only tree has added the ledger's blocks. Written during opening, and later under
     * {@link #recordLock}.
     */
    private volatile LedgerPoint followed = Ledger.GENESIS;

    /**
     * The number of blocks up to which a read-only tree can grow in memory before it must be reopened. Written during
     * opening, and later under {@link #recordLock}.
     */
    private volatile long capacity;

    /**
     * The nodes that a read-only tree used before it was last reopened, or null. They stay open for proofs that are in
     * progress.
     */
    @GuardedBy("recordLock")
    private @Nullable TreeNodes replaced;

    private final Map<Long, Hash> roots = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Hash> eldest) {
            return size() > ROOTS_KEPT;
        }
    };

    /** The root of the tree with {@code size} leaves. */
    private record Root(long size, Hash hash) {}

    private LedgerTree(FileSystem fileSystem, Path directory, boolean readOnly, SegmentPool pool) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.readOnly = readOnly;
        this.pool = pool;
        this.nodes = new TreeNodes(fileSystem, directory);
    }

    /**
     * Opens a ledger's Merkle tree, and extends it to the ledger's head. Never throws: after a failure the tree is
     * unavailable, but the ledger still works.
     *
     * @param ledgerDirectory the directory of the segments, which is a sibling of the tree's directory
     * @param end the ledger's head, or null if the ledger is empty
     * @param checkedFrom the height from which the caller checks the hash chain before it persists or uses the tree
     * @param clean whether the ledger was shut down cleanly, so that the tree was persisted at or near its end
     * @param notes receives messages about what was found and repaired
     */
    static LedgerTree open(
            FileSystem fileSystem,
            Path ledgerDirectory,
            boolean readOnly,
            SegmentPool pool,
            @Nullable LedgerPoint end,
            long checkedFrom,
            boolean clean,
            List<String> notes) {
        Path directory = ledgerDirectory.resolveSibling(TreeFormat.DIRECTORY);
        LedgerTree tree = new LedgerTree(fileSystem, directory, readOnly, pool);
        TreeRecovery recovery = new TreeRecovery(fileSystem, directory, readOnly, pool, end, tree.nodes, () -> false);
        try {
            tree.recorded = recovery.checkedFrom(checkedFrom).run();
            tree.followed(end, recovery.capacity());
            notes.addAll(recovery.notes());
            boolean missing = tree.recorded.isGenesis()
                    && !recovery.created()
                    && recovery.notes().isEmpty();
            if (missing && clean && end != null && !readOnly && tree.isWorthRecording(end)) {
                notes.add("The ledger tree was missing and was built from the ledger: " + end.blocks() + " blocks.");
            }
        } catch (IOException | RuntimeException e) {
            tree.fail(e);
            notes.add("The ledger tree cannot be used, so proofs are not available: " + e.getMessage());
        }
        return tree;
    }

    private void followed(@Nullable LedgerPoint head, long newCapacity) {
        followed = head == null ? Ledger.GENESIS : head;
        capacity = newCapacity;
    }

    /**
     * Extends a read-only tree, in memory, with the blocks that another process has appended. If the new blocks exceed
     * the reserved memory, the tree is instead reloaded from its files, which the other process has extended. Never
     * throws: after a failure the tree is unavailable, but the ledger still works.
     *
     * @param head the head of the read-only ledger
     */
    void follow(LedgerPoint head) {
        if (head.blocks() <= followed.blocks()) {
            return;
        }
        synchronized (recordLock) {
            LedgerPoint from = followed;
            if (head.blocks() <= from.blocks()) {
                return;
            }
            try {
                if (failure == null && head.blocks() <= capacity) {
                    new TreeRecovery(fileSystem, directory, true, pool, head, nodes, () -> false).follow(from, head);
                    followed = head;
                } else {
                    reopen(head);
                }
            } catch (IOException | RuntimeException e) {
                followed = head;
                fail(e);
            }
        }
    }

    /**
     * Reloads a read-only tree from its files, and extends it to {@code head}. Proofs in progress may still use the old
     * nodes, so those are closed only by the next call.
     */
    @GuardedBy("recordLock")
    private void reopen(LedgerPoint head) throws IOException {
        TreeNodes fresh = new TreeNodes(fileSystem, directory);
        TreeRecovery recovery = new TreeRecovery(fileSystem, directory, true, pool, head, fresh, () -> false);
        try {
            recorded = recovery.run();
        } catch (IOException | RuntimeException e) {
            closeQuietly(fresh);
            throw e;
        }
        TreeNodes obsolete = replaced;
        if (obsolete != null) {
            closeQuietly(obsolete);
        }
        replaced = nodes;
        nodes = fresh;
        failure = null;
        followed(head, recovery.capacity());
    }

    private void checkUsable() throws IOException {
        IOException failed = failure;
        if (failed instanceof CorruptionException corruption) {
            throw corruption.toldAs(
                    "proofs are not available while the ledger is damaged here: " + corruption.reason());
        }
        if (failed != null) {
            throw new IOException("the ledger tree cannot be used: " + failed.getMessage(), failed);
        }
    }

    /**
     * Disables the tree, so that it ignores new leaves and rejects all requests, and notifies the repair listener. Only
     * the first cause is kept.
     */
    private void fail(Exception cause) {
        synchronized (this) {
            if (failure != null) {
                return;
            }
            failure = cause instanceof IOException e ? e : new IOException(cause.toString(), cause);
        }
        LOG.warn(
                "the ledger tree cannot be used, and proofs are not available until it is rebuilt: {}",
                cause.toString());
        repairListener.run();
    }

    /** Sets the listener that is called, on any thread, when the tree needs {@link #repair}. */
    public void onRepairNeeded(Runnable action) {
        repairListener = action;
    }

    /**
     * Returns whether the tree has failed or was discarded, and {@link #repair} can fix that. False if the tree is
     * read-only, or the ledger itself is corrupt.
     */
    public boolean needsRepair() {
        IOException failed = failure;
        boolean ledgerCorrupt =
                failed instanceof CorruptionException found && !found.file().startsWith(TreeFormat.DIRECTORY + "/");
        return !readOnly && !ledgerCorrupt && (failed != null || discarded);
    }

    /**
     * Rebuilds the missing parts of the tree's files, or the whole tree if the files are corrupt. Meanwhile the tree
     * rejects all requests, but blocks can still be appended to the ledger.
     *
     * <p>Threading: one thread at a time, which must be the thread that calls {@link Ledger#recordTree}.
     *
     * @param head returns the ledger's current head
     * @param appending the lock that every thread holds while it appends to the ledger
     * @param cancelled polled regularly, and may do other work before it returns. It is not polled while
     *     {@code appending} is held, unless thousands of blocks were appended just before
     * @throws CancellationException if {@code cancelled} returned true
     * @throws CorruptionException if the ledger is corrupt, so that rebuilding cannot succeed
     * @throws IOException if the files still cannot be read or written
     */
    public void repair(Supplier<@Nullable LedgerPoint> head, Lock appending, BooleanSupplier cancelled)
            throws IOException {
        synchronized (this) {
            failure = failure == null ? new IOException("it is being rebuilt") : failure;
        }
        TreeNodes old = nodes;
        appending.lock();
        try {
            old.retire(); // Later appends see the failure, and do not touch the files.
        } finally {
            appending.unlock();
        }
        TreeNodes fresh = new TreeNodes(fileSystem, directory);
        try {
            synchronized (recordLock) {
                if (discarded) {
                    TreeFormat.deleteState(fileSystem, directory);
                    discarded = false;
                }
            }
            LedgerPoint end = head.get();
            TreeRecovery recovery = new TreeRecovery(fileSystem, directory, false, pool, end, fresh, cancelled);
            LedgerPoint recordedBefore = recovery.run();
            LedgerPoint from = end == null ? Ledger.GENESIS : end;
            for (LedgerPoint to; (to = head.get()) != null && to.blocks() - from.blocks() > BLOCKS_UNDER_LOCK; ) {
                recovery.follow(from, to);
                from = to;
            }
            fresh.persist(from.blocks()); // Throws if the files are still unwritable, so the tree stays disabled.
            appending.lock();
            try {
                LedgerPoint to = head.get();
                if (to != null) {
                    recovery.follow(from, to);
                }
                takeOver(fresh, recordedBefore);
            } finally {
                appending.unlock();
            }
        } catch (IOException | RuntimeException | Error e) {
            closeQuietly(fresh);
            if (e instanceof IOException cause) {
                failure = cause;
            }
            throw e;
        }
        closeQuietly(old);
    }

    private void takeOver(TreeNodes fresh, LedgerPoint recordedBefore) throws IOException {
        synchronized (recordLock) {
            if (discarded) {
                throw new IOException("damage was found in the tree's files while they were being rebuilt");
            }
            recorded = recordedBefore;
        }
        synchronized (roots) {
            roots.clear();
        }
        newest = new Root(0, MerkleTree.EMPTY_ROOT);
        nodes = fresh;
        failure = null;
    }

    private static void closeQuietly(TreeNodes nodes) {
        try {
            nodes.close();
        } catch (IOException e) {
            LOG.debug("an unused file of the ledger tree could not be closed: {}", e.toString());
        }
    }

    /** Returns the failure that has made the tree reject requests, or null if the tree is available. */
    public @Nullable IOException failure() {
        return failure;
    }

    /**
     * Returns the number of leaves. It equals the ledger's block count, unless the tree is unavailable
     * ({@link #failure}).
     */
    public long size() {
        return nodes.size();
    }

    /** Returns the approximate disk space in bytes that persisting the tree's current content still needs. */
    long spaceWanted() {
        return nodes.unwrittenBytes() + RECORD_SPACE;
    }

    /** Adds the hash of a newly appended block as a leaf. Never throws: a failure disables the tree. */
    void append(Hash blockHash) {
        if (failure == null) {
            try {
                nodes.append(blockHash);
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
    }

    /**
     * Computes the upper tree levels, which {@link #append} defers, so that later proof requests are fast. Never
     * throws: a failure disables the tree.
     */
    void settle() {
        if (failure == null && !readOnly) {
            try {
                nodes.grow();
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
    }

    private Root newestRoot() throws IOException {
        long size = nodes.size();
        Root known = newest;
        if (known.size != size) {
            known = new Root(size, nodes.root(size));
            newest = known;
        }
        return known;
    }

    /**
     * Returns the Merkle root of the first {@code size} blocks, verified against the root of the whole tree.
     *
     * @throws IllegalArgumentException if the ledger has fewer blocks
     * @throws CorruptionException if the tree's files are corrupt
     * @throws IOException if the tree is unavailable ({@link #failure})
     */
    public Hash rootAt(long size) throws IOException {
        checkUsable();
        Root whole = newestRoot();
        if (size < 0 || size > whole.size) {
            throw new IllegalArgumentException("the ledger has " + whole.size + " blocks, not " + size);
        }
        if (size == whole.size) {
            return whole.hash;
        }
        synchronized (roots) {
            Hash known = roots.get(size);
            if (known != null) {
                return known;
            }
        }
        Hash root = nodes.root(size);
        ConsistencyProof proof = new ConsistencyProof(size, whole.size, nodes.consistencyPath(size, whole.size));
        if (!proof.proves(root, whole.hash)) {
            throw diagnoseCorruption(size, size - 1, whole.size - 1);
        }
        synchronized (roots) {
            roots.put(size, root);
        }
        return root;
    }

    /**
     * Returns the verified inclusion proof for the block at {@code height} in the tree of the first {@code size} blocks
     * (RFC 9162, 2.1.3).
     *
     * @throws IllegalArgumentException unless {@code height < size}, and the ledger has at least {@code size} blocks
     * @throws CorruptionException if the tree's files are corrupt
     * @throws IOException if the tree is unavailable ({@link #failure})
     */
    public List<Hash> inclusionPath(long height, long size) throws IOException {
        Hash root = rootAt(size);
        if (height < 0 || height >= size) {
            throw new IllegalArgumentException("there is no block " + height + " among the first " + size);
        }
        InclusionProof proof = new InclusionProof(height, size, nodes.inclusionPath(height, size));
        if (!proof.proves(nodes.leaf(height), root)) {
            throw diagnoseCorruption(size, height, size - 1);
        }
        return proof.path();
    }

    /**
     * Returns a block's inclusion proof without verifying it, for a caller that checks it against a signed root. If
     * that check fails, the caller must call {@link #inclusionPath}, which reports the corruption and schedules a
     * rebuild.
     */
    public List<Hash> unverifiedInclusionPath(long height, long size) throws IOException {
        checkUsable();
        assert 0 <= height && height < size : "block " + height + " of " + size;
        return nodes.inclusionPath(height, size);
    }

    /**
     * Returns the verified consistency proof between the trees of the first {@code from} and the first {@code to}
     * blocks (RFC 9162, 2.1.4). It is empty if {@code from} is 0 or equals {@code to}.
     *
     * @throws IllegalArgumentException unless {@code 0 <= from <= to}, and the ledger has at least {@code to} blocks
     * @throws CorruptionException if the tree's files are corrupt
     * @throws IOException if the tree is unavailable ({@link #failure})
     */
    public List<Hash> consistencyPath(long from, long to) throws IOException {
        if (from < 0 || from > to) {
            throw new IllegalArgumentException("a tree of " + from + " blocks is not the beginning of one of " + to);
        }
        Hash newRoot = rootAt(to);
        Hash oldRoot = rootAt(from);
        ConsistencyProof proof = new ConsistencyProof(from, to, nodes.consistencyPath(from, to));
        if (!proof.proves(oldRoot, newRoot)) {
            throw diagnoseCorruption(to, from - 1, to - 1);
        }
        return proof.path();
    }

    /**
     * Returns the verified roots of {@code count} adjacent perfect subtrees of {@code 2^height} blocks each.
     *
     * @param first the index of the first subtree among those of that height, from 0
     * @throws IllegalArgumentException if the ledger has too few blocks
     * @throws CorruptionException if the tree's files are corrupt
     * @throws IOException if the tree is unavailable ({@link #failure})
     */
    public List<Hash> subtrees(int height, long first, int count) throws IOException {
        long size = (first + count) << height;
        Hash root = rootAt(size);
        List<Hash> before = new ArrayList<>();
        for (int bit = Long.SIZE - 2; bit >= 0; bit--) {
            if ((first >> bit & 1) == 1) {
                before.addAll(nodes.row(height + bit, (first >> bit) - 1, 1));
            }
        }
        List<Hash> row = nodes.row(height, first, count);
        MerkleTree above = new MerkleTree(first, before);
        row.forEach(above::append);
        if (!above.root().equals(root)) {
            throw diagnoseCorruption(
                    size,
                    LongStream.range(first, first + count)
                            .map(index -> index << height)
                            .toArray());
        }
        return row;
    }

    /**
     * Handles a proof that failed its check: searches the files for wrong hashes above {@code leaves}, and returns an
     * exception with their location. A writable tree also schedules a rebuild.
     */
    private CorruptionException diagnoseCorruption(long size, long... leaves) throws IOException {
        nodes.forgetGroups();
        TreeNodes.NodeMismatch mismatch = null;
        for (long leaf : leaves) {
            for (long near = Math.max(0, leaf); mismatch == null && near <= leaf + 1 && near < nodes.size(); near++) {
                mismatch = nodes.mismatchAbove(near);
            }
        }
        int length = TreeFormat.GROUP * Hash.LENGTH;
        CorruptionException found = mismatch == null
                ? new CorruptionException(
                        TreeFormat.DIRECTORY + "/", 0, 0, "the hashes do not prove the root of " + size + " blocks")
                : new CorruptionException(
                        mismatch.level().name(),
                        mismatch.number() * length,
                        length,
                        "wrong hashes in the ledger tree: expected " + mismatch.expected() + " above them, found "
                                + mismatch.found());
        if (!readOnly) {
            discard();
        }
        return found;
    }

    private boolean isWorthRecording(LedgerPoint synced) {
        LedgerPoint last = recorded;
        long blocks = synced.blocks() - last.blocks();
        boolean near = synced.place().segment() == last.place().segment()
                && synced.place().offset() - last.place().offset() < RECORD_BYTES
                && blocks < RECORD_BLOCKS;
        return blocks > 0 && !near;
    }

    /**
     * Syncs the tree's files and writes {@code STATE}, so that the next open resumes from {@code synced}. Does nothing
     * if the tree has grown little since the last time. Never throws: a failure disables the tree.
     *
     * @param synced a point up to which the ledger is synced
     */
    void record(LedgerPoint synced) {
        synchronized (recordLock) {
            if (readOnly || failure != null || discarded || !isWorthRecording(synced)) {
                return;
            }
            try {
                long size = synced.blocks();
                nodes.persist(size);
                fileSystem.syncDirectory(directory);
                TreeFormat.State state = new TreeFormat.State(
                        pool.header(synced.place().segment()).ledgerId(), nodes.root(size), synced);
                TreeFormat.write(fileSystem, directory, state);
                recorded = synced;
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
    }

    /**
     * Schedules a complete rebuild of the tree from the ledger. Call this after finding that the tree does not match
     * the blocks.
     *
     * @throws IOException if the {@code STATE} file cannot be deleted
     */
    public void discard() throws IOException {
        synchronized (recordLock) {
            discarded = true;
            TreeFormat.deleteState(fileSystem, directory);
        }
        repairListener.run();
    }

    /** Closes the tree's files without writing the hashes that are only in memory. */
    @Override
    public void close() throws IOException {
        synchronized (recordLock) {
            if (replaced != null) {
                closeQuietly(replaced);
            }
        }
        nodes.close();
    }
}
