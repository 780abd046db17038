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
 * Reads a run as a tree, or record by record. {@link RunWriter} describes the bytes.
 *
 * <p>It checks the checksum and the structure of every frame that it reads. The number of records determines the shape
 * of the tree, so a descent also knows which kind of frame to expect, and wrong offsets cannot lead it in a circle.
 * Hashes and separators are only checked by {@link #check}, and by verifying the proof that was made from them.
 *
 * <p>Threading: one thread.
 */
final class RunReader {
    /** Most groups fit, with the forks that follow them. */
    private static final int SMALL_WINDOW = 4 << 10;

    private static final int LARGE_WINDOW = 64 << 10;

    private final SortedRun run;
    private byte[] window;
    private long windowOffset;
    private int windowLength;

    /** Where the frame after the last one read begins. */
    private long following;

    private List<Leaf> group = List.of();
    private int index;

    /** The last position of the groups that were read in a row; empty before the first. */
    private byte[] lastPosition = {};

    private RunReader(SortedRun run, int window) {
        this.run = run;
        this.window = new byte[(int) Math.min(window, run.head().bytes())];
    }

    /** For a search. */
    static RunReader ofParts(SortedRun run) {
        return new RunReader(run, SMALL_WINDOW);
    }

    /** For reading all records. */
    static RunReader ofAll(SortedRun run) {
        return new RunReader(run, LARGE_WINDOW);
    }

    /**
     * Encodes the run's records again, and requires the same bytes and the same head. That covers the hashes, offsets
     * and separators in its forks.
     *
     * @param pulse now and then receives the number of bytes checked so far
     */
    static void check(SortedRun run, LongConsumer pulse) throws IOException {
        try {
            compareWithEncoding(run, pulse, true);
        } catch (CorruptRunException unconfirmed) {
            // Only the JDK's hashing may declare a run corrupt.
            compareWithEncoding(run, pulse, false);
        }
    }

    private static void compareWithEncoding(SortedRun run, LongConsumer pulse, boolean vectorised) throws IOException {
        RunReader records = ofAll(run);
        RunReader stored = ofAll(run);
        RunWriter again = new RunWriter(
                (offset, bytes, length) -> {
                    pulse.accept(offset);
                    stored.requireBytes(offset, bytes, length);
                },
                vectorised);
        if (records.peek() == null) {
            throw records.damaged(0, "it has no records", null);
        }
        for (Leaf record; (record = records.next()) != null; ) {
            again.add(record);
        }
        SortedRun.Head found = again.finish(run.span().first());
        if (!found.equals(run.head()) || run.hasWrongLength()) {
            throw records.damaged(0, "expected " + run.head() + ", found " + found, null);
        }
    }

    private void requireBytes(long offset, byte[] expected, int length) throws IOException {
        int at = load(offset, length);
        int mismatch = Arrays.mismatch(expected, 0, length, window, at, at + length);
        if (mismatch >= 0) {
            throw damaged(offset + mismatch, "the stored bytes do not follow from its records", null);
        }
    }

    /** The start of some bytes in the window. */
    private int load(long offset, int length) throws IOException {
        if (offset < windowOffset || offset + length > windowOffset + windowLength) {
            window = window.length < length ? new byte[length] : window;
            windowOffset = offset;
            windowLength = 0;
            windowLength = run.read(offset, window);
            if (windowLength < length) {
                throw damaged(offset, "it ends within a frame", null);
            }
        }
        return (int) (offset - windowOffset);
    }

    private CorruptRunException damaged(long offset, String what, @Nullable Throwable cause) {
        String file = run.fileName();
        return new CorruptRunException(
                file, file.isEmpty() ? 0 : offset, run + " is damaged at byte " + offset + ": " + what, cause);
    }

    /** Reads a frame: its records, or the content of a fork. */
    private Frame frame(long offset) throws IOException {
        int at = load(offset, Short.BYTES);
        int length = (window[at] & 0xff) << 8 | (window[at + 1] & 0xff);
        at = load(offset, length + RunWriter.FRAME);
        int checked = Short.BYTES + length;
        if (ByteBuffer.wrap(window).getInt(at + checked) != RunWriter.checksum(window, at, checked)) {
            throw damaged(offset, "the checksum of the frame is wrong", null);
        }
        following = offset + length + RunWriter.FRAME;
        ByteReader in = new ByteReader("run", offset, window, at + Short.BYTES, length);
        try {
            int kind = in.u8();
            return switch (kind) {
                case RunWriter.GROUP -> new Frame(RecordGroup.decode(in), null);
                case RunWriter.FORK -> new Frame(List.of(), in.bytes(in.remaining()));
                default -> throw damaged(offset, "unknown kind of frame " + kind, null);
            };
        } catch (CorruptionException e) {
            throw damaged(offset, e.reason(), e);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Frame(List<Leaf> records, byte @Nullable [] fork) {}

    /**
     * As {@link #frame}, on the way down from the top. A fork may come from the cache, and then {@link #following} does
     * not move.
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
            throw damaged(node.offset, "expected the top of " + node.size + " records, found " + found, null);
        }
        if (frame.fork != null) {
            run.cache(node.offset, true, frame.fork);
        }
        return frame;
    }

    /** Parses a fork. Both sides are {@link StoredNode}s. */
    private Fork fork(StoredNode node, byte[] content) throws CorruptRunException {
        long offset = node.offset;
        ByteReader in = new ByteReader("run", offset, content, 0, content.length);
        try {
            long leftSize = Long.highestOneBit(node.size - 1);
            StoredNode left = new StoredNode(in.bytes(Hash.LENGTH), in.varint(), leftSize);
            StoredNode right = new StoredNode(in.bytes(Hash.LENGTH), in.varint(), node.size - leftSize);
            if (left.offset >= right.offset || right.offset >= offset || in.remaining() > StateTree.POSITION_MAX) {
                throw damaged(
                        offset,
                        "a fork has its sides at " + left.offset + " and " + right.offset + ", and a separator of "
                                + in.remaining() + " bytes",
                        null);
            }
            return new Fork(left, right, in.bytes(in.remaining()));
        } catch (CorruptionException e) {
            throw damaged(offset, e.reason(), e);
        }
    }

    /** A subtree whose top is a frame. */
    private final class StoredNode implements Tree {
        private final byte[] hash;
        private final long offset;

        /** The number of records that it must have. */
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

    /** The whole run. Do not use it together with {@link #next} and {@link #ceiling}. */
    Tree tree() {
        return top();
    }

    private StoredNode top() {
        return new StoredNode(
                run.head().hash().toBytes(), run.head().top(), run.span().size());
    }

    /** The next record, or null after the last. */
    @Nullable
    Leaf next() throws IOException {
        Leaf record = peek();
        index += record == null ? 0 : 1;
        return record;
    }

    private @Nullable Leaf peek() throws IOException {
        while (index == group.size() && following < run.head().bytes()) {
            long offset = following;
            group = frame(offset).records;
            index = 0;
            if (!group.isEmpty()) {
                if (Arrays.compareUnsigned(lastPosition, group.get(0).position()) >= 0) {
                    throw damaged(offset, "the group is out of order", null);
                }
                lastPosition = group.get(group.size() - 1).position();
            }
        }
        return index < group.size() ? group.get(index) : null;
    }

    /** The first position that is not less than the target, or null. The targets of one reader must not decrease. */
    byte @Nullable [] ceiling(byte[] target) throws IOException {
        boolean ended = index == group.size() && following == run.head().bytes();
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
