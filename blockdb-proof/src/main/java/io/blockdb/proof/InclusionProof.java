package io.blockdb.proof;

import io.blockdb.base.Hash;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * An inclusion proof: it shows that a Merkle tree contains a leaf at a given index (RFC 9162, section 2.1.3). A path is
 * valid only if it has exactly the length that follows from index and size.
 *
 * <p>The constructor validates nothing, because proofs come from untrusted sources. {@link #proves} returns false for
 * an index or size that is out of range.
 *
 * @param index index of the leaf, 0 for the first
 * @param size number of leaves of the tree
 * @param path hashes of the siblings, from the leaf upwards
 */
public record InclusionProof(long index, long size, List<Hash> path) {
    /** Creates a proof with an immutable copy of the path. */
    public InclusionProof {
        path = List.copyOf(path);
    }

    /**
     * Builds the proof for the leaf at {@code index} in a tree of {@code size} leaves. Takes time proportional to the
     * size, so it is meant for small trees such as the entries of a block.
     *
     * @param leafHashes the concatenated leaf hashes, 32 bytes each; <b>overwritten</b>
     */
    public static InclusionProof build(byte[] leafHashes, int index, int size) {
        if (index < 0 || index >= size || size > leafHashes.length / Hash.LENGTH) {
            throw new IllegalArgumentException(
                    "leaf " + index + " of " + size + " in " + leafHashes.length + " bytes of hashes");
        }
        List<Hash> path = new ArrayList<>();
        int at = index;
        for (int width = size; width > 1; width = MerkleTree.hashLevel(leafHashes, width)) {
            int sibling = at ^ 1;
            if (sibling < width) {
                path.add(Hash.of(leafHashes, sibling * Hash.LENGTH, Hash.LENGTH));
            }
            at /= 2;
        }
        return new InclusionProof(index, size, path);
    }

    /** Returns the sibling hashes that lie to the left of the leaf, from left to right. The path must be valid. */
    List<Hash> leftSiblings() {
        List<Hash> left = new ArrayList<>();
        Iterator<Hash> siblings = path.iterator();
        for (long at = index, last = size - 1; last > 0; at /= 2, last /= 2) {
            if (at % 2 == 1) {
                left.add(0, siblings.next());
            } else if (at < last) {
                siblings.next();
            }
        }
        return left;
    }

    /**
     * Returns whether this proof shows that the tree with the given root contains {@code leafHash} at the proof's index
     * (RFC 9162, 2.1.3.2).
     */
    public boolean proves(Hash leafHash, Hash root) {
        if (index < 0 || index >= size || size > EntryLeaf.NUMBER_MAX) {
            return false;
        }
        long fn = index;
        long sn = size - 1;
        Hash hash = leafHash;
        for (Hash sibling : path) {
            if (sn == 0) {
                return false;
            }
            if ((fn & 1) == 1 || fn == sn) {
                hash = MerkleTree.nodeHash(sibling, hash);
                // Skip the levels on which the node has no sibling, because its hash moves up unchanged there.
                while ((fn & 1) == 0 && fn != 0) {
                    fn >>>= 1;
                    sn >>>= 1;
                }
            } else {
                hash = MerkleTree.nodeHash(hash, sibling);
            }
            fn >>>= 1;
            sn >>>= 1;
        }
        return sn == 0 && hash.equals(root);
    }
}
