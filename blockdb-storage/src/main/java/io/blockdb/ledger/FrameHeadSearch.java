package io.blockdb.ledger;

import io.blockdb.io.RandomAccessBytes;
import java.io.IOException;

/**
 * Searches a segment for frame heads, for example to continue after damage. Frames begin at multiples of 8 bytes. A
 * head is accepted if it is undamaged and contains the segment's nonce and its own offset, which no stored value can
 * imitate. Its other fields are not checked.
 *
 * <p>Threading: one thread.
 */
final class FrameHeadSearch {
    /** The most bytes that are needed to recognize a head. A short frame has one checksum for all its bytes. */
    static final int PROBE_LENGTH = ShortFrameFormat.LENGTH_MAX;

    private static final int WINDOW = 1 << 20;

    private final RandomAccessBytes segment;
    private final Probe probe;
    private final byte[] window = new byte[WINDOW];
    private long windowStart;
    private int windowLength;
    private boolean atEnd;
    private long next;

    /** Decides whether there is a match at an index of the window. */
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
     * Searches for frame heads.
     *
     * @param from where to start, a multiple of 8
     */
    static FrameHeadSearch frames(RandomAccessBytes segment, long nonce, long from) {
        return new FrameHeadSearch(
                segment, from, (bytes, at, available, offset) -> isHead(bytes, at, available, nonce, offset));
    }

    /** Like {@link #frames}, but also finds the seal of the segment. */
    static FrameHeadSearch framesAndSeal(RandomAccessBytes segment, long nonce, long from) {
        return new FrameHeadSearch(
                segment,
                from,
                (bytes, at, available, offset) -> isHead(bytes, at, available, nonce, offset)
                        || (available >= SegmentFormat.SEAL_LENGTH && SegmentFormat.isSeal(bytes, at, nonce, offset)));
    }

    /** Like {@link #frames}, for a segment whose nonce is unknown because its header is damaged. */
    static FrameHeadSearch framesOfAnySegment(RandomAccessBytes segment, long from) {
        return new FrameHeadSearch(
                segment,
                from,
                (bytes, at, available, offset) ->
                        (available >= FrameFormat.HEAD_LENGTH && FrameFormat.isHeadOfAnySegment(bytes, at, offset))
                                || ShortFrameFormat.isFrameOfAnySegment(bytes, at, available, offset));
    }

    /** Whether the {@code available} bytes at {@code at} begin with an undamaged head of a full or short frame. */
    static boolean isHead(byte[] bytes, int at, int available, long nonce, long offset) {
        return (available >= FrameFormat.HEAD_LENGTH && FrameFormat.isHead(bytes, at, nonce, offset))
                || ShortFrameFormat.isFrame(bytes, at, available, nonce, offset);
    }

    /** Returns the offset of the next match, or -1 if there is none. */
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
