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
 * The ledger tree (LEDGER.md): the RFC 6962 tree whose leaf hashes are the block hashes. It grows with every block, and
 * can prove the root of every earlier size.
 *
 * <p>The tree's files are derived from the ledger. Missing parts are rebuilt after a crash, and wrong files when the
 * ledger is opened for writing. If a file cannot be written, only the tree is affected, never the ledger: proofs are
 * refused until {@link #repair} has rebuilt the missing parts.
 *
 * <p>The content of the files is never trusted. The root of the whole tree is computed from data in memory. Every path
 * is checked against its root, and every root of a smaller tree is checked for consistency with the whole tree. A
 * failed check means that a file is damaged. The {@link CorruptionException} says where, and {@link #repair} or the
 * next open for writing rebuilds the tree.
 *
 * <p>With ten million blocks, a path takes some 11 µs and a consistency proof 33 µs. Walking over the header of a block
 * that the files lack takes 0.45 µs.
 *
 * <p>Threading: only the committer appends; all other methods may be called from any thread at the same time.
 */
public final class LedgerTree implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerTree.class);

    /**
     * The size of the files is recorded again after this many blocks, or bytes of the ledger. A record needs several
     * syncs, which take longer than reading this much again at the next open.
     */
    private static final int RECORD_BLOCKS = 256;

    private static final long RECORD_BYTES = 1 << 20;

    /** Temporary disk space for replacing the record. */
    private static final long RECORD_SPACE = 512;

    /** Number of cached roots of smaller trees, which are mostly those of the newest checkpoints. */
    private static final int ROOTS_KEPT = 64;

    /** When this many blocks are left, mending blocks appends until it is finished. */
    private static final int BLOCKS_UNDER_LOCK = 1000;

    private final FileSystem fileSystem;
    private final Path directory;
    private final boolean readOnly;
    private final SegmentPool pool;
    private final Object recordLock = new Object();

    /** The recorded end of the files. Written during opening, then under {@link #recordLock}. */
    private volatile LedgerPoint recorded = Ledger.GENESIS;

    /** Replaced by {@link #repair}. */
    private volatile TreeNodes nodes;

    private volatile @Nullable IOException failure;
    /** Whether the files must be rebuilt. Written under {@link #recordLock}. */
    private volatile boolean discarded;

    /** Called when there is something to mend. */
    private volatile Runnable onTrouble = () -> {};

    private volatile Root newest = new Root(0, MerkleTree.EMPTY_ROOT);

    /** The end of the blocks in a read-only tree. Written during opening, then under {@link #recordLock}. */
    private volatile LedgerPoint followed = Ledger.GENESIS;

    /** Size up to which a read-only tree can grow. Written like {@link #followed}. */
    private volatile long room;

    /** Nodes that a read-only tree used before. */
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
     * Opens the tree of a ledger. Never throws: if the tree is unavailable, the ledger still works.
     *
     * @param ledgerDirectory the tree's directory is next to it
     * @param end the ledger's head, null if there is no block
     * @param checkedFrom the height from which the caller checks the chain before it records or uses the tree
     * @param clean whether the ledger was closed properly, so that the tree was recorded at or near its end
     * @param notes receives what was found and done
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
        TreeRecovery opening = new TreeRecovery(fileSystem, directory, readOnly, pool, end, tree.nodes, () -> false);
        try {
            tree.recorded = opening.checkedFrom(checkedFrom).run();
            tree.followed(end, opening.capacity());
            notes.addAll(opening.notes());
            boolean missing = tree.recorded.isGenesis()
                    && !opening.created()
                    && opening.notes().isEmpty();
            if (missing && clean && end != null && !readOnly && tree.isWorthRecording(end)) {
                notes.add("The ledger tree was missing and was built from the ledger: " + end.blocks() + " blocks.");
            }
        } catch (IOException | RuntimeException e) {
            tree.fail(e);
            notes.add("The ledger tree cannot be used, so proofs are not available: " + e.getMessage());
        }
        return tree;
    }

    private void followed(@Nullable LedgerPoint head, long newRoom) {
        followed = head == null ? Ledger.GENESIS : head;
        room = newRoom;
    }

    /**
     * Adds the blocks that another process has written, in memory. If they are too many, starts again from the files,
     * which that process has continued. Never throws: if the tree is unavailable, the ledger still works.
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
                if (failure == null && head.blocks() <= room) {
                    new TreeRecovery(fileSystem, directory, true, pool, head, nodes, () -> false).follow(from, head);
                    followed = head;
                } else {
                    openAgain(head);
                }
            } catch (IOException | RuntimeException e) {
                followed = head;
                fail(e);
            }
        }
    }

    /** Proofs that are being made still use the old nodes, so these are closed the next time. */
    @GuardedBy("recordLock")
    private void openAgain(LedgerPoint head) throws IOException {
        TreeNodes fresh = new TreeNodes(fileSystem, directory);
        TreeRecovery opening = new TreeRecovery(fileSystem, directory, true, pool, head, fresh, () -> false);
        try {
            recorded = opening.run();
        } catch (IOException | RuntimeException e) {
            closeQuietly(fresh);
            throw e;
        }
        TreeNodes over = replaced;
        if (over != null) {
            closeQuietly(over);
        }
        replaced = nodes;
        nodes = fresh;
        failure = null;
        followed(head, opening.capacity());
    }

    private void checkUsable() throws IOException {
        IOException failed = failure;
        if (failed instanceof CorruptionException damage) {
            throw damage.toldAs("proofs are not available while the ledger is damaged here: " + damage.reason());
        }
        if (failed != null) {
            throw new IOException("the ledger tree cannot be used: " + failed.getMessage(), failed);
        }
    }

    /** Disables the tree: it accepts no more leaves and refuses all requests. Keeps the first cause. */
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
        onTrouble.run();
    }

    /** Sets an action that is called, from any thread, when the tree needs {@link #repair}. */
    public void onRepairNeeded(Runnable action) {
        onTrouble = action;
    }

    /** Whether {@link #repair} can help: the problem is in the tree's files, not in the ledger. */
    public boolean needsRepair() {
        IOException failed = failure;
        boolean ledgerDamaged =
                failed instanceof CorruptionException found && !found.file().startsWith(TreeFormat.DIRECTORY + "/");
        return !readOnly && !ledgerDamaged && (failed != null || discarded);
    }

    /**
     * Rebuilds the missing parts of the tree's files, or everything if they are damaged. Until this is finished the
     * tree refuses all requests, but blocks can be appended.
     *
     * <p>Threading: one thread at a time, which must be the one that calls {@link Ledger#recordTree}.
     *
     * @param head returns the ledger's head
     * @param appending the lock that every thread holds while it appends to the ledger
     * @param cancelled called regularly, without that lock; may do other work before it returns
     * @throws CancellationException if {@code cancelled} returned true
     * @throws CorruptionException if the ledger is damaged, so that mending cannot help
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
            old.retire(); // The next append sees the failure and does not touch the files.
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
            TreeRecovery opening = new TreeRecovery(fileSystem, directory, false, pool, end, fresh, cancelled);
            LedgerPoint recordedBefore = opening.run();
            LedgerPoint from = end == null ? Ledger.GENESIS : end;
            for (LedgerPoint to; (to = head.get()) != null && to.blocks() - from.blocks() > BLOCKS_UNDER_LOCK; ) {
                opening.follow(from, to);
                from = to;
            }
            fresh.persist(from.blocks()); // The tree stays disabled if its files still cannot be written.
            appending.lock();
            try {
                LedgerPoint to = head.get();
                if (to != null) {
                    opening.follow(from, to);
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

    /** The reason why the tree refuses requests, or null. */
    public @Nullable IOException failure() {
        return failure;
    }

    /** Number of blocks in the tree: the same as in the ledger, unless the tree is unavailable ({@link #failure}). */
    public long size() {
        return nodes.size();
    }

    /** Disk space that the tree still needs for its current content. */
    long spaceWanted() {
        return nodes.unwrittenBytes() + RECORD_SPACE;
    }

    /** Adds the hash of the block that was appended to the ledger. Never throws. */
    void append(Hash blockHash) {
        if (failure == null) {
            try {
                nodes.append(blockHash);
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
    }

    /** Does the work that appends have postponed, so that requests are fast. Never throws. */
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
     * Root of the tree of the first {@code size} blocks.
     *
     * @throws IllegalArgumentException if the ledger has fewer blocks
     * @throws CorruptionException if the tree's files are damaged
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
            throw damaged(size, size - 1, whole.size - 1);
        }
        synchronized (roots) {
            roots.put(size, root);
        }
        return root;
    }

    /**
     * The path that proves that the tree of the first {@code size} blocks contains the block with a height (RFC 9162,
     * 2.1.3).
     *
     * @throws IllegalArgumentException unless height &lt; size, and the ledger has at least {@code size} blocks
     * @throws CorruptionException if the tree's files are damaged
     * @throws IOException if the tree is unavailable ({@link #failure})
     */
    public List<Hash> inclusionPath(long height, long size) throws IOException {
        Hash root = rootAt(size);
        if (height < 0 || height >= size) {
            throw new IllegalArgumentException("there is no block " + height + " among the first " + size);
        }
        InclusionProof proof = new InclusionProof(height, size, nodes.inclusionPath(height, size));
        if (!proof.proves(nodes.leaf(height), root)) {
            throw damaged(size, height, size - 1);
        }
        return proof.path();
    }

    /**
     * As {@link #inclusionPath}, for a caller that verifies the path against a signed root itself. If that fails, the
     * caller must use {@code inclusionPath}, which reports and repairs corruption.
     */
    public List<Hash> unverifiedInclusionPath(long height, long size) throws IOException {
        checkUsable();
        assert 0 <= height && height < size : "block " + height + " of " + size;
        return nodes.inclusionPath(height, size);
    }

    /**
     * The path that proves that the tree of the first {@code from} blocks is the beginning of the tree of the first
     * {@code to} (RFC 9162, 2.1.4). Empty if from = 0 or from = to.
     *
     * @throws IllegalArgumentException unless 0 &lt;= from &lt;= to, and the ledger has at least {@code to} blocks
     * @throws CorruptionException if the tree's files are damaged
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
            throw damaged(to, from - 1, to - 1);
        }
        return proof.path();
    }

    /**
     * The roots of adjacent full subtrees of {@code 2^height} blocks each, verified.
     *
     * @param first how many such subtrees come before them
     * @throws IllegalArgumentException if the ledger has fewer blocks
     * @throws CorruptionException if the tree's files are damaged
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
            throw damaged(
                    size,
                    LongStream.range(first, first + count)
                            .map(index -> index << height)
                            .toArray());
        }
        return row;
    }

    /** Finds the damage in the files, schedules a rebuild, and returns an exception with the location. */
    private CorruptionException damaged(long size, long... leaves) throws IOException {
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
     * Records the size of the tree if enough has changed, so that the next open starts there. Never throws.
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
     * Schedules a rebuild of the tree from the ledger, for a caller who knows that the tree does not match the blocks.
     *
     * @throws IOException if the record cannot be deleted
     */
    public void discard() throws IOException {
        synchronized (recordLock) {
            discarded = true;
            TreeFormat.deleteState(fileSystem, directory);
        }
        onTrouble.run();
    }

    /** Closes the files without changing them. */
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
