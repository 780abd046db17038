package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateTree;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Serialises sorted records as a run, which is a Merkle search tree, in one pass and with little memory. A run is a
 * sequence of frames:
 * <pre>
 *   frame   u16 length of kind and content | u8 kind | content | CRC32C of all these
 *   kind 0  a {@link RecordGroup}
 *   kind 1  a fork (inner node): the hash and frame offset (varint) of each child, then the separator
 * </pre>
 *
 * <p>Frames are written in post-order, so the last frame is the root.
 *
 * <p>Threading: not thread-safe.
 */
final class RunWriter {
    static final int GROUP = 0;
    static final int FORK = 1;

    /** The overhead of a frame, in bytes: its length field and checksum. */
    static final int FRAME = 6;

    /** The number of records that are hashed in one batch. It must be a multiple of the group size. */
    static final int PENDING_MAX = 64 * RecordGroup.SIZE;

    private static final int BUFFER = 128 << 10;

    private final Sink sink;
    private final boolean vectorised;
    private final ByteWriter buffer = new ByteWriter(1024);
    private final List<Leaf> pending = new ArrayList<>();

    /**
     * The Merkle frontier: a stack with one perfect subtree for each set bit in the number of groups, the smallest on
     * top.
     */
    private final Deque<Subtree> subtrees = new ArrayDeque<>();

    private byte[] last = {};
    private byte[] beforeGroup = {};
    private long flushed;
    private long records;
    private long groups;
    private long sum;

    /** Receives the bytes of the run, sequentially. */
    @FunctionalInterface
    interface Sink {
        void write(long offset, byte[] bytes, int length) throws IOException;
    }

    /**
     * A completed subtree that has no parent yet.
     *
     * @param offset the offset of its root's frame
     * @param separator the separator between the preceding records and the subtree's first record
     */
    private record Subtree(byte[] hash, long offset, byte[] separator) {}

    /**
     * Creates a writer for one run.
     *
     * @param vectorised whether vectorised hashing may be used. If so, the run may only be compared, and never kept or
     *     used for proofs
     */
    RunWriter(Sink sink, boolean vectorised) {
        this.sink = sink;
        this.vectorised = vectorised;
    }

    void add(Leaf record) throws IOException {
        if (Arrays.compareUnsigned(last, record.position()) >= 0) {
            throw new CorruptRunException("the records of a run are out of order", null);
        }
        last = record.position();
        records++;
        pending.add(record);
        if (pending.size() == PENDING_MAX) {
            writePending();
        }
    }

    private void writePending() throws IOException {
        GroupHashes hashes = new GroupHashes(pending, vectorised);
        sum += hashes.sum();
        for (int from = 0; from < pending.size(); from += RecordGroup.SIZE) {
            writeGroup(pending.subList(from, Math.min(pending.size(), from + RecordGroup.SIZE)), hashes.root(from));
        }
        pending.clear();
    }

    private void writeGroup(List<Leaf> group, byte[] hash) throws IOException {
        int start = begin(GROUP);
        RecordGroup.encode(group, buffer);
        byte[] separator = StateTree.separator(beforeGroup, group.get(0).position());
        subtrees.push(new Subtree(hash, end(start), separator));
        beforeGroup = group.get(group.size() - 1).position();
        for (long count = ++groups; count % 2 == 0; count /= 2) {
            join();
        }
        if (buffer.size() >= BUFFER) {
            flush();
        }
    }

    private void join() {
        Subtree right = subtrees.pop();
        Subtree left = subtrees.pop();
        int start = begin(FORK);
        buffer.bytes(left.hash)
                .varint(left.offset)
                .bytes(right.hash)
                .varint(right.offset)
                .bytes(right.separator);
        subtrees.push(
                new Subtree(StateTree.nodeHash(left.hash, right.hash, right.separator), end(start), left.separator));
    }

    private int begin(int kind) {
        int start = buffer.size();
        buffer.u16(0).u8(kind);
        return start;
    }

    /**
     * Completes the frame that begins at {@code start} in the buffer with its length and checksum, and returns its
     * offset in the run.
     */
    private long end(int start) {
        int length = buffer.size() - start - Short.BYTES;
        buffer.array()[start] = (byte) (length >> 8);
        buffer.array()[start + 1] = (byte) length;
        buffer.i32(checksum(buffer.array(), start, buffer.size() - start));
        return flushed + start;
    }

    static int checksum(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }

    private void flush() throws IOException {
        sink.write(flushed, buffer.array(), buffer.size());
        flushed += buffer.size();
        buffer.clear();
    }

    /**
     * Writes the remaining records and inner nodes, and returns the run's metadata. At least one record must have been
     * added.
     *
     * @param first the index of the run's first entry among the entries of its table
     */
    SortedRun.Head finish(long first) throws IOException {
        writePending();
        while (subtrees.size() > 1) {
            join();
        }
        flush();
        Subtree top = subtrees.pop();
        return new SortedRun.Head(
                new StateTree.Span(first, first + records), Hash.of(top.hash), sum, top.offset, flushed);
    }
}
