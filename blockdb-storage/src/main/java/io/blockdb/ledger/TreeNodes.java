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
 * The nodes of the ledger tree. Leaves are appended, and the levels above are completed when they are needed
 * ({@link #grow}). Every node with a full subtree can be read, which takes at most one read of a group of 16 hashes.
 * The content of the files is not verified here; callers must check the proofs that they build from it.
 *
 * <p>Groups are cached with their inner nodes, up to 6 MB. The groups of leaves have a separate cache, because nearly
 * every path needs the groups above.
 *
 * <p>Threading: one thread appends; all other methods may be called from any thread.
 */
final class TreeNodes implements Closeable {
    private static final int STEP = TreeFormat.HEIGHT_STEP;
    private static final int GROUP = TreeFormat.GROUP;
    private static final int LENGTH = Hash.LENGTH;

    /** Number of leaves in one write: 64 KiB, the hashes of eight tiles. */
    private static final int LEAVES_PER_WRITE = 2048;

    private static final int NODES_PER_WRITE = 256;

    /** Disk space for each leaf, in all files together. */
    static final int BYTES_PER_LEAF = 35;

    private static final int LEAF_GROUPS_KEPT = 1024;

    private static final int INNER_GROUPS_KEPT = 4096;

    /** Index of the first node of each height in a group: 16 nodes of height 0, then 8, 4 and 2. */
    private static final int[] BEGIN = {0, 16, 24, 28};

    private static final int NODES_PER_GROUP = 30;

    private static final int GROUP_BYTES = NODES_PER_GROUP * LENGTH;

    private final List<TreeLevel> levels = new ArrayList<>();

    /** Both hold full groups with their inner nodes, by {@code number * FILES_MAX + level}. */
    private final Cache<Long, byte[]> leafGroups = newCache(LEAF_GROUPS_KEPT);

    private final Cache<Long, byte[]> innerGroups = newCache(INNER_GROUPS_KEPT);
    private final Object growLock = new Object();

    /** Number of leaves for which all levels are complete. Written under {@link #growLock}. */
    private volatile long grown;

    /** Whether another instance writes the files now. Written under {@link #growLock}. */
    private volatile boolean retired;

    private volatile @Nullable RightEdge rightEdge;

    /**
     * The nodes of one tree size that no full group contains, by {@code index * 64 + height}: at most 30 on each level.
     * Nearly every inclusion path needs several of them, and consecutive receipts usually have the same size.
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

    /** Approximate disk space needed for the nodes that exist only in memory. */
    long unwrittenBytes() {
        return levels.get(0).unwritten() * BYTES_PER_LEAF;
    }

    /** Number of leaves. */
    long size() {
        return levels.get(0).count();
    }

    /**
     * Starts with the nodes that the files are known to have.
     *
     * @param size number of leaves
     * @param held size up to which the tree may grow before anything is written
     */
    void startAt(long size, long held) throws IOException {
        forgetGroups();
        for (int i = 0; i < levels.size(); i++) {
            long more = (held >> i * STEP) - (size >> i * STEP);
            levels.get(i).startAt(size >> i * STEP, (int) (more + GROUP - 1) & -GROUP);
        }
        grown = size;
    }

    /** Removes the invalid data at the end of the files with these names. */
    void cut(Collection<String> names) throws IOException {
        for (TreeLevel level : levels) {
            if (names.contains(TreeFormat.fileName(level.height()))) {
                level.cut();
            }
        }
    }

    /** Appends a leaf: a copy of 32 bytes, and a write every two thousand leaves. */
    void append(Hash leaf) throws IOException {
        levels.get(0).append(leaf);
    }

    /** Completes the levels above the leaves. There is something to do only after every sixteenth leaf. */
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

    /** Stops writing to the files. After this returns, only an append could still write. */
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

    /** Writes and syncs all nodes of the tree of the first {@code size} leaves that are not written yet. */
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
     * Root of the tree of the first {@code size} leaves. The root of all leaves is computed only from data in memory.
     */
    Hash root(long size) throws IOException {
        growTo(size);
        return size == 0 ? MerkleTree.EMPTY_ROOT : range(0, size);
    }

    Hash leaf(long index) throws IOException {
        return node(0, index);
    }

    /** The roots of {@code count} adjacent full subtrees of a height, which must exist. */
    List<Hash> row(int height, long first, int count) throws IOException {
        growTo((first + count) << height);
        List<Hash> row = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            row.add(node(height, first + i));
        }
        return row;
    }

    /** Path of a leaf in the tree of the first {@code size} leaves (RFC 9162, 2.1.3.1). */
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

    /** Path from the tree of the first {@code from} leaves to that of the first {@code to} (RFC 9162, 2.1.4.1). */
    List<Hash> consistencyPath(long from, long to) throws IOException {
        growTo(to);
        List<Hash> path = new ArrayList<>();
        if (from > 0 && from < to) {
            addSubproof(0, to, from, true, path);
        }
        return path;
    }

    /** SUBPROOF(m, D[first:first + size], known) of RFC 9162, 2.1.4.1. */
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

    /** Root of a range of leaves. Its start must be a multiple of the size of its largest full subtree. */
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

    /** The node of a full subtree, which must exist. */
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

    /** Clears the caches, because their content may be wrong. */
    void forgetGroups() {
        rightEdge = null;
        leafGroups.clear();
        innerGroups.clear();
    }

    /**
     * A group above a leaf whose hash differs from the one stored in the level above.
     *
     * @param level the file that contains it
     * @param number its number in the file
     */
    record NodeMismatch(TreeLevel level, long number, Hash expected, Hash found) {}

    /**
     * The highest group above a leaf whose hash differs from the one stored in the level above; null if there is none.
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
