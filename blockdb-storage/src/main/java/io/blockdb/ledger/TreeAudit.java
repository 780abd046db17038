package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the files of the ledger's Merkle tree. The caller adds the block hashes in ledger order, and the audit
 * recomputes the tree from them and reports every difference. Only the part that {@code STATE} records is compared.
 * Later data is not valid yet, and is rewritten after a crash.
 *
 * <p>The audit shares no memory with an open database. It can run while the database is open, because the recorded part
 * never changes.
 *
 * <p>Threading: not thread-safe.
 */
public final class TreeAudit implements Closeable {
    private static final int LENGTH = Hash.LENGTH;
    private static final int GROUP = TreeFormat.GROUP;
    private static final int WINDOW = 64 << 10;

    /** The maximum number of differences that are reported for one file. The last report says that more follow. */
    private static final int PROBLEMS_MAX = 100;

    private final TreeFormat.@Nullable State state;
    private final List<Level> levels = new ArrayList<>();
    private final List<CorruptionException> problems = new ArrayList<>();
    private long blocks;

    private TreeAudit(TreeFormat.@Nullable State state) {
        this.state = state;
    }

    /** Compares one file of the tree, which holds the nodes of one height, with the recomputed hashes. */
    private final class Level {
        private final String name;
        /** The number of hashes that the file must contain according to {@code STATE}. */
        private final long recorded;

        private final @Nullable ReadableFile file;
        private final byte[] window = new byte[WINDOW];
        private long windowStart;
        private int windowLength;

        /** The most recent hashes of this level, which do not yet fill a group of 16. */
        private final byte[] group = new byte[GROUP * LENGTH];

        private long count;
        private long mismatchFrom = -1;
        private int reported;

        Level(String name, long recorded, @Nullable ReadableFile file) {
            this.name = name;
            this.recorded = recorded;
            this.file = file;
        }

        /**
         * Compares the next recomputed hash with the file. If the hash completes a group of 16, returns the group's
         * root for the level above, and otherwise null.
         */
        @Nullable
        Hash add(Hash hash) {
            if (count < recorded) {
                compare(hash);
            }
            hash.copyTo(group, (int) (count % GROUP) * LENGTH);
            count++;
            return count % GROUP == 0 ? MerkleTree.root(group.clone(), GROUP) : null;
        }

        private void compare(Hash hash) {
            boolean same = load() && hash.matches(window, (int) (count * LENGTH - windowStart));
            if (!same && mismatchFrom < 0) {
                mismatchFrom = count;
            } else if (same) {
                reportMismatchedRange(count);
            }
            if (count == recorded - 1) {
                reportMismatchedRange(recorded);
            }
        }

        /**
         * Ensures that the read buffer contains the file's next hash. Returns false if the file is missing, too short
         * or unreadable.
         */
        private boolean load() {
            long offset = count * LENGTH;
            if (offset + LENGTH > windowStart + windowLength) {
                windowStart = offset;
                windowLength = 0;
                try {
                    windowLength = file == null ? 0 : file.read(offset, window, 0, WINDOW);
                } catch (IOException e) {
                    report(new CorruptionException(name, offset, WINDOW, "cannot be read: " + e.getMessage(), e));
                }
            }
            return offset + LENGTH <= windowStart + windowLength;
        }

        private void reportMismatchedRange(long end) {
            if (mismatchFrom >= 0) {
                report(new CorruptionException(
                        name,
                        mismatchFrom * LENGTH,
                        (end - mismatchFrom) * LENGTH,
                        end - mismatchFrom + " hashes are missing, or do not match the ledger"));
                mismatchFrom = -1;
            }
        }

        private void report(CorruptionException problem) {
            reported++;
            if (reported < PROBLEMS_MAX) {
                problems.add(problem);
            } else if (reported == PROBLEMS_MAX) {
                problems.add(
                        new CorruptionException(name, problem.offset(), 0, "more differences from here on", problem));
            }
        }

        /**
         * Returns the Merkle root of this level's incomplete group of hashes together with all later leaves, or null if
         * there are neither.
         *
         * @param right the root of the later leaves, from the levels below; null if there are none
         */
        private @Nullable Hash edge(@Nullable Hash right) {
            Hash hash = right;
            for (Hash left : subtrees()) {
                hash = hash == null ? left : MerkleTree.nodeHash(left, hash);
            }
            return hash;
        }

        /** Returns the roots of the perfect subtrees that make up this level's incomplete group, from right to left. */
        private List<Hash> subtrees() {
            List<Hash> roots = new ArrayList<>();
            int rest = (int) (count % GROUP);
            for (int width = 1; rest > 0; width *= 2) {
                if ((rest & width) != 0) {
                    rest -= width;
                    roots.add(
                            MerkleTree.root(Arrays.copyOfRange(group, rest * LENGTH, (rest + width) * LENGTH), width));
                }
            }
            return roots;
        }
    }

    /**
     * Opens the tree's files for an audit. A corrupt or foreign {@code STATE} file is reported as a difference.
     *
     * @param fileSystem used to read the files, bypassing the page cache
     * @param directory the tree's directory, {@code tree/} in the data directory, which need not exist
     * @param ledgerId the id of the ledger to which the tree must belong
     */
    public static TreeAudit open(FileSystem fileSystem, Path directory, LedgerId ledgerId) throws IOException {
        TreeFormat.State state = null;
        List<CorruptionException> problems = new ArrayList<>();
        String name = TreeFormat.DIRECTORY + "/" + TreeFormat.STATE;
        try {
            state = TreeFormat.read(fileSystem, directory);
            if (state != null && !state.ledgerId().equals(ledgerId)) {
                problems.add(new CorruptionException(
                        name,
                        16,
                        LedgerId.LENGTH,
                        "belongs to another ledger: expected " + ledgerId + ", found " + state.ledgerId()));
                state = null;
            }
        } catch (CorruptionException e) {
            problems.add(e);
        } catch (UnsupportedFormatException e) {
            problems.add(new CorruptionException(name, 0, 0, String.valueOf(e.getMessage()), e));
        }
        TreeAudit audit = new TreeAudit(state);
        audit.problems.addAll(problems);
        long recorded = state == null ? 0 : state.point().blocks();
        for (int i = 0; i < TreeFormat.FILES_MAX; i++) {
            int height = i * TreeFormat.HEIGHT_STEP;
            long hashes = recorded >> height;
            Path path = directory.resolve(TreeFormat.fileName(height));
            ReadableFile file = hashes > 0 && fileSystem.exists(path) ? fileSystem.openUncached(path) : null;
            audit.levels.add(audit.new Level(TreeFormat.displayName(height), hashes, file));
        }
        return audit;
    }

    /**
     * Returns the number of blocks that the tree's {@code STATE} file records, or 0 if that file is missing or
     * unusable.
     */
    public long recorded() {
        return state == null ? 0 : state.point().blocks();
    }

    /** Adds the hash of the next block, starting with block 0. */
    public void add(Hash blockHash) {
        Hash next = blockHash;
        for (int i = 0; next != null && i < levels.size(); i++) {
            next = levels.get(i).add(next);
        }
        blocks++;
        TreeFormat.State known = state;
        if (known != null && blocks == known.point().blocks()) {
            checkState(known, blockHash);
        }
    }

    private void checkState(TreeFormat.State known, Hash last) {
        Hash root = null;
        for (Level level : levels) {
            root = level.edge(root);
        }
        if (!Objects.equals(known.root(), root) || !known.point().lastHash().equals(last)) {
            problems.add(new CorruptionException(
                    TreeFormat.DIRECTORY + "/" + TreeFormat.STATE,
                    0,
                    0,
                    "for " + blocks + " blocks: expected root " + root + " and last hash " + last + ", found "
                            + known.root() + " and " + known.point().lastHash()));
        }
    }

    /**
     * Returns the hashes in each level's incomplete group, lowest level first. They summarise all blocks added so far,
     * so {@link #continueAfter} can resume from them.
     */
    public List<Hash> openHashes() {
        List<Hash> hashes = new ArrayList<>();
        for (Level level : levels) {
            for (int i = 0; i < level.count % GROUP; i++) {
                hashes.add(Hash.of(level.group, i * LENGTH, LENGTH));
            }
        }
        return hashes;
    }

    /**
     * Resumes an earlier audit that has checked the first {@code checked} blocks. Call this before adding any block.
     *
     * @param open the {@link #openHashes} of that audit
     * @return the Merkle tree of the checked blocks
     */
    public MerkleTree continueAfter(long checked, List<Hash> open) {
        blocks = checked;
        Iterator<Hash> hashes = open.iterator();
        List<Hash> subtrees = new ArrayList<>();
        for (int height = 0; height < levels.size(); height++) {
            Level level = levels.get(height);
            level.count = checked >> (height * TreeFormat.HEIGHT_STEP);
            for (int i = 0; i < level.count % GROUP; i++) {
                hashes.next().copyTo(level.group, i * LENGTH);
            }
            subtrees.addAll(level.subtrees());
        }
        Collections.reverse(subtrees);
        return new MerkleTree(checked, subtrees);
    }

    /**
     * Returns the differences between the files and the recomputed hashes so far, in the order in which they were
     * found.
     */
    public List<CorruptionException> differences() {
        levels.forEach(level -> level.reportMismatchedRange(level.count));
        return List.copyOf(problems);
    }

    /** Returns all differences, in the order in which they were found. Call this after the last block. */
    public List<CorruptionException> finish() {
        List<CorruptionException> all = new ArrayList<>(differences());
        if (blocks < recorded()) {
            all.add(new CorruptionException(
                    TreeFormat.DIRECTORY + "/" + TreeFormat.STATE,
                    0,
                    0,
                    "the tree was recorded at " + recorded() + " blocks, but the ledger has " + blocks));
        }
        return all;
    }

    @Override
    public void close() throws IOException {
        IOException failure = null;
        for (Level level : levels) {
            try {
                if (level.file != null) {
                    level.file.close();
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
