package io.blockdb.db.signing;

import io.blockdb.base.Hash;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.MerkleTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The upper part of the Merkle tree over the entries of a block: the root of each group of 16 entries, and all nodes
 * above. It takes about 4 bytes per entry. With it, an entry's inclusion path needs the hashes of only its own group.
 *
 * <p>Threading: immutable.
 */
final class EntryTree {
    private static final int LENGTH = Hash.LENGTH;
    static final int GROUP = 16;

    private final int groups;
    /**
     * The concatenated hashes of all tree levels, from the roots of the groups up to the root. A node without a sibling
     * is copied to the next level.
     */
    private final byte[] nodes;

    /**
     * Computes the tree of a block.
     *
     * @param leafHashes the concatenated hashes of all entries of the block
     */
    public EntryTree(byte[] leafHashes) {
        this(leafHashes.length / LENGTH, new byte[bytesFor(leafHashes.length / LENGTH)]);
        int entries = leafHashes.length / LENGTH;
        for (int i = 0; i < groups; i++) {
            int to = Math.min(entries, (i + 1) * GROUP);
            byte[] group = Arrays.copyOfRange(leafHashes, i * GROUP * LENGTH, to * LENGTH);
            MerkleTree.root(group, to - i * GROUP).copyTo(nodes, i * LENGTH);
        }
        int from = 0;
        for (int width = groups; width > 1; width = above(width)) {
            int to = from + width;
            for (int i = 0; i < width / 2; i++) {
                MerkleTree.nodeHash(nodes, (from + 2 * i) * LENGTH, nodes, (to + i) * LENGTH);
            }
            if (width % 2 == 1) {
                System.arraycopy(nodes, (to - 1) * LENGTH, nodes, (to + width / 2) * LENGTH, LENGTH);
            }
            from = to;
        }
    }

    /** Wraps the {@link #nodes} that were saved from the tree of a block with this many entries. */
    EntryTree(int entries, byte[] nodes) {
        this.groups = groupsOf(entries);
        this.nodes = nodes;
    }

    private static int groupsOf(int entries) {
        return (entries + GROUP - 1) / GROUP;
    }

    /** Returns the length of {@link #nodes}, in bytes, for a block with this many entries. */
    static int bytesFor(int entries) {
        int count = 1;
        for (int width = groupsOf(entries); width > 1; width = above(width)) {
            count += width;
        }
        return count * LENGTH;
    }

    private static int above(int width) {
        return width / 2 + width % 2;
    }

    /** Returns the concatenated hashes of all tree levels, without copying the array. */
    byte[] nodes() {
        return nodes;
    }

    Hash root() {
        return Hash.of(nodes, nodes.length - LENGTH, LENGTH);
    }

    /**
     * Returns the inclusion path of the entry at {@code index} in its block, from the leaf upwards (RFC 9162, 2.1.3.1).
     */
    public List<Hash> path(LedgerBlock block, int index) {
        int first = index / GROUP * GROUP;
        int end = Math.min(block.entryCount(), first + GROUP);
        return path(block.leafHashes(first, end), index);
    }

    /**
     * Returns the inclusion path of the entry at {@code index} in its block, from the leaf upwards.
     *
     * @param group the concatenated hashes of the entry's group of up to 16 entries. The array is overwritten
     */
    public List<Hash> path(byte[] group, int index) {
        List<Hash> path = new ArrayList<>(InclusionProof.build(group, index % GROUP, group.length / LENGTH)
                .path());
        int from = 0;
        int at = index / GROUP;
        for (int width = groups; width > 1; width = above(width)) {
            int sibling = at ^ 1;
            if (sibling < width) {
                path.add(Hash.of(nodes, (from + sibling) * LENGTH, LENGTH));
            }
            from += width;
            at /= 2;
        }
        return path;
    }
}
