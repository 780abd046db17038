package io.blockdb.db.signing;

import io.blockdb.base.Hash;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.MerkleTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The upper part of the Merkle tree over the entries of a block: all nodes above groups of 16 entries. It takes about 4
 * bytes for each entry. With it, the path of an entry needs the hashes of only 16 entries.
 *
 * <p>Threading: any thread.
 */
final class EntryTree {
    private static final int LENGTH = Hash.LENGTH;
    private static final int GROUP = 16;

    private final int groups;
    /** All levels, starting with the roots of the groups. A node without a sibling is copied to the next level. */
    private final byte[] nodes;

    /** @param leafHashes the concatenated hashes of all entries of a block */
    public EntryTree(byte[] leafHashes) {
        int entries = leafHashes.length / LENGTH;
        this.groups = (entries + GROUP - 1) / GROUP;
        int count = groups;
        for (int width = groups; width > 1; ) {
            width = above(width);
            count += width;
        }
        nodes = new byte[count * LENGTH];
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

    /** The tree of a block. */
    static EntryTree of(LedgerBlock block) {
        return new EntryTree(block.leafHashes(0, block.entryCount()));
    }

    private static int above(int width) {
        return width / 2 + width % 2;
    }

    /** Memory size in bytes. */
    int bytes() {
        return nodes.length;
    }

    /** The path of an entry in its block, from the leaf upwards (RFC 9162, 2.1.3.1). */
    public List<Hash> path(LedgerBlock block, int index) {
        int first = index / GROUP * GROUP;
        int end = Math.min(block.entryCount(), first + GROUP);
        byte[] group = block.leafHashes(first, end);
        return path(
                index, InclusionProof.build(group, index - first, end - first).path());
    }

    /** @param within the path inside the entry's group */
    public List<Hash> path(int index, List<Hash> within) {
        List<Hash> path = new ArrayList<>(within);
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
