package io.blockdb.proof;

import io.blockdb.base.Hash;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A Merkle range proof: it shows that a tree contains consecutive leaves at given indexes (LEDGER.md, section Bundle).
 * The constructor validates nothing, because proofs come from untrusted sources. Values out of range make the proof
 * fail.
 *
 * @param from index of the first leaf of the range
 * @param to index after the last leaf of the range
 * @param size number of leaves of the tree
 * @param path roots of the maximal subtrees outside the range, from left to right
 */
record RangeProof(long from, long to, long size, List<Hash> path) {

    /**
     * Builds the proof for the leaves [{@code from}, {@code to}) in a tree of {@code size} leaves.
     *
     * @param leafHash returns the hash of the leaf at an index
     */
    static RangeProof build(IntFunction<Hash> leafHash, int from, int to, int size) {
        RangeProof proof = new RangeProof(from, to, size, new ArrayList<>());
        proof.collect(leafHash, 0, size);
        return proof;
    }

    private void collect(IntFunction<Hash> leafHash, long begin, long end) {
        if (end <= from || begin >= to) {
            MerkleTree subtree = new MerkleTree();
            for (long i = begin; i < end; i++) {
                subtree.append(leafHash.apply((int) i));
            }
            path.add(subtree.root());
        } else if (end - begin > 1) {
            collect(leafHash, begin, split(begin, end));
            collect(leafHash, split(begin, end), end);
        }
    }

    boolean proves(List<Hash> leaves, Hash root) {
        if (from < 0 || from >= to || to > size || leaves.size() != to - from) {
            return false;
        }
        Queue<Hash> remainingPath = new ArrayDeque<>(path);
        return Objects.equals(root, root(leaves, remainingPath, 0, size)) && remainingPath.isEmpty();
    }

    /**
     * Computes the root of the subtree over the leaves [{@code begin}, {@code end}), consuming hashes of the path for
     * subtrees outside the range. Returns null if the path is too short.
     */
    private @Nullable Hash root(List<Hash> leaves, Queue<Hash> remainingPath, long begin, long end) {
        if (end <= from || begin >= to) {
            return remainingPath.poll();
        }
        if (end - begin == 1) {
            return leaves.get((int) (begin - from));
        }
        Hash left = root(leaves, remainingPath, begin, split(begin, end));
        Hash right = root(leaves, remainingPath, split(begin, end), end);
        return left == null || right == null ? null : MerkleTree.nodeHash(left, right);
    }

    private static long split(long begin, long end) {
        return begin + Long.highestOneBit(end - begin - 1);
    }
}
