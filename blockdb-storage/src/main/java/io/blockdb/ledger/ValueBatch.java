package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.MappedFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Copies the frames of several values from the maps of their segments together. Values of neighbouring keys lie far
 * apart, and most of the time of reading one is spent waiting for memory. A frame is checked when its value is taken.
 *
 * <p>Threading: one thread at a time.
 */
public final class ValueBatch {
    /** The most values of a batch. */
    public static final int VALUES_MAX = 16;

    /** For longer values the wait hardly counts. */
    private static final int LENGTH_MAX = 4 << 10;

    private final SegmentPool pool;
    private final ValueLocation[] places = new ValueLocation[VALUES_MAX];
    private final @Nullable MappedFile[] maps = new MappedFile[VALUES_MAX];
    private final String[] files = new String[VALUES_MAX];
    private final long[] offsets = new long[VALUES_MAX];
    private final int[] lengths = new int[VALUES_MAX];
    private final byte[][] frames = new byte[VALUES_MAX][];
    private final Segment[] segments = new Segment[VALUES_MAX];

    /** Number of {@link #segments} that are acquired; 0 outside {@link #read}. */
    private int acquired;

    private int count;

    /** The first value that was not taken or passed. */
    private int next;

    ValueBatch(SegmentPool pool) {
        this.pool = pool;
    }

    /** Whether a batch can read a value. A value with a salt is left out, so that no copy outlasts its erasure. */
    public static boolean accepts(ValueLocation place) {
        return place.saltLength() == 0 && place.valueLength() <= LENGTH_MAX;
    }

    /**
     * Replaces the content of the batch. Leaves out the values that no map can deliver.
     *
     * @param wanted places that the batch {@link #accepts}, in the order in which they will be taken
     */
    public void read(ValueLocation[] wanted, int number) throws IOException {
        next = 0;
        count = 0;
        try {
            for (int i = 0; i < number; i++) {
                ValueLocation place = wanted[i];
                int length = ValueFrameFormat.lengthMax(place.valueLength(), 0);
                if (frames[i] == null || frames[i].length < length) {
                    frames[i] = new byte[length];
                }
                places[i] = place;
                offsets[i] = place.offset();
                lengths[i] = ValueFrameFormat.HEAD_LENGTH;
                Segment segment = segment(place.segment());
                files[i] = segment.name();
                maps[i] = segment.mapWith(place.offset(), length);
            }
            // The heads come first, because a compressed value is shorter than its place says.
            if (MappedFile.getAll(maps, offsets, frames, lengths, number)) {
                for (int i = 0; i < number; i++) {
                    int lengthMax = ValueFrameFormat.lengthMax(places[i].valueLength(), 0);
                    int length = ValueFrameFormat.lengthAt(frames[i], 0, lengthMax);
                    lengths[i] = length < 0 ? lengthMax : length;
                }
                count = MappedFile.getAll(maps, offsets, frames, lengths, number) ? number : 0;
            }
            for (int i = 0; i < count; i++) {
                MappedFile map = maps[i];
                if (map != null
                        && (i == 0 || map != maps[i - 1])
                        && !segment(places[i].segment()).confirms(map)) {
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

    /** Whether a value was wanted at the last {@link #read}, after those that were taken since. */
    public boolean reaches(ValueLocation place) {
        while (next < count && (offsets[next] != place.offset() || places[next].segment() != place.segment())) {
            next++;
        }
        return next < count;
    }

    /** Checks and returns the value that the batch {@link #reaches}; null if it was left out. */
    public byte @Nullable [] take() throws CorruptionException {
        int i = next++;
        ValueLocation place = places[i];
        return maps[i] == null
                ? null
                : ValueFrameFormat.parse(
                                files[i], place.offset(), frames[i], 0, lengths[i], place.valueLength(), 0, false)
                        .value();
    }
}
