package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.proof.StateSearch.Fork;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateSearch.Top;
import io.blockdb.proof.StateSearch.Tree;
import io.blockdb.proof.StateTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Up to {@link #SIZE} adjacent records of a sorted run. They form a Merkle subtree whose inner nodes are not stored,
 * but computed on demand.
 *
 * <p>Threading: not thread-safe.
 */
final class RecordGroup {
    /** The number of records in a full group. It is a power of two, so that every group is a subtree of its run. */
    static final int SIZE = 32;

    /** Nodes are numbered as in a binary heap: the root is 1, and the children of node n are 2n and 2n + 1. */
    private static final int ROOT = 1;

    /**
     * The number of the first tree node whose hash {@link #upperHashes} returns. That method covers the three tree
     * levels below the root, whose nodes have 16, 8 and 4 records in a full group.
     */
    private static final int UPPER_FIRST = 2;

    private static final int UPPER_END = 16;

    private final List<Leaf> records;

    /** The hash of each record, computed at its first use. */
    private final byte[][] hashes;

    RecordGroup(List<Leaf> records) {
        this.records = records;
        this.hashes = new byte[records.size()][];
    }

    private byte[] recordHash(int index) {
        if (hashes[index] == null) {
            Leaf record = records.get(index);
            hashes[index] = StateTree.recordHash(record.position(), record.entryHash());
        }
        return hashes[index];
    }

    /**
     * Serialises records with prefix compression. Each consists of the length of the prefix shared with the previous
     * position (u8), the length of the remainder (u8), the remainder, and the entry hash.
     */
    static void encode(List<Leaf> records, ByteWriter out) {
        byte[] previous = {};
        for (Leaf record : records) {
            byte[] position = record.position();
            int shared = Arrays.mismatch(previous, position);
            out.u8(shared).u8(position.length - shared).bytes(position, shared, position.length - shared);
            out.bytes(record.entryHash());
            previous = position;
        }
    }

    static List<Leaf> decode(ByteReader in) throws CorruptionException {
        List<Leaf> records = new ArrayList<>(SIZE);
        byte[] previous = {};
        while (in.remaining() > 0) {
            int shared = in.u8();
            byte[] rest = in.bytes(in.u8());
            byte[] position = Arrays.copyOf(previous, shared + rest.length);
            System.arraycopy(rest, 0, position, shared, rest.length);
            if (position.length <= StateTree.PLACE_LENGTH || position.length > StateTree.POSITION_MAX) {
                throw in.corrupt(0, "record " + records.size() + " has a position of " + position.length + " bytes");
            }
            if (shared > previous.length || Arrays.compareUnsigned(previous, position) >= 0) {
                throw in.corrupt(0, "record " + records.size() + " is out of order");
            }
            records.add(new Leaf(position, in.bytes(Hash.LENGTH)));
            previous = position;
        }
        return records;
    }

    /**
     * Computes the hashes of the three tree levels below the group's root. Once they are cached, a search for one key
     * computes 4 hashes in this group instead of 57.
     */
    byte[] upperHashes() {
        byte[] upper = new byte[(UPPER_END - UPPER_FIRST) * Hash.LENGTH];
        byte[] unused = subtreeHash(ROOT, 0, records.size(), upper);
        return upper;
    }

    /**
     * Computes the hash of the subtree over the records {@code from} (inclusive) to {@code to} (exclusive).
     *
     * @param upper if not null, receives the {@link #upperHashes} that are computed along the way
     */
    private byte[] subtreeHash(int node, int from, int to, byte @Nullable [] upper) {
        int middle = middle(from, to);
        byte[] hash = to - from == 1
                ? recordHash(from)
                : StateTree.nodeHash(
                        subtreeHash(2 * node, from, middle, upper),
                        subtreeHash(2 * node + 1, middle, to, upper),
                        separator(middle));
        if (upper != null && isUpper(node)) {
            System.arraycopy(hash, 0, upper, (node - UPPER_FIRST) * Hash.LENGTH, Hash.LENGTH);
        }
        return hash;
    }

    private static boolean isUpper(int node) {
        return node >= UPPER_FIRST && node < UPPER_END;
    }

    private static int middle(int from, int to) {
        return from + Integer.highestOneBit(to - from - 1);
    }

    private byte[] separator(int middle) {
        return StateTree.separator(
                records.get(middle - 1).position(), records.get(middle).position());
    }

    /**
     * Returns this group as a searchable Merkle tree.
     *
     * @param upper supplies {@link #upperHashes}. It is not called by a range query that includes every record of the
     *     group
     */
    Tree tree(Supplier<byte[]> upper) {
        return new Part(this, upper, ROOT, 0, records.size());
    }

    private record Part(RecordGroup group, Supplier<byte[]> upper, int node, int from, int to) implements Tree {
        @Override
        public byte[] hash() {
            int at = (node - UPPER_FIRST) * Hash.LENGTH;
            return isUpper(node)
                    ? Arrays.copyOfRange(upper.get(), at, at + Hash.LENGTH)
                    : group.subtreeHash(node, from, to, null);
        }

        @Override
        public Top open() {
            if (to - from == 1) {
                return group.records.get(from);
            }
            int middle = middle(from, to);
            return new Fork(
                    new Part(group, upper, 2 * node, from, middle),
                    new Part(group, upper, 2 * node + 1, middle, to),
                    group.separator(middle));
        }
    }
}
