package io.blockdb.segments;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The offsets of some frames of a segment, about one for every {@value #INTERVAL} bytes. The index is filled as blocks
 * are appended or read, in any order. It takes about 1/3000 of the size of the segment. {@link FrameIndexFile} stores
 * it.
 *
 * <p>Threading: any thread; readers take no lock.
 */
public final class FrameIndex {
    /** The least distance of two frames in the index, in bytes. */
    public static final int INTERVAL = 64 << 10;

    /** The heap of an index without frames. */
    private static final int OVERHEAD_BYTES = 200;

    /** Replaced as a whole, never modified. */
    private volatile Frames frames;

    /**
     * A frame from which a search can start: the height and first sequence of its block, and its offset in the segment.
     */
    public record Start(long height, long sequence, long offset) {
        /** Whether a segment can have this frame before another one. */
        boolean isBefore(Start other) {
            return height < other.height && sequence < other.sequence && offset < other.offset;
        }
    }

    /** Frames in order, starting with the first frame of the segment. */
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

        /** Whether the frame is far enough from its neighbours in the index to be added. */
        boolean isMissing(long offset) {
            long last = offsets[offsets.length - 1];
            if (offset >= last) {
                return offset - last >= INTERVAL; // The usual case: walks call this for each frame.
            }
            int before = floorIndex(offsets, offset);
            return offset - offsets[before] >= INTERVAL && offsets[before + 1] - offset >= INTERVAL;
        }

        /** The frames with one more. A neighbour from a wrong file may contradict it; then nothing is added. */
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

    /** @param known frames in order, starting with the first frame of the segment */
    public FrameIndex(List<Start> known) {
        this.frames = new Frames(
                known.stream().mapToLong(Start::height).toArray(),
                known.stream().mapToLong(Start::sequence).toArray(),
                known.stream().mapToLong(Start::offset).toArray());
    }

    /** Adds a frame of the segment, if it is far enough from those in the index. */
    public void note(long height, long firstSequence, long offset) {
        if (frames.isMissing(offset)) {
            synchronized (this) {
                if (frames.isMissing(offset)) {
                    frames = frames.with(new Start(height, firstSequence, offset));
                }
            }
        }
    }

    /** The last indexed frame at or before a height of the segment. */
    public Start atHeight(long height) {
        Frames current = frames;
        return current.floor(current.heights, height);
    }

    /** The last indexed frame whose first sequence is at or before a sequence of the segment. */
    public Start atSequence(long sequence) {
        Frames current = frames;
        return current.floor(current.sequences, sequence);
    }

    /** The indexed frames below a height, in order. */
    public List<Start> below(long height) {
        Frames current = frames;
        return IntStream.rangeClosed(0, Frames.floorIndex(current.heights, height - 1))
                .mapToObj(current::at)
                .toList();
    }

    /** Approximate heap that the index takes, in bytes. */
    public long memoryBytes() {
        return OVERHEAD_BYTES + 3L * Long.BYTES * frames.offsets.length;
    }
}
