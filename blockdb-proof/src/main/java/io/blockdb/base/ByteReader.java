package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Reads big-endian numbers and byte strings from a region of a file that has been loaded into memory. Reading past the
 * end of the region throws a {@link CorruptionException} with the file's name and the offset.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class ByteReader {
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final String file;
    /** The file offset that corresponds to {@code array[start]}. */
    private final long fileOffset;

    private final byte[] array;
    private final int start;
    private final int end;
    private int position;

    /**
     * Creates a reader for {@code array[start, start + length)}, which was read from {@code file} at
     * {@code fileOffset}. The array is not copied.
     */
    public ByteReader(String file, long fileOffset, byte[] array, int start, int length) {
        if (start < 0 || length < 0 || start + length > array.length) {
            throw new IndexOutOfBoundsException("piece " + start + "+" + length + " of " + array.length + " bytes");
        }
        this.file = file;
        this.fileOffset = fileOffset;
        this.array = array;
        this.start = start;
        this.end = start + length;
        this.position = start;
    }

    /** Returns the number of unread bytes. */
    public int remaining() {
        return end - position;
    }

    /** Returns the array index of the next byte. */
    public int position() {
        return position;
    }

    /** Returns the file offset of the next byte. */
    public long fileOffset() {
        return fileOffset + (position - start);
    }

    /** Reads an unsigned byte, 0 to 255. */
    public int u8() throws CorruptionException {
        return array[advance(1)] & 0xff;
    }

    /** Reads an unsigned 16-bit integer, 0 to 65,535. */
    public int u16() throws CorruptionException {
        return (short) SHORT.get(array, advance(2)) & 0xffff;
    }

    /** Reads a signed 32-bit integer. */
    public int i32() throws CorruptionException {
        return (int) INT.get(array, advance(4));
    }

    /** Reads a 32-bit length, which must be 0 to 2^31 - 1. {@code what} names the field in the error message. */
    public int length32(String what) throws CorruptionException {
        int value = i32();
        if (value < 0) {
            throw corrupt(4, what + " " + Integer.toUnsignedString(value) + " is out of range");
        }
        return value;
    }

    /** Reads a signed 64-bit integer. */
    public long i64() throws CorruptionException {
        return (long) LONG.get(array, advance(8));
    }

    /** Reads an unsigned LEB128 integer of at most 2^63 - 1. */
    public long varint() throws CorruptionException {
        // Fast path for one or two bytes, which covers most numbers. It is short enough for the JIT to inline into
        // decoding loops.
        int at = position;
        if (end - at >= 2) {
            int first = array[at];
            if (first >= 0) {
                position = at + 1;
                return first;
            }
            int second = array[at + 1];
            if (second >= 0) {
                position = at + 2;
                return (first & 0x7f) | (second << 7);
            }
        }
        return varintOfAnyLength();
    }

    private long varintOfAnyLength() throws CorruptionException {
        long value = 0;
        for (int shift = 0; shift < 63; shift += 7) {
            int next = u8();
            value |= (long) (next & 0x7f) << shift;
            if (next < 0x80) {
                return value;
            }
        }
        throw corrupt(9, "variable-length number has more than 9 bytes");
    }

    /**
     * Reads an unsigned LEB128 integer, which must be at most {@code max}. {@code what} names the field in the error
     * message.
     */
    public int varint(int max, String what) throws CorruptionException {
        long value = varint();
        if (value > max) {
            throw corrupt(0, what + " " + value + " is over the limit of " + max);
        }
        return (int) value;
    }

    /** Reads the next {@code length} bytes into a new array. */
    public byte[] bytes(int length) throws CorruptionException {
        int from = advance(length);
        return Arrays.copyOfRange(array, from, from + length);
    }

    /** Reads a length-prefixed byte string, as written by {@link ByteWriter#sized}, into a new array. */
    public byte[] sized() throws CorruptionException {
        return bytes(varint(Integer.MAX_VALUE, "a length"));
    }

    /** Reads a length-prefixed UTF-8 string, as written by {@link ByteWriter#text}. */
    public String text() throws CorruptionException {
        return new String(sized(), UTF_8);
    }

    /** Skips {@code length} bytes, and returns the array index of the first of them. */
    public int skip(int length) throws CorruptionException {
        return advance(length);
    }

    /** Throws if any bytes are unread. {@code what} names the structure in the error message. */
    public void expectEnd(String what) throws CorruptionException {
        if (position != end) {
            throw corrupt(end - position, what + " has " + (end - position) + " extra bytes after its end");
        }
    }

    /** Returns an exception that reports {@code length} corrupt bytes at the current position. */
    public CorruptionException corrupt(long length, String reason) {
        return new CorruptionException(file, fileOffset(), length, reason);
    }

    private int advance(int length) throws CorruptionException {
        if (length < 0 || length > end - position) {
            throw corrupt(
                    end - position, "needs " + length + " bytes here, but only " + (end - position) + " are left");
        }
        int from = position;
        position += length;
        return from;
    }
}
