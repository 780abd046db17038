package io.blockdb.server.net;

import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * A growable byte buffer for a response or an event, stored as a list of small arrays (pieces). A single array of
 * several megabytes would need contiguous heap regions. After a few such arrays, a small heap has no contiguous regions
 * left, even if much of it is free.
 *
 * <p>Threading: one thread writes the buffer, and afterwards any thread may read it.
 */
public final class ChunkedBytes extends OutputStream {
    /**
     * The maximum size in bytes of an allocated piece, far below what the G1 collector treats as a humongous object.
     */
    static final int PIECE = 64 << 10;

    /**
     * The growth factor: a new piece is at least this many times the current length, but at most {@link #PIECE} bytes.
     */
    private static final long GROWTH = 8;

    private final List<byte[]> pieces = new ArrayList<>(1);
    /** Bytes used in the last piece. */
    private int usedInLast;

    private int length;

    /** Wraps an array as a buffer with one piece, without copying it. */
    public static ChunkedBytes of(byte[] bytes) {
        ChunkedBytes pieces = new ChunkedBytes();
        pieces.pieces.add(bytes);
        pieces.usedInLast = bytes.length;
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
            if (last == null || usedInLast == last.length) {
                // Callers buffer their output, so the first write is often a whole short response. Size the first piece
                // to fit it.
                last = new byte[(int) Math.min(PIECE, Math.max(end - from, GROWTH * length))];
                pieces.add(last);
                usedInLast = 0;
            }
            int part = Math.min(end - from, last.length - usedInLast);
            System.arraycopy(bytes, from, last, usedInLast, part);
            usedInLast += part;
            length = Math.addExact(length, part);
            from += part;
        }
    }

    /** Inserts a few bytes at the start, by copying the first piece. The buffer must not be empty. */
    public void prepend(byte[] bytes) {
        byte[] first = pieces.get(0);
        pieces.set(
                0,
                ByteBuffer.allocate(bytes.length + first.length)
                        .put(bytes)
                        .put(first)
                        .array());
        usedInLast += pieces.size() == 1 ? bytes.length : 0;
        length += bytes.length;
    }

    /** Frees the unused end of the last piece. */
    public void trim() {
        int last = pieces.size() - 1;
        if (last >= 0 && usedInLast < pieces.get(last).length) {
            pieces.set(last, Arrays.copyOf(pieces.get(last), usedInLast));
        }
    }

    /** Returns the total number of bytes in the buffer. */
    public int length() {
        return length;
    }

    /** Returns a new stream that reads the bytes from the beginning. */
    public Stream stream() {
        return new Stream(this);
    }

    /** Copies all bytes into a single array. */
    public byte[] toByteArray() {
        return stream().readAllBytes();
    }

    /**
     * An input stream over a {@link ChunkedBytes}. Its method {@link #next} also gives access to the bytes without
     * copying.
     */
    public static final class Stream extends InputStream {
        private final ChunkedBytes pieces;
        private int piece;
        private int offsetInPiece;
        private int remaining;

        private Stream(ChunkedBytes pieces) {
            this.pieces = pieces;
            this.remaining = pieces.length;
        }

        @Override
        public int available() {
            return remaining;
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
            if (remaining == 0) {
                return -1;
            }
            byte[] current = pieces.pieces.get(piece);
            int part = Math.min(remaining, Math.min(count, current.length - offsetInPiece));
            System.arraycopy(current, offsetInPiece, target, offset, part);
            advance(part, current.length);
            return part;
        }

        private void advance(int count, int pieceLength) {
            remaining -= count;
            offsetInPiece += count;
            if (offsetInPiece == pieceLength) {
                piece++;
                offsetInPiece = 0;
            }
        }

        /**
         * Consumes up to {@code maxBytes} bytes, and returns them without copying. Returns an empty buffer at the end.
         */
        public ByteBuffer next(int maxBytes) {
            if (remaining == 0) {
                return ByteBuffer.allocate(0);
            }
            byte[] current = pieces.pieces.get(piece);
            int part = Math.min(remaining, Math.min(maxBytes, current.length - offsetInPiece));
            ByteBuffer buffer = ByteBuffer.wrap(current, offsetInPiece, part);
            advance(part, current.length);
            return buffer;
        }

        @Override
        public byte[] readAllBytes() {
            byte[] all = new byte[remaining];
            for (int to = 0; to < all.length; ) {
                to += read(all, to, all.length - to);
            }
            return all;
        }
    }
}
