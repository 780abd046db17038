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
 * Brings the ledger tree up to the head of the ledger, when the ledger is opened or after the tree's files could not be
 * written.
 *
 * <ol>
 *   <li>The record is compared with the ledger, and the hashes at the tree's right edge with the recorded root.
 *   <li>The blocks after the recorded point are added from their headers. Their chain must start with the recorded
 *       block and end with the head.
 *   <li>If anything does not match, the record is deleted and the whole tree is rebuilt from the ledger.
 * </ol>
 *
 * <p>In read-only mode nothing is written. Missing blocks are added in memory, up to a limit.
 */
final class TreeRecovery {
    /** Maximum number of blocks that a read-only open adds in memory, which take 34 MB. */
    private static final long READ_ONLY_BLOCKS_MAX = 1 << 20;

    /** Number of further blocks for which a read-only open reserves memory: 512 KB. */
    private static final long READ_ONLY_BLOCKS_MORE = 1 << 14;

    /** Number of blocks between two checks for cancellation. */
    private static final int BLOCKS_PER_LOOK = 4096;

    private final FileSystem fileSystem;
    private final Path directory;
    private final boolean readOnly;
    private final SegmentPool pool;
    private final @Nullable LedgerPoint end;
    private final TreeNodes nodes;
    private final BooleanSupplier cancelled;
    private final List<String> notes = new ArrayList<>();
    /** Whether there were no files, because the ledger is new or was written by a version without a tree. */
    private boolean created;

    private long room;
    private long checkedFrom = Long.MAX_VALUE;

    /**
     * @param end the ledger's head, null if there is no block
     * @param cancelled called every few thousand blocks; if it returns true, the work ends with a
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

    /** Sets the height from which the chain was just checked, so that its blocks need not be hashed again. */
    TreeRecovery checkedFrom(long height) {
        checkedFrom = height;
        return this;
    }

    /** Whether the directory was missing and was created. */
    boolean created() {
        return created;
    }

    /** What was found and done, one sentence each. */
    List<String> notes() {
        return notes;
    }

    /**
     * Fills the nodes.
     *
     * @return the point up to which the files are complete and synced; genesis if they are empty or not usable
     * @throws IOException if a file cannot be read or written, or the ledger is damaged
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

    /** Returns why the record cannot belong to this ledger, or null if it may. Reads no more data. */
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

    /** Uses the files up to the recorded point and continues from there. Returns why they do not match, or null. */
    private @Nullable String resumeFrom(TreeFormat.State state) throws IOException {
        LedgerPoint point = state.point();
        nodes.startAt(point.blocks(), held(point.blocks()));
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
            return cutTo(head, point.blocks(), root);
        }
        appendFrom(point);
        return null;
    }

    /**
     * Uses only the files' first part. Another process has recorded the tree since this one has looked for the end of
     * the ledger. Returns why it does not match, or null.
     */
    private @Nullable String cutTo(LedgerPoint head, long recorded, Hash root) throws IOException {
        long blocks = head.blocks();
        ConsistencyProof growth = new ConsistencyProof(blocks, recorded, nodes.consistencyPath(blocks, recorded));
        if (!growth.proves(nodes.root(blocks), root) || !nodes.leaf(blocks - 1).equals(head.lastHash())) {
            return "its first " + blocks + " blocks are not those of the ledger";
        }
        nodes.startAt(blocks, held(blocks));
        return null;
    }

    private void build(LedgerPoint from) throws IOException {
        nodes.startAt(0, held(0));
        appendFrom(from);
    }

    /**
     * Size up to which the tree can grow in memory without a write. Only a read-only open reserves more than needed.
     */
    long capacity() {
        return room;
    }

    private long held(long recorded) throws IOException {
        LedgerPoint head = end;
        if (!readOnly || head == null) {
            return recorded;
        }
        long lacking = head.blocks() - recorded;
        if (lacking > READ_ONLY_BLOCKS_MAX) {
            throw new IOException("the ledger tree lacks " + lacking + " blocks, but a read-only open can add only "
                    + READ_ONLY_BLOCKS_MAX + "; open the database once for writing to complete it");
        }
        room = head.blocks() + READ_ONLY_BLOCKS_MORE;
        return room;
    }

    private void appendFrom(LedgerPoint from) throws IOException {
        if (!readOnly) {
            nodes.cut(fileSystem.list(directory));
        }
        if (end != null) {
            follow(from, end);
        }
    }

    /** Appends the blocks between two points. The tree must end at the first. */
    void follow(LedgerPoint from, LedgerPoint head) throws IOException {
        Hash last = from.lastHash();
        try (BlockHeaderScanner walk = new BlockHeaderScanner(pool, from)) {
            for (int count = 1; walk.height() < head.blocks(); count++) {
                last = Hash.of(walk.next(walk.height() >= checkedFrom && walk.height() + 1 < head.blocks()));
                nodes.append(last);
                if (count % BLOCKS_PER_LOOK == 0 && cancelled.getAsBoolean()) {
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
