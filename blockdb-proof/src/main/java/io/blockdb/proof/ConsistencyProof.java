package io.blockdb.proof;

import io.blockdb.base.Hash;
import java.util.ArrayList;
import java.util.List;

/**
 * A consistency proof: it shows that a Merkle tree is a prefix of a larger one, so that no earlier leaf was changed
 * (RFC 9162, section 2.1.4). A path is valid only if it has exactly the length that follows from the two sizes.
 *
 * <p>The constructor validates nothing, because proofs come from untrusted sources. {@link #proves} returns false for
 * sizes that are out of range.
 *
 * @param oldSize number of leaves of the older tree
 * @param newSize number of leaves of the newer tree
 * @param path the hashes of RFC 9162, 2.1.4.1, in the order defined there
 */
public record ConsistencyProof(long oldSize, long newSize, List<Hash> path) {
    /** Creates a proof with an immutable copy of the path. */
    public ConsistencyProof {
        path = List.copyOf(path);
    }

    /**
     * Builds the proof between the trees of the first {@code oldSize} and the first {@code newSize} leaves. Takes time
     * proportional to {@code newSize}, so it is meant for small trees.
     *
     * @param leafHashes the concatenated leaf hashes, 32 bytes each; not modified
     */
    public static ConsistencyProof build(byte[] leafHashes, int oldSize, int newSize) {
        if (oldSize < 0 || oldSize > newSize || newSize > leafHashes.length / Hash.LENGTH) {
            throw new IllegalArgumentException(
                    "trees of " + oldSize + " and " + newSize + " leaves in " + leafHashes.length + " bytes of hashes");
        }
        List<Hash> path = new ArrayList<>();
        if (oldSize > 0 && oldSize < newSize) {
            addSubproof(leafHashes, 0, newSize, oldSize, true, path);
        }
        return new ConsistencyProof(oldSize, newSize, path);
    }

    /** Appends SUBPROOF(m, D[from:from + size], known) of RFC 9162, 2.1.4.1, to {@code path}. */
    private static void addSubproof(byte[] leafHashes, int from, int size, int m, boolean known, List<Hash> path) {
        if (m == size) {
            if (!known) {
                path.add(subtree(leafHashes, from, size));
            }
            return;
        }
        int left = Integer.highestOneBit(size - 1);
        if (m <= left) {
            addSubproof(leafHashes, from, left, m, known, path);
            path.add(subtree(leafHashes, from + left, size - left));
        } else {
            addSubproof(leafHashes, from + left, size - left, m - left, false, path);
            path.add(subtree(leafHashes, from, left));
        }
    }

    private static Hash subtree(byte[] leafHashes, int from, int size) {
        byte[] copy = new byte[size * Hash.LENGTH];
        System.arraycopy(leafHashes, from * Hash.LENGTH, copy, 0, copy.length);
        return MerkleTree.root(copy, size);
    }

    /**
     * Returns whether this proof shows that the tree with {@code oldRoot} is a prefix of the tree with {@code newRoot}
     * (RFC 9162, 2.1.4.2). The root at size 0 must be {@code H("")}. For equal sizes, the path must be empty and the
     * roots equal.
     */
    public boolean proves(Hash oldRoot, Hash newRoot) {
        if (oldSize < 0 || oldSize > newSize || newSize > EntryLeaf.NUMBER_MAX) {
            return false;
        }
        if (oldSize == 0) {
            boolean rootsHold =
                    oldRoot.equals(MerkleTree.EMPTY_ROOT) && (newSize > 0 || newRoot.equals(MerkleTree.EMPTY_ROOT));
            return path.isEmpty() && rootsHold;
        }
        if (oldSize == newSize) {
            return path.isEmpty() && oldRoot.equals(newRoot);
        }
        return !path.isEmpty() && provesGrowth(oldRoot, newRoot);
    }

    private boolean provesGrowth(Hash oldRoot, Hash newRoot) {
        // Both trees contain the perfect subtrees at the old tree's right edge, so the walk starts at the root of the
        // smallest such subtree.
        int shift = Long.numberOfTrailingZeros(oldSize);
        long fn = (oldSize - 1) >>> shift;
        long sn = (newSize - 1) >>> shift;
        // If the old tree is perfect, the walk starts at its root, which the path does not repeat.
        boolean perfect = Long.bitCount(oldSize) == 1;
        Hash oldHash = perfect ? oldRoot : path.get(0);
        Hash newHash = oldHash;
        for (Hash sibling : path.subList(perfect ? 0 : 1, path.size())) {
            if (sn == 0) {
                return false;
            }
            if ((fn & 1) == 1 || fn == sn) {
                oldHash = MerkleTree.nodeHash(sibling, oldHash);
                newHash = MerkleTree.nodeHash(sibling, newHash);
                // Skip the levels on which the node has no sibling, because its hash moves up unchanged there.
                while ((fn & 1) == 0 && fn != 0) {
                    fn >>>= 1;
                    sn >>>= 1;
                }
            } else {
                newHash = MerkleTree.nodeHash(newHash, sibling);
            }
            fn >>>= 1;
            sn >>>= 1;
        }
        return sn == 0 && oldHash.equals(oldRoot) && newHash.equals(newRoot);
    }
}
