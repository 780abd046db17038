package io.blockdb.server.net;

import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * The bytes of a response or an event, in pieces. A single array of several megabytes needs that many adjacent heap
 * regions. A small heap runs out of those after a few such arrays, even if much of it is free.
 *
 * <p>Threading: written by one thread, then read by any.
 */
public final class ChunkedBytes extends OutputStream {
    /** Maximum size of the pieces allocated here, far below what G1 treats as humongous. */
    static final int PIECE = 64 << 10;

    /** A new piece has at least this many times the bytes so far, up to {@link #PIECE}. */
    private static final long GROWTH = 8;

    private final List<byte[]> pieces = new ArrayList<>(1);
    /** Bytes used in the last piece. */
    private int taken;

    private int length;

    /** Wraps complete bytes as one piece. The array is not copied. */
    public static ChunkedBytes of(byte[] bytes) {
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
                last = new byte[(int) Math.min(PIECE, Math.max(end - from, GROWTH * length))];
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

    /** Puts a few bytes in front of those that were written. There must be some. */
    public void prepend(byte[] bytes) {
        byte[] first = pieces.get(0);
        pieces.set(
                0,
                ByteBuffer.allocate(bytes.length + first.length)
                        .put(bytes)
                        .put(first)
                        .array());
        taken += pieces.size() == 1 ? bytes.length : 0;
        length += bytes.length;
    }

    /** Frees the unused end of the last piece. */
    public void trim() {
        int last = pieces.size() - 1;
        if (last >= 0 && taken < pieces.get(last).length) {
            pieces.set(last, Arrays.copyOf(pieces.get(last), taken));
        }
    }

    /** The number of bytes. */
    public int length() {
        return length;
    }

    /** Reads the bytes from the beginning. Can be called repeatedly. */
    public Stream stream() {
        return new Stream(this);
    }

    /** All bytes in one array. */
    public byte[] toByteArray() {
        return stream().readAllBytes();
    }

    /** Reads the bytes, or returns the pieces without copying them. */
    public static final class Stream extends InputStream {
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
