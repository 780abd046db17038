package io.blockdb.server.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ChunkedBytesTest {
    @Test
    @Tag("gate")
    void writtenBytesAreRead() throws IOException {
        Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            ChunkedBytes pieces = new ChunkedBytes();
            ByteArrayOutputStream expected = new ByteArrayOutputStream();
            for (int i = random.nextInt(12); i > 0; i--) {
                byte[] bytes = new byte
                        [random.nextInt(3) == 0 ? random.nextInt(3 * ChunkedBytes.PIECE) : random.nextInt(9000)];
                random.nextBytes(bytes);
                int offset = random.nextInt(bytes.length + 1);
                pieces.write(bytes, offset, bytes.length - offset);
                expected.write(bytes, offset, bytes.length - offset);
                pieces.write(i);
                expected.write(i);
            }
            byte[] all = expected.toByteArray();
            assertEquals(all.length, pieces.stream().available());
            assertArrayEquals(all, pieces.toByteArray());
            assertArrayEquals(all, inParts(pieces.stream(), 1 + random.nextInt(2 * ChunkedBytes.PIECE)));
            assertArrayEquals(all, mixed(pieces.stream(), random));
        }
    }

    /** Reads in parts, and checks that none is longer than requested. */
    private static byte[] inParts(ChunkedBytes.Stream stream, int most) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        while (stream.available() > 0) {
            ByteBuffer part = stream.next(most);
            assertTrue(part.remaining() > 0 && part.remaining() <= Math.min(most, ChunkedBytes.PIECE));
            all.write(part.array(), part.arrayOffset() + part.position(), part.remaining());
        }
        assertFalse(stream.next(most).hasRemaining());
        return all.toByteArray();
    }

    private static byte[] mixed(ChunkedBytes.Stream stream, Random random) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        int begin = random.nextInt(20);
        for (int i = 0; i < begin && stream.available() > 0; i++) {
            all.write(stream.read());
        }
        all.write(stream.readNBytes(random.nextInt(9000)));
        all.write(stream.readAllBytes());
        assertEquals(-1, stream.read());
        return all.toByteArray();
    }

    @Test
    void everyPartHasALimitedLength() {
        ChunkedBytes pieces = new ChunkedBytes();
        pieces.write(new byte[5 << 20], 0, 5 << 20);
        ChunkedBytes.Stream stream = pieces.stream();
        for (int left = 5 << 20; left > 0; ) {
            ByteBuffer part = stream.next(Integer.MAX_VALUE);
            assertTrue(part.hasRemaining(), left + " bytes are missing");
            assertTrue(part.capacity() <= ChunkedBytes.PIECE);
            left -= part.remaining();
        }
        assertEquals(0, stream.available());
    }

    @Test
    void shortAnswerUsesOnlyItsLength() {
        ChunkedBytes pieces = new ChunkedBytes();
        pieces.write(new byte[300], 100, 200);
        assertEquals(200, pieces.stream().next(Integer.MAX_VALUE).array().length);
    }

    @Test
    void bytesCanBePutInFront() {
        for (int length : new int[] {1, 9_000, 3 * ChunkedBytes.PIECE + 1}) {
            byte[] all = new byte[10 + length];
            new Random(length).nextBytes(all);
            ChunkedBytes pieces = new ChunkedBytes();
            pieces.write(all, 10, length);
            pieces.prepend(Arrays.copyOf(all, 10));
            pieces.trim();
            assertArrayEquals(all, pieces.toByteArray());
        }
    }

    @Test
    void trimmedBytesTakeOnlyTheirLength() {
        ChunkedBytes pieces = new ChunkedBytes();
        pieces.write(new byte[ChunkedBytes.PIECE + 5], 0, ChunkedBytes.PIECE + 5);
        pieces.trim();
        ChunkedBytes.Stream stream = pieces.stream();
        assertEquals(ChunkedBytes.PIECE, stream.next(Integer.MAX_VALUE).capacity());
        assertEquals(5, stream.next(Integer.MAX_VALUE).capacity());
    }

    @Test
    void bufferedBytesAreNotCopied() {
        byte[] there = new byte[1 << 20];
        Arrays.fill(there, (byte) 7);
        assertSame(there, ChunkedBytes.of(there).stream().next(100).array());
        assertEquals(0, ChunkedBytes.of(new byte[0]).stream().available());
        assertEquals(0, new ChunkedBytes().stream().next(1).remaining());
    }
}
