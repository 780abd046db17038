package io.blockdb.segments;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A sparse index of one segment, which maps block heights and sequence numbers to frame offsets. It has about one entry
 * per {@value #INTERVAL} bytes, and takes about 1/3000 of the segment's size. Entries are added in any order, as blocks
 * are appended or read. {@link FrameIndexFile} persists it.
 *
 * <p>Threading: thread-safe. Readers take no lock.
 */
public final class FrameIndex {
    /** The minimum distance in bytes between two indexed frames. */
    public static final int INTERVAL = 64 << 10;

    /** The approximate heap size in bytes of an index without entries. */
    private static final int OVERHEAD_BYTES = 200;

    /** The index entries. They are copy-on-write, so readers need no lock. */
    private volatile Frames frames;

    /**
     * A frame from which a search can start: the height and first sequence of its block, and its offset in the segment.
     */
    public record Start(long height, long sequence, long offset) {
        /**
         * Returns whether this frame can precede {@code other} in a segment: its height, sequence and offset must all
         * be smaller.
         */
        boolean isBefore(Start other) {
            return height < other.height && sequence < other.sequence && offset < other.offset;
        }
    }

    /** The index entries as parallel arrays in ascending order. The first entry is the segment's first frame. */
    private record Frames(long[] heights, long[] sequences, long[] offsets) {
        Start at(int index) {
            return new Start(heights[index], sequences[index], offsets[index]);
        }

        Start floor(long[] keys, long key) {
            return at(Math.max(0, floorIndex(keys, key)));
        }

        private static int floorIndex(long[] keys, long key) {
            int found = Arrays.binarySearch(keys, key);
            return found >= 0 ? found : -found - 2;
        }

        /** Returns whether a frame at {@code offset} is far enough from the neighbouring entries to be added. */
        boolean isMissing(long offset) {
            long last = offsets[offsets.length - 1];
            if (offset >= last) {
                return offset - last
                        >= INTERVAL; // The common case, because sequential scans call this for every frame.
            }
            int before = floorIndex(offsets, offset);
            return offset - offsets[before] >= INTERVAL && offsets[before + 1] - offset >= INTERVAL;
        }

        /**
         * Returns a copy with {@code frame} inserted. Returns this object instead if a neighbouring entry contradicts
         * the frame, which a wrong index file can cause.
         */
        Frames with(Start frame) {
            int at = floorIndex(offsets, frame.offset) + 1;
            if (!at(at - 1).isBefore(frame) || (at < offsets.length && !frame.isBefore(at(at)))) {
                return this;
            }
            return new Frames(
                    inserted(heights, at, frame.height),
                    inserted(sequences, at, frame.sequence),
                    inserted(offsets, at, frame.offset));
        }

        private static long[] inserted(long[] array, int at, long value) {
            long[] longer = Arrays.copyOf(array, array.length + 1);
            System.arraycopy(array, at, longer, at + 1, array.length - at);
            longer[at] = value;
            return longer;
        }
    }

    /**
     * Creates an index with initial entries.
     *
     * @param known the entries in ascending order, starting with the segment's first frame
     */
    public FrameIndex(List<Start> known) {
        this.frames = new Frames(
                known.stream().mapToLong(Start::height).toArray(),
                known.stream().mapToLong(Start::sequence).toArray(),
                known.stream().mapToLong(Start::offset).toArray());
    }

    /** Adds an entry for a frame, unless an indexed frame is less than {@link #INTERVAL} bytes away. */
    public void note(long height, long firstSequence, long offset) {
        if (frames.isMissing(offset)) {
            synchronized (this) {
                if (frames.isMissing(offset)) {
                    frames = frames.with(new Start(height, firstSequence, offset));
                }
            }
        }
    }

    /** Returns the last indexed frame whose block height is at most {@code height}. */
    public Start atHeight(long height) {
        Frames current = frames;
        return current.floor(current.heights, height);
    }

    /** Returns the last indexed frame whose first sequence number is at most {@code sequence}. */
    public Start atSequence(long sequence) {
        Frames current = frames;
        return current.floor(current.sequences, sequence);
    }

    /** Returns the indexed frames of the blocks below {@code height}, in ascending order. */
    public List<Start> below(long height) {
        Frames current = frames;
        return IntStream.rangeClosed(0, Frames.floorIndex(current.heights, height - 1))
                .mapToObj(current::at)
                .toList();
    }

    /** Returns the index's approximate heap size in bytes. */
    public long memoryBytes() {
        return OVERHEAD_BYTES + 3L * Long.BYTES * frames.offsets.length;
    }
}
