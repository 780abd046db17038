package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.ConsistencyProof;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Brings the ledger's Merkle tree up to the head of the ledger. This runs when the ledger is opened, and when a failed
 * or corrupt tree is repaired.
 * <ol>
 *   <li>The {@code STATE} file is compared with the ledger. The root in that file is compared with the root that the
 *       tree's stored hashes yield.
 *   <li>The blocks after the recorded point are added by hashing their headers. Their chain must start at the recorded
 *       block and end at the head.
 *   <li>If anything does not match, {@code STATE} is deleted and the whole tree is rebuilt from the ledger.
 * </ol>
 *
 * <p>In read-only mode nothing is written. Missing blocks are added in memory, up to a limit.
 */
final class TreeRecovery {
    /** The maximum number of blocks that a read-only open adds to the tree in memory. Their hashes take 34 MB. */
    private static final long READ_ONLY_BLOCKS_MAX = 1 << 20;

    /**
     * The number of blocks beyond the current head for which a read-only open reserves memory. Their hashes take 512
     * KB.
     */
    private static final long READ_ONLY_BLOCKS_MORE = 1 << 14;

    /** Number of blocks between two checks for cancellation. */
    private static final int BLOCKS_PER_CANCELLATION_CHECK = 4096;

    private final FileSystem fileSystem;
    private final Path directory;
    private final boolean readOnly;
    private final SegmentPool pool;
    private final @Nullable LedgerPoint end;
    private final TreeNodes nodes;
    private final BooleanSupplier cancelled;
    private final List<String> notes = new ArrayList<>();
    /**
     * Whether the tree's directory had to be created, because the ledger is new or was written by a release without a
     * tree.
     */
    private boolean created;

    private long capacity;
    private long checkedFrom = Long.MAX_VALUE;

    /**
     * Prepares the recovery of a tree into {@code nodes}, which {@link #run} performs.
     *
     * @param end the ledger's head, or null if the ledger is empty
     * @param cancelled polled every few thousand blocks. If it returns true, recovery throws a
     *     {@link CancellationException}
     */
    TreeRecovery(
            FileSystem fileSystem,
            Path directory,
            boolean readOnly,
            SegmentPool pool,
            @Nullable LedgerPoint end,
            TreeNodes nodes,
            BooleanSupplier cancelled) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.readOnly = readOnly;
        this.pool = pool;
        this.end = end;
        this.nodes = nodes;
        this.cancelled = cancelled;
    }

    /**
     * Sets the height from which the caller checks the hash chain itself. From there on, a block's hash may be copied
     * from its successor instead of being computed.
     */
    TreeRecovery checkedFrom(long height) {
        checkedFrom = height;
        return this;
    }

    /** Returns whether {@link #run} had to create the tree's directory. */
    boolean created() {
        return created;
    }

    /** Returns messages about what {@link #run} found and repaired, one sentence each. */
    List<String> notes() {
        return notes;
    }

    /**
     * Loads the tree from its files, or rebuilds it if they do not match the ledger, and extends it to the ledger's
     * head.
     *
     * @return the point up to which the files are complete and synced; the genesis point if they were empty or unusable
     * @throws IOException if a file cannot be read or written, or the ledger is corrupt
     */
    LedgerPoint run() throws IOException {
        if (!readOnly && !fileSystem.exists(directory)) {
            created = true;
            fileSystem.createDirectories(directory);
            Path parent = directory.getParent();
            if (parent != null) {
                fileSystem.syncDirectory(parent);
            }
        }
        String problem;
        try {
            TreeFormat.State state = TreeFormat.read(fileSystem, directory);
            if (state == null) {
                build(Ledger.GENESIS);
                return Ledger.GENESIS;
            }
            problem = problem(state);
            if (problem == null) {
                problem = resumeFrom(state);
            }
            if (problem == null) {
                return state.point();
            }
        } catch (CorruptionException | UnsupportedFormatException | NoSuchFileException e) {
            problem = e.getMessage();
        }
        if (!readOnly) {
            TreeFormat.deleteState(fileSystem, directory);
        }
        build(Ledger.GENESIS);
        notes.add("The ledger tree did not match and was rebuilt from the ledger: " + problem + ".");
        return Ledger.GENESIS;
    }

    /**
     * Returns why the {@code STATE} file cannot belong to this ledger, or null if it may. Compares only its block count
     * and ledger id.
     */
    private @Nullable String problem(TreeFormat.State state) throws IOException {
        LedgerPoint head = end;
        long blocks = head == null ? 0 : head.blocks();
        LedgerPoint point = state.point();
        if (head == null || (point.blocks() > blocks && !readOnly)) {
            return "it was recorded at " + point.blocks() + " blocks, but the ledger has " + blocks;
        }
        if (!state.ledgerId().equals(pool.header(pool.last()).ledgerId())) {
            return "it belongs to ledger " + state.ledgerId();
        }
        return point.blocks() < 1 ? "it was recorded without a block" : null;
    }

    /**
     * Loads the tree up to the point in {@code state}, and extends or shortens it to the ledger's head. Returns null on
     * success, or the reason why the files do not match.
     */
    private @Nullable String resumeFrom(TreeFormat.State state) throws IOException {
        LedgerPoint point = state.point();
        nodes.startAt(point.blocks(), reserveCapacity(point.blocks()));
        Hash last = nodes.leaf(point.blocks() - 1);
        if (!last.equals(point.lastHash())) {
            return "its last leaf is " + last + ", expected " + point.lastHash();
        }
        Hash root = nodes.root(point.blocks());
        if (!root.equals(state.root())) {
            return "its root is " + root + ", expected " + state.root();
        }
        LedgerPoint head = end;
        if (head != null && point.blocks() > head.blocks()) {
            return limitTo(head, point.blocks(), root);
        }
        appendFrom(point);
        return null;
    }

    /**
     * Limits a read-only tree to the blocks before {@code head}. The files are ahead because the writing process has
     * persisted the tree since this process found the ledger's end. Returns null on success, or the reason why the
     * files do not match the ledger.
     */
    private @Nullable String limitTo(LedgerPoint head, long recorded, Hash root) throws IOException {
        long blocks = head.blocks();
        ConsistencyProof growth = new ConsistencyProof(blocks, recorded, nodes.consistencyPath(blocks, recorded));
        if (!growth.proves(nodes.root(blocks), root) || !nodes.leaf(blocks - 1).equals(head.lastHash())) {
            return "its first " + blocks + " blocks are not those of the ledger";
        }
        nodes.startAt(blocks, reserveCapacity(blocks));
        return null;
    }

    private void build(LedgerPoint from) throws IOException {
        nodes.startAt(0, reserveCapacity(0));
        appendFrom(from);
    }

    /**
     * Returns the number of blocks up to which a read-only tree can grow in memory without writing. Returns 0 for a
     * writable tree or an empty ledger.
     */
    long capacity() {
        return capacity;
    }

    private long reserveCapacity(long recorded) throws IOException {
        LedgerPoint head = end;
        if (!readOnly || head == null) {
            return recorded;
        }
        long lacking = head.blocks() - recorded;
        if (lacking > READ_ONLY_BLOCKS_MAX) {
            throw new IOException("the ledger tree lacks " + lacking + " blocks, but a read-only open can add only "
                    + READ_ONLY_BLOCKS_MAX + "; open the database once for writing to complete it");
        }
        capacity = head.blocks() + READ_ONLY_BLOCKS_MORE;
        return capacity;
    }

    private void appendFrom(LedgerPoint from) throws IOException {
        if (!readOnly) {
            nodes.cut(fileSystem.list(directory));
        }
        if (end != null) {
            follow(from, end);
        }
    }

    /**
     * Appends the hashes of the blocks between {@code from} and {@code head}, and checks that the last one matches
     * {@code head}. The tree must end at {@code from}.
     */
    void follow(LedgerPoint from, LedgerPoint head) throws IOException {
        Hash last = from.lastHash();
        try (BlockHeaderScanner scanner = new BlockHeaderScanner(pool, from)) {
            for (int count = 1; scanner.height() < head.blocks(); count++) {
                last = Hash.of(scanner.next(scanner.height() >= checkedFrom && scanner.height() + 1 < head.blocks()));
                nodes.append(last);
                if (count % BLOCKS_PER_CANCELLATION_CHECK == 0 && cancelled.getAsBoolean()) {
                    throw new CancellationException("building the ledger tree was cancelled");
                }
            }
        }
        if (!last.equals(head.lastHash())) {
            throw new CorruptionException(
                    TreeFormat.DIRECTORY + "/",
                    0,
                    0,
                    "block " + (head.blocks() - 1) + " has hash " + last + ", expected " + head.lastHash());
        }
        nodes.grow();
    }
}
