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
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Up to {@link #SIZE} neighbouring records of a run. They form a subtree whose forks are computed and not stored.
 *
 * <p>Threading: one thread.
 */
final class RecordGroup {
    /** A power of two, so that every group is a subtree of its run. */
    static final int SIZE = 32;

    private final List<Leaf> records;
    private final byte[][] hashes;

    RecordGroup(List<Leaf> records) {
        this.records = records;
        this.hashes = new byte[records.size()][];
        Arrays.setAll(hashes, i -> hash(records.get(i)));
    }

    private static byte[] hash(Leaf record) {
        return StateTree.recordHash(record.position(), record.entryHash());
    }

    /** What a record adds to the sum of its run. The sum does not depend on the order, so a merge keeps it. */
    static long summand(Leaf record) {
        return ByteBuffer.wrap(hash(record)).getLong();
    }

    long sum() {
        long sum = 0;
        for (byte[] hash : hashes) {
            sum += ByteBuffer.wrap(hash).getLong();
        }
        return sum;
    }

    /** Each record: u8 bytes shared with the previous position, u8 length of the rest, the rest, entry hash. */
    void encode(ByteWriter out) {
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
            records.add(new Leaf(position, in.bytes(Hash.LENGTH)));
            previous = position;
        }
        return records;
    }

    Tree tree() {
        return new Part(0, records.size());
    }

    private final class Part implements Tree {
        private final int from;
        private final int to;

        Part(int from, int to) {
            this.from = from;
            this.to = to;
        }

        @Override
        public byte[] hash() {
            return open() instanceof Fork fork
                    ? StateTree.nodeHash(fork.left().hash(), fork.right().hash(), fork.separator())
                    : hashes[from];
        }

        @Override
        public Top open() {
            if (to - from == 1) {
                return records.get(from);
            }
            int middle = from + Integer.highestOneBit(to - from - 1);
            return new Fork(
                    new Part(from, middle),
                    new Part(middle, to),
                    StateTree.separator(
                            records.get(middle - 1).position(),
                            records.get(middle).position()));
        }
    }
}
