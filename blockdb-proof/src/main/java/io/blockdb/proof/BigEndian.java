package io.blockdb.proof;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Reads and writes big-endian integers at given offsets of a byte array. The fixed-width integers of LEDGER.md are
 * big-endian.
 */
final class BigEndian {
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private BigEndian() {}

    /** Reads an unsigned 16-bit integer. */
    static int u16(byte[] array, int offset) {
        return (short) SHORT.get(array, offset) & 0xffff;
    }

    /** Reads an unsigned 32-bit integer. */
    static long u32(byte[] array, int offset) {
        return (int) INT.get(array, offset) & 0xffff_ffffL;
    }

    /** Reads a 64-bit integer. An unsigned value of 2^63 or more is returned as a negative number. */
    static long i64(byte[] array, int offset) {
        return (long) LONG.get(array, offset);
    }

    /** Writes the low 16 bits of {@code value}. */
    static void put16(byte[] array, int offset, int value) {
        SHORT.set(array, offset, (short) value);
    }

    /** Writes the low 32 bits of {@code value}. */
    static void put32(byte[] array, int offset, long value) {
        INT.set(array, offset, (int) value);
    }

    static void put64(byte[] array, int offset, long value) {
        LONG.set(array, offset, value);
    }
}
