package io.blockdb.ledger;

import io.blockdb.io.RandomAccessBytes;
import java.io.IOException;

/**
 * Scans a segment for frame heads, for example to resynchronise after corruption. Frames begin at multiples of 8 bytes.
 * A head matches if it has a valid checksum, its own offset and the segment's secret nonce. No stored value can imitate
 * that. The head's other fields are not checked.
 *
 * <p>Threading: not thread-safe.
 */
final class FrameHeadSearch {
    /**
     * The maximum number of bytes needed to recognise a frame head. This is the length of the longest short frame,
     * whose only checksum covers the whole frame.
     */
    static final int PROBE_LENGTH = ShortFrameFormat.LENGTH_MAX;

    private static final int WINDOW = 1 << 20;

    private final RandomAccessBytes segment;
    private final Probe probe;
    private final byte[] window = new byte[WINDOW];
    private long windowStart;
    private int windowLength;
    private boolean atEnd;
    private long next;

    /** Tests whether the bytes at one index of the read buffer are a head or seal that the search is looking for. */
    private interface Probe {
        boolean matches(byte[] bytes, int at, int available, long offset);
    }

    private FrameHeadSearch(RandomAccessBytes segment, long from, Probe probe) {
        this.segment = segment;
        this.next = from;
        this.windowStart = from;
        this.probe = probe;
    }

    /**
     * Starts a search for the frame heads of the segment with this nonce.
     *
     * @param from the offset at which to start, a multiple of 8
     */
    static FrameHeadSearch frames(RandomAccessBytes segment, long nonce, long from) {
        return new FrameHeadSearch(
                segment, from, (bytes, at, available, offset) -> isHead(bytes, at, available, nonce, offset));
    }

    /** Starts a search for the frame heads and the seal of the segment with this nonce, at offset {@code from}. */
    static FrameHeadSearch framesAndSeal(RandomAccessBytes segment, long nonce, long from) {
        return new FrameHeadSearch(
                segment,
                from,
                (bytes, at, available, offset) -> isHead(bytes, at, available, nonce, offset)
                        || (available >= SegmentFormat.SEAL_LENGTH && SegmentFormat.isSeal(bytes, at, nonce, offset)));
    }

    /**
     * Starts a search for frame heads with any nonce, for a segment whose nonce is unknown because its header is
     * corrupt.
     */
    static FrameHeadSearch framesOfAnySegment(RandomAccessBytes segment, long from) {
        return new FrameHeadSearch(
                segment,
                from,
                (bytes, at, available, offset) ->
                        (available >= FrameFormat.HEAD_LENGTH && FrameFormat.isHeadOfAnySegment(bytes, at, offset))
                                || ShortFrameFormat.isFrameOfAnySegment(bytes, at, available, offset));
    }

    /**
     * Returns whether the {@code available} bytes at {@code at} begin with an intact head of a full or short frame that
     * has this nonce and offset.
     */
    static boolean isHead(byte[] bytes, int at, int available, long nonce, long offset) {
        return (available >= FrameFormat.HEAD_LENGTH && FrameFormat.isHead(bytes, at, nonce, offset))
                || ShortFrameFormat.isFrame(bytes, at, available, nonce, offset);
    }

    /**
     * Returns the segment offset of the next frame head (or seal, if the search includes it), or -1 if there is none.
     */
    long next() throws IOException {
        for (; ; next += 8) {
            if (next + PROBE_LENGTH > windowStart + windowLength && !atEnd) {
                windowStart = next;
                windowLength = segment.read(next, window, 0, WINDOW);
                atEnd = windowLength < WINDOW;
            }
            int at = (int) (next - windowStart);
            int available = windowLength - at;
            if (available <= 0) {
                return -1;
            }
            if (probe.matches(window, at, available, next)) {
                long found = next;
                next += 8;
                return found;
            }
        }
    }
}
