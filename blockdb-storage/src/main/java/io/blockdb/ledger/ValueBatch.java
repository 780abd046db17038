package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.MappedFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Copies several value frames from memory-mapped segments back to back, so that their CPU cache misses overlap. The
 * values of adjacent keys are far apart in the ledger, so reading one is dominated by memory latency. Each frame is
 * checked only when {@link #take} returns its value.
 *
 * <p>Threading: not thread-safe.
 */
public final class ValueBatch {
    /** The maximum number of values in one batch. */
    public static final int VALUES_MAX = 16;

    /** The maximum length in bytes of a batched value. For longer values, memory latency is insignificant. */
    private static final int LENGTH_MAX = 4 << 10;

    private final SegmentPool pool;
    private final ValueLocation[] locations = new ValueLocation[VALUES_MAX];
    private final @Nullable MappedFile[] maps = new MappedFile[VALUES_MAX];
    private final String[] files = new String[VALUES_MAX];
    private final long[] offsets = new long[VALUES_MAX];
    private final int[] lengths = new int[VALUES_MAX];
    private final byte[][] frames = new byte[VALUES_MAX][];
    private final Segment[] segments = new Segment[VALUES_MAX];

    /** The number of acquired segments at the start of {@link #segments}. It is 0 outside {@link #read}. */
    private int acquired;

    private int count;

    /** The index of the first value in the batch that has been neither taken nor skipped. */
    private int next;

    ValueBatch(SegmentPool pool) {
        this.pool = pool;
    }

    /**
     * Returns whether a value may be batched: it must be short and unsalted. Salted values are excluded so that no
     * buffered copy outlives an erasure.
     */
    public static boolean accepts(ValueLocation location) {
        return location.saltLength() == 0 && location.valueLength() <= LENGTH_MAX;
    }

    /**
     * Replaces the batch's content with the first {@code number} values of {@code wanted}. Values that no memory map
     * covers are omitted.
     *
     * @param wanted locations for which {@link #accepts} is true, in the order in which they will be taken
     */
    @SuppressWarnings("ReferenceEquality") // Adjacent values must lie in the same map.
    public void read(ValueLocation[] wanted, int number) throws IOException {
        next = 0;
        count = 0;
        try {
            for (int i = 0; i < number; i++) {
                ValueLocation location = wanted[i];
                int length = ValueFrameFormat.lengthMax(location.valueLength(), 0);
                if (frames[i] == null || frames[i].length < length) {
                    frames[i] = new byte[length];
                }
                locations[i] = location;
                offsets[i] = location.offset();
                lengths[i] = ValueFrameFormat.HEAD_LENGTH;
                Segment segment = segment(location.segment());
                files[i] = segment.name();
                maps[i] = segment.mapWith(location.offset(), length);
            }
            // Copy the frame heads first, to learn each value's stored length. The location has only the uncompressed
            // length, which may be larger.
            if (MappedFile.getAll(maps, offsets, frames, lengths, number)) {
                for (int i = 0; i < number; i++) {
                    int lengthMax = ValueFrameFormat.lengthMax(locations[i].valueLength(), 0);
                    int length = ValueFrameFormat.lengthAt(frames[i], 0, lengthMax);
                    lengths[i] = length < 0 ? lengthMax : length;
                }
                count = MappedFile.getAll(maps, offsets, frames, lengths, number) ? number : 0;
            }
            for (int i = 0; i < count; i++) {
                MappedFile map = maps[i];
                if (map != null
                        && (i == 0 || map != maps[i - 1])
                        && !segment(locations[i].segment()).confirms(map)) {
                    count = 0;
                }
            }
        } finally {
            while (acquired > 0) {
                segments[--acquired].close();
            }
        }
    }

    private Segment segment(long number) throws IOException {
        for (int i = 0; i < acquired; i++) {
            if (segments[i].number() == number) {
                return segments[i];
            }
        }
        segments[acquired] = pool.acquire(number);
        return segments[acquired++];
    }

    /**
     * Skips ahead to the value at {@code location}, and returns whether the rest of the batch includes it. If so,
     * {@link #take} returns that value next.
     */
    public boolean reaches(ValueLocation location) {
        while (next < count
                && (offsets[next] != location.offset() || locations[next].segment() != location.segment())) {
            next++;
        }
        return next < count;
    }

    /**
     * Checks and returns the value that {@link #reaches} has just found. Returns null if no memory map covered it, so
     * the caller must read it separately.
     */
    public byte @Nullable [] take() throws CorruptionException {
        int i = next++;
        ValueLocation location = locations[i];
        return maps[i] == null
                ? null
                : ValueFrameFormat.parse(
                                files[i], location.offset(), frames[i], 0, lengths[i], location.valueLength(), 0, false)
                        .value();
    }
}
