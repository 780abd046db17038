package io.blockdb.server.http;

import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The bytes of a response, in pieces. A single array of several megabytes needs that many adjacent heap regions. A
 * small heap runs out of those after a few such arrays, even if much of it is free.
 *
 * <p>Threading: written by one thread, then read by any.
 */
final class ChunkedBytes extends OutputStream {
    /** Maximum size of the pieces allocated here, far below what G1 treats as humongous. */
    static final int PIECE = 64 << 10;

    private final List<byte[]> pieces = new ArrayList<>(1);
    /** Bytes used in the last piece. */
    private int taken;

    private int length;

    /** Wraps a complete response as one piece. The array is not copied. */
    static ChunkedBytes of(byte[] bytes) {
        ChunkedBytes pieces = new ChunkedBytes();
        pieces.pieces.add(bytes);
        pieces.taken = bytes.length;
        pieces.length = bytes.length;
        return pieces;
    }

    @Override
    public void write(int next) {
        write(new byte[] {(byte) next}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) {
        Objects.checkFromIndexSize(offset, count, bytes.length);
        int from = offset;
        int end = offset + count;
        while (from < end) {
            byte[] last = pieces.isEmpty() ? null : pieces.get(pieces.size() - 1);
            if (last == null || taken == last.length) {
                // Writers have buffers of their own, so the first write is often the whole of a short response.
                last = new byte[length == 0 ? Math.min(PIECE, end - from) : PIECE];
                pieces.add(last);
                taken = 0;
            }
            int part = Math.min(end - from, last.length - taken);
            System.arraycopy(bytes, from, last, taken, part);
            taken += part;
            length = Math.addExact(length, part);
            from += part;
        }
    }

    /** The number of bytes. */
    int length() {
        return length;
    }

    /** Reads the bytes from the beginning. Can be called repeatedly. */
    Stream stream() {
        return new Stream(this);
    }

    /** All bytes in one array. */
    byte[] toByteArray() {
        return stream().readAllBytes();
    }

    /** Reads the bytes, or returns the pieces without copying them. */
    static final class Stream extends InputStream implements ChunkedResponseWriter.Source {
        private final ChunkedBytes pieces;
        private int piece;
        private int at;
        private int left;

        private Stream(ChunkedBytes pieces) {
            this.pieces = pieces;
            this.left = pieces.length;
        }

        @Override
        public int available() {
            return left;
        }

        @Override
        public int read() {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int count) {
            Objects.checkFromIndexSize(offset, count, target.length);
            if (count == 0) {
                return 0;
            }
            if (left == 0) {
                return -1;
            }
            byte[] current = pieces.pieces.get(piece);
            int part = Math.min(left, Math.min(count, current.length - at));
            System.arraycopy(current, at, target, offset, part);
            skipped(part, current.length);
            return part;
        }

        private void skipped(int count, int ofPiece) {
            left -= count;
            at += count;
            if (at == ofPiece) {
                piece++;
                at = 0;
            }
        }

        /** Returns the next bytes without copying them, at most this many; empty at the end. */
        @Override
        public ByteBuffer next(int most) {
            if (left == 0) {
                return ByteBuffer.allocate(0);
            }
            byte[] current = pieces.pieces.get(piece);
            int part = Math.min(left, Math.min(most, current.length - at));
            ByteBuffer buffer = ByteBuffer.wrap(current, at, part);
            skipped(part, current.length);
            return buffer;
        }

        @Override
        public byte[] readAllBytes() {
            byte[] all = new byte[left];
            for (int to = 0; to < all.length; ) {
                to += read(all, to, all.length - to);
            }
            return all;
        }
    }
}
