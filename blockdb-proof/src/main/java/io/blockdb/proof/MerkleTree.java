package io.blockdb.proof;

import io.blockdb.base.Hash;
import java.security.MessageDigest;
import java.util.List;

/**
 * The Merkle tree of RFC 6962, section 2.1 (RFC 9162, section 2.1.1): {@code leaf(d) = H(0x00 || d)} and
 * {@code node(l, r) = H(0x01 || l || r)}, where H is SHA-256. In a tree of n leaves, the size of the left subtree is
 * the largest power of two below n. A node without a sibling is not duplicated: its hash moves up unchanged.
 *
 * <p>The static methods hash leaves and whole trees. An instance is the right edge (frontier) of a growing tree. It
 * keeps one hash for each perfect subtree, that is for each 1 bit of {@link #size()}, so it can compute the root after
 * every leaf with O(log n) memory. The ledger tree is maintained like this.
 *
 * <p>Threading: the static methods are thread-safe. An instance is not.
 */
public final class MerkleTree {
    /** The root of the empty tree: the SHA-256 of the empty string. */
    public static final Hash EMPTY_ROOT = Sha256.finish(Sha256.digest());

    private static final int LENGTH = Hash.LENGTH;
    private static final byte LEAF_PREFIX = 0;
    private static final byte NODE_PREFIX = 1;
    /** A tree with at most 2^53 - 1 leaves has at most 53 perfect subtrees. */
    private static final int EDGE_MAX = 53;

    /**
     * The concatenated roots of the perfect subtrees, from left (largest) to right, with one spare slot for the next
     * leaf.
     */
    private final byte[] edge = new byte[(EDGE_MAX + 1) * LENGTH];

    private long size;

    /** Creates an empty tree. */
    public MerkleTree() {}

    /**
     * Restores a tree from its right edge, so that further leaves can be appended.
     *
     * @param size number of leaves
     * @param subtrees roots of the perfect subtrees, the largest first: one for each 1 bit of the size
     */
    public MerkleTree(long size, List<Hash> subtrees) {
        if (size < 0 || size > EntryLeaf.NUMBER_MAX || subtrees.size() != Long.bitCount(size)) {
            throw new IllegalArgumentException(subtrees.size() + " perfect subtrees for " + size + " leaves");
        }
        this.size = size;
        for (int i = 0; i < subtrees.size(); i++) {
            subtrees.get(i).copyTo(edge, i * LENGTH);
        }
    }

    /** Computes the leaf hash of {@code data}: the SHA-256 of a zero byte followed by the data. */
    public static Hash leafHash(byte[] data) {
        return leafHash(data, 0, data.length);
    }

    /** Computes the leaf hash of {@code data[offset, offset + length)}. */
    public static Hash leafHash(byte[] data, int offset, int length) {
        MessageDigest digest = Sha256.digest();
        digest.update(LEAF_PREFIX);
        digest.update(data, offset, length);
        return Sha256.finish(digest);
    }

    /**
     * Writes the 32-byte leaf hash of {@code data[offset, offset + length)} to {@code target} at {@code targetOffset},
     * without allocating.
     */
    public static void leafHash(byte[] data, int offset, int length, byte[] target, int targetOffset) {
        MessageDigest digest = Sha256.digest();
        digest.update(LEAF_PREFIX);
        digest.update(data, offset, length);
        Sha256.finish(digest, target, targetOffset);
    }

    /** Computes the hash of an interior node from the hashes of its two children. */
    public static Hash nodeHash(Hash left, Hash right) {
        byte[] children = new byte[2 * LENGTH];
        left.copyTo(children, 0);
        right.copyTo(children, LENGTH);
        nodeHash(children, 0, children, 0);
        return Hash.of(children, 0, LENGTH);
    }

    /**
     * Writes the 32-byte hash of an interior node to {@code target} at {@code targetOffset}, without allocating. The
     * target may overlap the children.
     *
     * @param children holds the left child's hash at {@code offset}, and the right child's hash directly after it
     */
    public static void nodeHash(byte[] children, int offset, byte[] target, int targetOffset) {
        MessageDigest digest = Sha256.digest();
        digest.update(NODE_PREFIX);
        digest.update(children, offset, 2 * LENGTH);
        Sha256.finish(digest, target, targetOffset);
    }

    /**
     * Computes the root of a tree with {@code count} leaves.
     *
     * @param leafHashes the concatenated leaf hashes, 32 bytes each; <b>overwritten</b>, so that a commit needs no
     *     second array
     */
    public static Hash root(byte[] leafHashes, int count) {
        if (count < 0 || count > leafHashes.length / LENGTH) {
            throw new IllegalArgumentException(count + " leaf hashes in " + leafHashes.length + " bytes");
        }
        if (count == 0) {
            return EMPTY_ROOT;
        }
        for (int width = count; width > 1; ) {
            width = hashLevel(leafHashes, width);
        }
        return Hash.of(leafHashes, 0, LENGTH);
    }

    /**
     * Replaces a level of {@code width} nodes with the level above it, in place, and returns the width of that level.
     */
    static int hashLevel(byte[] level, int width) {
        int pairs = width / 2;
        for (int i = 0; i < pairs; i++) {
            nodeHash(level, 2 * i * LENGTH, level, i * LENGTH);
        }
        if (width % 2 == 1) {
            System.arraycopy(level, (width - 1) * LENGTH, level, pairs * LENGTH, LENGTH);
        }
        return pairs + width % 2;
    }

    /** Returns the number of leaves in the tree. */
    public long size() {
        return size;
    }

    /**
     * Appends a leaf.
     *
     * @param leafHash the leaf's hash; in the ledger tree, the block's hash
     * @throws IllegalStateException if the tree has 2^53 - 1 leaves
     */
    public void append(Hash leafHash) {
        if (size == EntryLeaf.NUMBER_MAX) {
            throw new IllegalStateException("the tree is full: it has " + size + " leaves");
        }
        int top = Long.bitCount(size);
        leafHash.copyTo(edge, top * LENGTH);
        // Like adding one to a binary number: each trailing 1 is a perfect subtree that is combined with the new one.
        for (long carry = size; (carry & 1) == 1; carry >>>= 1) {
            top--;
            nodeHash(edge, top * LENGTH, edge, top * LENGTH);
        }
        size++;
    }

    /** Computes the root over all leaves appended so far. */
    public Hash root() {
        int top = Long.bitCount(size);
        if (top == 0) {
            return EMPTY_ROOT;
        }
        byte[] children = new byte[2 * LENGTH];
        System.arraycopy(edge, (top - 1) * LENGTH, children, LENGTH, LENGTH);
        for (int i = top - 2; i >= 0; i--) {
            System.arraycopy(edge, i * LENGTH, children, 0, LENGTH);
            nodeHash(children, 0, children, LENGTH);
        }
        return Hash.of(children, LENGTH, LENGTH);
    }
}
