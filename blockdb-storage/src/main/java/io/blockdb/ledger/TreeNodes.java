package io.blockdb.ledger;

import io.blockdb.base.Hash;
import io.blockdb.io.FileSystem;
import io.blockdb.memory.Cache;
import io.blockdb.memory.CachePool;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the nodes of the ledger's Merkle tree, and builds roots and proof paths from them. Leaves are appended, and
 * the upper levels are computed lazily ({@link #grow}). Every fourth level is stored, so the root of any perfect
 * subtree takes at most one read of a <i>group</i> of 16 hashes. The files' content is not verified here, so callers
 * must check the resulting proofs.
 *
 * <p>Up to 6 MB of groups are cached together with their inner nodes. Groups of leaves have a separate cache, so that
 * they do not evict the upper groups, which nearly every path needs.
 *
 * <p>Threading: one thread appends. All other methods are thread-safe.
 */
final class TreeNodes implements Closeable {
    private static final int STEP = TreeFormat.HEIGHT_STEP;
    private static final int GROUP = TreeFormat.GROUP;
    private static final int LENGTH = Hash.LENGTH;

    /** The number of leaves that are buffered for one write. They take 64 KiB, which is eight tiles of 256 hashes. */
    private static final int LEAVES_PER_WRITE = 2048;

    private static final int NODES_PER_WRITE = 256;

    /** The disk space in bytes that each leaf takes, including its share of the upper levels' files. */
    static final int BYTES_PER_LEAF = 35;

    private static final int LEAF_GROUPS_KEPT = 1024;

    private static final int INNER_GROUPS_KEPT = 4096;

    /**
     * Where the nodes of each height begin in a cached group's array, counted in hashes. The array has the group's 16
     * stored nodes, followed by the 8, 4 and 2 inner nodes above them.
     */
    private static final int[] BEGIN = {0, 16, 24, 28};

    private static final int NODES_PER_GROUP = 30;

    private static final int GROUP_BYTES = NODES_PER_GROUP * LENGTH;

    private final List<TreeLevel> levels = new ArrayList<>();

    /**
     * Caches complete groups of leaves with their inner nodes, as {@link #innerGroups} does for the upper levels. The
     * key is {@code number * FILES_MAX + level}.
     */
    private final Cache<Long, byte[]> leafGroups = newCache(LEAF_GROUPS_KEPT);

    private final Cache<Long, byte[]> innerGroups = newCache(INNER_GROUPS_KEPT);
    private final Object growLock = new Object();

    /** The number of leaves for which all upper levels have been computed. Written under {@link #growLock}. */
    private volatile long grown;

    /**
     * Whether a rebuild has taken over the tree's files, so that this instance must not write them. Written under
     * {@link #growLock}.
     */
    private volatile boolean retired;

    private volatile @Nullable RightEdge rightEdge;

    /**
     * A cache of the nodes on the right edge of the tree with {@code size} leaves, keyed by
     * {@code index * 64 + height}. These nodes belong to no complete group, and each stored level has at most 30.
     * Nearly every inclusion proof needs several of them, and consecutive receipts usually have the same tree size.
     */
    private record RightEdge(long size, Map<Long, Hash> nodes) {}

    TreeNodes(FileSystem fileSystem, Path directory) {
        for (int i = 0; i < TreeFormat.FILES_MAX; i++) {
            levels.add(new TreeLevel(fileSystem, directory, i * STEP, i == 0 ? LEAVES_PER_WRITE : NODES_PER_WRITE));
        }
    }

    private static Cache<Long, byte[]> newCache(long groups) {
        return new Cache<>(CachePool.PROCESS, groups * (GROUP_BYTES + Cache.ENTRY_BYTES));
    }

    /** Returns the approximate disk space in bytes that the nodes that exist only in memory will need. */
    long unwrittenBytes() {
        return levels.get(0).unwritten() * BYTES_PER_LEAF;
    }

    /** Returns the number of leaves. */
    long size() {
        return levels.get(0).count();
    }

    /**
     * Initialises all levels with the nodes that the files are known to contain.
     *
     * @param size the number of valid leaves in the files
     * @param capacity the number of leaves up to which the tree can grow in memory before anything is written
     */
    void startAt(long size, long capacity) throws IOException {
        forgetGroups();
        for (int i = 0; i < levels.size(); i++) {
            long more = (capacity >> i * STEP) - (size >> i * STEP);
            levels.get(i).startAt(size >> i * STEP, (int) (more + GROUP - 1) & -GROUP);
        }
        grown = size;
    }

    /**
     * Truncates each level's file after its valid hashes.
     *
     * @param names the file names in the tree's directory. Levels without a file are skipped
     */
    void cut(Collection<String> names) throws IOException {
        for (TreeLevel level : levels) {
            if (names.contains(TreeFormat.fileName(level.height()))) {
                level.cut();
            }
        }
    }

    /** Appends a leaf. This usually just copies 32 bytes, and writes to the file once in about two thousand calls. */
    void append(Hash leaf) throws IOException {
        levels.get(0).append(leaf);
    }

    /** Computes the missing nodes of the stored upper levels. Only every sixteenth leaf creates such work. */
    void grow() throws IOException {
        growTo(size());
    }

    private void completeLevels() throws IOException {
        synchronized (growLock) {
            if (retired) {
                throw new IOException("the ledger tree is being rebuilt");
            }
            long size = size();
            byte[] group = new byte[GROUP * LENGTH];
            for (int i = 0; i + 1 < levels.size(); i++) {
                TreeLevel below = levels.get(i);
                TreeLevel above = levels.get(i + 1);
                for (long next = above.count(); next < below.count() >> STEP; next++) {
                    below.read(next << STEP, GROUP, group);
                    above.append(MerkleTree.root(group, GROUP));
                }
            }
            grown = size;
        }
    }

    /**
     * Stops the computation of upper levels, so that a rebuild can take over the files. The caller must also stop
     * appending leaves, because an append can still write to a file.
     */
    void retire() {
        synchronized (growLock) {
            retired = true;
        }
    }

    private void growTo(long size) throws IOException {
        if (grown >> STEP < size >> STEP) {
            completeLevels();
        }
    }

    /** Writes the unwritten nodes of the tree of the first {@code size} leaves, and syncs all levels' files. */
    void persist(long size) throws IOException {
        growTo(size);
        for (int i = 0; i < levels.size(); i++) {
            levels.get(i).writeThrough(size >> i * STEP);
        }
        for (TreeLevel level : levels) {
            level.sync();
        }
    }

    /**
     * Returns the Merkle root of the first {@code size} leaves. The root of the whole tree is computed only from data
     * in memory.
     */
    Hash root(long size) throws IOException {
        growTo(size);
        return size == 0 ? MerkleTree.EMPTY_ROOT : range(0, size);
    }

    Hash leaf(long index) throws IOException {
        return node(0, index);
    }

    /**
     * Returns {@code count} adjacent nodes at {@code height}, starting at index {@code first}. Their subtrees must be
     * complete.
     */
    List<Hash> row(int height, long first, int count) throws IOException {
        growTo((first + count) << height);
        List<Hash> row = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            row.add(node(height, first + i));
        }
        return row;
    }

    /**
     * Returns the unverified inclusion proof for leaf {@code index} in the tree of the first {@code size} leaves (RFC
     * 9162, 2.1.3.1).
     */
    List<Hash> inclusionPath(long index, long size) throws IOException {
        growTo(size);
        List<Hash> path = new ArrayList<>();
        for (int height = 0; 1L << height < size; height++) {
            long sibling = index >> height ^ 1;
            int groupHeight = height / STEP * STEP + STEP;
            if (index >> groupHeight < size >> groupHeight) {
                path.add(node(height, sibling));
            } else if (sibling << height < size) {
                path.add(edgeNode(height, sibling, size));
            }
        }
        return path;
    }

    private Hash edgeNode(int height, long index, long size) throws IOException {
        RightEdge edge = rightEdge;
        if (edge == null || edge.size != size) {
            edge = new RightEdge(size, new ConcurrentHashMap<>());
            rightEdge = edge;
        }
        long key = index * Long.SIZE + height;
        Hash hash = edge.nodes.get(key);
        if (hash == null) {
            hash = range(index << height, Math.min(size, (index + 1) << height));
            edge.nodes.put(key, hash);
        }
        return hash;
    }

    /**
     * Returns the unverified consistency proof between the trees of the first {@code from} and the first {@code to}
     * leaves (RFC 9162, 2.1.4.1).
     */
    List<Hash> consistencyPath(long from, long to) throws IOException {
        growTo(to);
        List<Hash> path = new ArrayList<>();
        if (from > 0 && from < to) {
            addSubproof(0, to, from, true, path);
        }
        return path;
    }

    /** Appends SUBPROOF(m, D[first:first + size], known) to {@code path}, as defined in RFC 9162, 2.1.4.1. */
    private void addSubproof(long first, long size, long m, boolean known, List<Hash> path) throws IOException {
        if (m == size) {
            if (!known) {
                path.add(range(first, first + size));
            }
            return;
        }
        long left = Long.highestOneBit(size - 1);
        if (m <= left) {
            addSubproof(first, left, m, known, path);
            path.add(range(first + left, first + size));
        } else {
            addSubproof(first + left, size - left, m - left, false, path);
            path.add(range(first, first + left));
        }
    }

    /**
     * Returns the Merkle root of the leaves from {@code from} (inclusive) to {@code to} (exclusive). {@code from} must
     * be a multiple of the largest power of two that does not exceed {@code to - from}.
     */
    private Hash range(long from, long to) throws IOException {
        long length = to - from;
        int height = Long.numberOfTrailingZeros(length);
        long at = to - (1L << height);
        Hash hash = node(height, at >> height);
        for (long rest = length & length - 1; rest != 0; rest &= rest - 1) {
            height = Long.numberOfTrailingZeros(rest);
            at -= 1L << height;
            hash = MerkleTree.nodeHash(node(height, at >> height), hash);
        }
        return hash;
    }

    /** Returns the node with this index at {@code height}. Its subtree must be complete. */
    private Hash node(int height, long index) throws IOException {
        int level = height / STEP;
        int up = height % STEP;
        long first = index << up;
        long number = first >> STEP;
        TreeLevel hashes = levels.get(level);
        if ((number + 1) << STEP <= hashes.count()) {
            int at = BEGIN[up] + (int) (index - (number << STEP - up));
            return Hash.of(group(level, number), at * LENGTH, LENGTH);
        }
        byte[] below = new byte[LENGTH << up];
        hashes.read(first, 1 << up, below);
        return MerkleTree.root(below, 1 << up);
    }

    private byte[] group(int level, long number) throws IOException {
        Cache<Long, byte[]> cache = level == 0 ? leafGroups : innerGroups;
        Long key = number * TreeFormat.FILES_MAX + level;
        byte[] group = cache.get(key);
        if (group == null) {
            group = readGroup(level, number);
            cache.put(key, group, GROUP_BYTES);
        }
        return group;
    }

    private byte[] readGroup(int level, long number) throws IOException {
        byte[] nodes = new byte[GROUP_BYTES];
        levels.get(level).read(number << STEP, GROUP, nodes);
        for (int up = 0; up + 1 < STEP; up++) {
            for (int i = 0; i < GROUP >> up + 1; i++) {
                MerkleTree.nodeHash(nodes, (BEGIN[up] + 2 * i) * LENGTH, nodes, (BEGIN[up + 1] + i) * LENGTH);
            }
        }
        return nodes;
    }

    /**
     * Clears the caches of groups and of the right edge, for example because they may hold hashes from a corrupt file.
     */
    void forgetGroups() {
        rightEdge = null;
        leafGroups.clear();
        innerGroups.clear();
    }

    /**
     * A group of 16 stored hashes whose root differs from the hash that the level above stores for it.
     *
     * @param level the level that contains the group
     * @param number the group's index in that level
     */
    record NodeMismatch(TreeLevel level, long number, Hash expected, Hash found) {}

    /**
     * Returns the highest group on the path from {@code leaf} to the root that does not match its hash in the level
     * above, or null if all match.
     */
    @Nullable
    NodeMismatch mismatchAbove(long leaf) throws IOException {
        byte[] hashes = new byte[GROUP * LENGTH];
        for (int i = levels.size() - 2; i >= 0; i--) {
            long number = leaf >> (i + 1) * STEP;
            TreeLevel above = levels.get(i + 1);
            if (number < above.count()) {
                above.read(number, 1, hashes);
                Hash expected = Hash.of(hashes, 0, LENGTH);
                levels.get(i).read(number << STEP, GROUP, hashes);
                Hash found = MerkleTree.root(hashes, GROUP);
                if (!found.equals(expected)) {
                    return new NodeMismatch(levels.get(i), number, expected, found);
                }
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        leafGroups.close();
        innerGroups.close();
        IOException failure = null;
        for (TreeLevel level : levels) {
            try {
                level.close();
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
