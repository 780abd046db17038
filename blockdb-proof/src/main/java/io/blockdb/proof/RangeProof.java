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
 * Proves that a Merkle tree contains adjacent leaves at given indexes (LEDGER.md, section Bundle). An instance can hold
 * any content, because it comes from outside. Values out of range prove nothing.
 *
 * @param from index of the first of the leaves
 * @param to index after the last one
 * @param size number of leaves of the tree
 * @param path roots of the largest subtrees that have none of the leaves, from left to right
 */
record RangeProof(long from, long to, long size, List<Hash> path) {

    /** @param leafHash gives the hash of each leaf of the tree */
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
        Queue<Hash> others = new ArrayDeque<>(path);
        return Objects.equals(root, root(leaves, others, 0, size)) && others.isEmpty();
    }

    /** Null if the path is too short. */
    private @Nullable Hash root(List<Hash> leaves, Queue<Hash> others, long begin, long end) {
        if (end <= from || begin >= to) {
            return others.poll();
        }
        if (end - begin == 1) {
            return leaves.get((int) (begin - from));
        }
        Hash left = root(leaves, others, begin, split(begin, end));
        Hash right = root(leaves, others, split(begin, end), end);
        return left == null || right == null ? null : MerkleTree.nodeHash(left, right);
    }

    private static long split(long begin, long end) {
        return begin + Long.highestOneBit(end - begin - 1);
    }
}
