package io.blockdb.codec;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Unaligned, little-endian access to the words of a byte array. The JVM checks the bounds. */
final class Words {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private Words() {}

    static long getLong(byte[] array, int at) {
        return (long) LONG.get(array, at);
    }

    static int getInt(byte[] array, int at) {
        return (int) INT.get(array, at);
    }

    static void setLong(byte[] array, int at, long word) {
        LONG.set(array, at, word);
    }

    static void setInt(byte[] array, int at, int word) {
        INT.set(array, at, word);
    }
}
