package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.proof.StateSearch.Fork;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateSearch.Top;
import io.blockdb.proof.StateSearch.Tree;
import io.blockdb.proof.StateTree;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a sorted run, either as a Merkle search tree or record by record. {@link RunWriter} describes the format.
 *
 * <p>It validates the checksum and structure of every frame that it reads. The number of records determines the shape
 * of the tree, so a descent can check the kind of each frame, and corrupt offsets cannot make it loop. Hashes and
 * separators are validated only by {@link #check}, or by verifying a proof built from them.
 *
 * <p>Threading: not thread-safe.
 */
final class RunReader {
    /**
     * The read buffer size for searches, in bytes. It holds most record groups, together with the inner nodes that
     * follow them.
     */
    private static final int SMALL_WINDOW = 4 << 10;

    private static final int LARGE_WINDOW = 64 << 10;

    private final SortedRun run;
    private byte[] window;
    private long windowOffset;
    private int windowLength;

    /** The offset of the frame after the one that was read last. */
    private long nextFrameOffset;

    private List<Leaf> group = List.of();
    private int index;

    /**
     * The position of the last record in the current group, for checking the order of the next group; empty before the
     * first.
     */
    private byte[] lastPosition = {};

    private RunReader(SortedRun run, int window) {
        this.run = run;
        this.window = new byte[(int) Math.min(window, run.head().bytes())];
    }

    /** Creates a reader with a small buffer, for searches. */
    static RunReader ofParts(SortedRun run) {
        return new RunReader(run, SMALL_WINDOW);
    }

    /** Creates a reader with a large buffer, for a sequential scan. */
    static RunReader ofAll(SortedRun run) {
        return new RunReader(run, LARGE_WINDOW);
    }

    /**
     * Verifies a run by re-encoding its records, and comparing the result with the stored bytes and head. That covers
     * the hashes, offsets and separators of its inner nodes.
     *
     * @param onProgress periodically receives the number of bytes checked so far
     */
    static void check(SortedRun run, LongConsumer onProgress) throws IOException {
        try {
            compareWithEncoding(run, onProgress, true);
        } catch (CorruptRunException unconfirmed) {
            // A mismatch from vectorised hashing counts only if the JDK's SHA-256 confirms it.
            compareWithEncoding(run, onProgress, false);
        }
    }

    private static void compareWithEncoding(SortedRun run, LongConsumer onProgress, boolean vectorised)
            throws IOException {
        RunReader records = ofAll(run);
        RunReader stored = ofAll(run);
        RunWriter again = new RunWriter(
                (offset, bytes, length) -> {
                    onProgress.accept(offset);
                    stored.requireBytes(offset, bytes, length);
                },
                vectorised);
        if (records.peek() == null) {
            throw records.corrupt(0, "it has no records", null);
        }
        for (Leaf record; (record = records.next()) != null; ) {
            again.add(record);
        }
        SortedRun.Head found = again.finish(run.span().first());
        if (!found.equals(run.head()) || run.hasWrongLength()) {
            throw records.corrupt(0, "expected " + run.head() + ", found " + found, null);
        }
    }

    private void requireBytes(long offset, byte[] expected, int length) throws IOException {
        int at = load(offset, length);
        int mismatch = Arrays.mismatch(expected, 0, length, window, at, at + length);
        if (mismatch >= 0) {
            throw corrupt(offset + mismatch, "the stored bytes do not follow from its records", null);
        }
    }

    /**
     * Ensures that the buffer contains {@code length} bytes of the run from {@code offset}, and returns their index in
     * the buffer.
     */
    private int load(long offset, int length) throws IOException {
        if (offset < windowOffset || offset + length > windowOffset + windowLength) {
            window = window.length < length ? new byte[length] : window;
            windowOffset = offset;
            windowLength = 0;
            windowLength = run.read(offset, window);
            if (windowLength < length) {
                throw corrupt(offset, "it ends within a frame", null);
            }
        }
        return (int) (offset - windowOffset);
    }

    private CorruptRunException corrupt(long offset, String what, @Nullable Throwable cause) {
        String file = run.fileName();
        return new CorruptRunException(
                file, file.isEmpty() ? 0 : offset, run + " is damaged at byte " + offset + ": " + what, cause);
    }

    /** Reads and validates the frame at an offset: a group of records, or an inner node (fork). */
    private Frame frame(long offset) throws IOException {
        int at = load(offset, Short.BYTES);
        int length = (window[at] & 0xff) << 8 | (window[at + 1] & 0xff);
        at = load(offset, length + RunWriter.FRAME);
        int checked = Short.BYTES + length;
        if (ByteBuffer.wrap(window).getInt(at + checked) != RunWriter.checksum(window, at, checked)) {
            throw corrupt(offset, "the checksum of the frame is wrong", null);
        }
        nextFrameOffset = offset + length + RunWriter.FRAME;
        ByteReader in = new ByteReader("run", offset, window, at + Short.BYTES, length);
        try {
            int kind = in.u8();
            return switch (kind) {
                case RunWriter.GROUP -> new Frame(RecordGroup.decode(in), null);
                case RunWriter.FORK -> new Frame(List.of(), in.bytes(in.remaining()));
                default -> throw corrupt(offset, "unknown kind of frame " + kind, null);
            };
        } catch (CorruptionException e) {
            throw corrupt(offset, e.reason(), e);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Frame(List<Leaf> records, byte @Nullable [] fork) {}

    /**
     * Reads a node's frame during a descent from the root, and checks that it is of the expected kind and size. An
     * inner node may come from the cache, in which case {@link #nextFrameOffset} is not updated.
     */
    private Frame descendTo(StoredNode node) throws IOException {
        boolean expectsFork = node.size > RecordGroup.SIZE;
        SubtreeCache.Item cached = expectsFork ? run.cached(node.offset) : null;
        if (cached != null && cached.isFork()) {
            return new Frame(List.of(), cached.bytes());
        }
        Frame frame = frame(node.offset);
        if (expectsFork ? frame.fork == null : frame.records.size() != node.size) {
            String found = frame.fork != null ? "a fork" : "a group of " + frame.records.size();
            throw corrupt(node.offset, "expected the top of " + node.size + " records, found " + found, null);
        }
        if (frame.fork != null) {
            run.cache(node.offset, true, frame.fork);
        }
        return frame;
    }

    /** Parses an inner node. Both of its children are {@link StoredNode}s. */
    private Fork fork(StoredNode node, byte[] content) throws CorruptRunException {
        long offset = node.offset;
        ByteReader in = new ByteReader("run", offset, content, 0, content.length);
        try {
            long leftSize = Long.highestOneBit(node.size - 1);
            StoredNode left = new StoredNode(in.bytes(Hash.LENGTH), in.varint(), leftSize);
            StoredNode right = new StoredNode(in.bytes(Hash.LENGTH), in.varint(), node.size - leftSize);
            if (left.offset >= right.offset || right.offset >= offset || in.remaining() > StateTree.POSITION_MAX) {
                throw corrupt(
                        offset,
                        "a fork has its sides at " + left.offset + " and " + right.offset + ", and a separator of "
                                + in.remaining() + " bytes",
                        null);
            }
            return new Fork(left, right, in.bytes(in.remaining()));
        } catch (CorruptionException e) {
            throw corrupt(offset, e.reason(), e);
        }
    }

    /** A subtree whose root is a frame of the run: an inner node, or a group of records. */
    private final class StoredNode implements Tree {
        private final byte[] hash;
        private final long offset;

        /** The number of records that the subtree must contain, according to the shape of the tree. */
        private final long size;

        StoredNode(byte[] hash, long offset, long size) {
            this.hash = hash;
            this.offset = offset;
            this.size = size;
        }

        @Override
        public byte[] hash() {
            return hash;
        }

        @Override
        public Top open() throws IOException {
            Frame frame = descendTo(this);
            if (frame.fork != null) {
                return fork(this, frame.fork);
            }
            RecordGroup records = new RecordGroup(frame.records);
            return records.tree(() -> upperHashes(records)).open();
        }

        private byte[] upperHashes(RecordGroup records) {
            SubtreeCache.Item cached = run.cached(offset);
            if (cached != null && !cached.isFork()) {
                return cached.bytes();
            }
            byte[] hashes = records.upperHashes();
            run.cache(offset, false, hashes);
            return hashes;
        }
    }

    /**
     * Returns the whole run as a Merkle search tree. Do not combine this with {@link #next} or {@link #ceiling} on the
     * same reader.
     */
    Tree tree() {
        return top();
    }

    private StoredNode top() {
        return new StoredNode(
                run.head().hash().toBytes(), run.head().top(), run.span().size());
    }

    /** Returns the next record in order of position, or null after the last. */
    @Nullable
    Leaf next() throws IOException {
        Leaf record = peek();
        index += record == null ? 0 : 1;
        return record;
    }

    private @Nullable Leaf peek() throws IOException {
        while (index == group.size() && nextFrameOffset < run.head().bytes()) {
            long offset = nextFrameOffset;
            group = frame(offset).records;
            index = 0;
            if (!group.isEmpty()) {
                if (Arrays.compareUnsigned(lastPosition, group.get(0).position()) >= 0) {
                    throw corrupt(offset, "the group is out of order", null);
                }
                lastPosition = group.get(group.size() - 1).position();
            }
        }
        return index < group.size() ? group.get(index) : null;
    }

    /**
     * Returns the smallest position that is greater than or equal to the target, or null. Successive targets on one
     * reader must not decrease.
     */
    byte @Nullable [] ceiling(byte[] target) throws IOException {
        boolean ended = index == group.size() && nextFrameOffset == run.head().bytes();
        if (!ended && (group.isEmpty() || isBefore(group.get(group.size() - 1), target))) {
            StoredNode node = top();
            Frame frame = descendTo(node);
            while (frame.fork != null) {
                Fork fork = fork(node, frame.fork);
                boolean left = Arrays.compareUnsigned(target, fork.separator()) < 0;
                node = (StoredNode) (left ? fork.left() : fork.right());
                frame = descendTo(node);
            }
            group = frame.records;
            lastPosition = group.get(group.size() - 1).position();
            index = 0;
        }
        Leaf record;
        while ((record = peek()) != null && isBefore(record, target)) {
            index++;
        }
        return record == null ? null : record.position();
    }

    private static boolean isBefore(Leaf record, byte[] target) {
        return Arrays.compareUnsigned(record.position(), target) < 0;
    }
}
