package io.blockdb.ledger;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.Hash;
import io.blockdb.base.Position;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FrameHeadSearchTest {
    private static final long NONCE = 0x1234_5678_9abc_def0L;
    private static final int MEBIBYTE = 1 << 20;

    private final byte[] segment = new byte[3 * MEBIBYTE + 8];

    private int read(long offset, byte[] target, int at, int length) {
        int count = (int) Math.max(0, Math.min(length, segment.length - offset));
        System.arraycopy(segment, (int) Math.min(offset, segment.length), target, at, count);
        return count;
    }

    private void putHead(int at, long nonce, long statedOffset) {
        FrameFormat.Head head =
                new FrameFormat.Head(statedOffset, 5, 3, Position.NONE, 0, false, 0, 60, 0, 0, 100, 0, 0);
        FrameFormat.encodeHead(head, nonce, segment, at);
    }

    private static List<Long> all(FrameHeadSearch search) throws IOException {
        List<Long> found = new ArrayList<>();
        for (long at; (at = search.next()) >= 0; ) {
            found.add(at);
        }
        return found;
    }

    /** Heads at the start, at the end, next to each other, and across the limits of the search window. */
    @Test
    void findsEveryHead() throws IOException {
        List<Long> expected = new ArrayList<>();
        int last = segment.length - FrameFormat.HEAD_LENGTH;
        for (int at : new int[] {96, 200, MEBIBYTE - 8, MEBIBYTE + 96, 2 * MEBIBYTE, last}) {
            putHead(at, NONCE, at);
            expected.add((long) at);
        }
        assertEquals(expected, all(FrameHeadSearch.frames(this::read, NONCE, 96)));
        assertEquals(expected.subList(1, expected.size()), all(FrameHeadSearch.frames(this::read, NONCE, 104)));
        assertEquals(expected, all(FrameHeadSearch.framesOfAnySegment(this::read, 96)));
    }

    @Test
    void ignoresBytesThatAreNotAHeadOfTheSegment() throws IOException {
        putHead(800, NONCE, 808);
        putHead(1600, NONCE + 1, 1600);
        putHead(2404, NONCE, 2404);
        putHead(3200, NONCE, 3200);
        segment[3200 + 50] ^= 1;
        assertEquals(List.of(), all(FrameHeadSearch.frames(this::read, NONCE, 96)));
        assertEquals(List.of(1600L), all(FrameHeadSearch.framesOfAnySegment(this::read, 96)));
    }

    /** The seal is shorter than a head, and is the last part of its segment. */
    @Test
    void findsTheSealOnRequest() throws IOException {
        int at = segment.length - SegmentFormat.SEAL_LENGTH;
        byte[] seal = SegmentFormat.encode(new SegmentFormat.Seal(1, 1, 0, 0, Hash.ZERO), NONCE, at);
        System.arraycopy(seal, 0, segment, at, seal.length);
        putHead(800, NONCE, 800);
        assertEquals(List.of(800L, (long) at), all(FrameHeadSearch.framesAndSeal(this::read, NONCE, 96)));
        assertEquals(List.of(800L), all(FrameHeadSearch.frames(this::read, NONCE, 96)));
    }

    @Test
    void endsWithTheSegment() throws IOException {
        assertEquals(
                -1, FrameHeadSearch.frames(this::read, NONCE, segment.length).next());
        assertEquals(
                -1,
                FrameHeadSearch.frames(this::read, NONCE, segment.length + 800).next());
    }
}
