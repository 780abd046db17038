package io.blockdb.db.verify;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.TableName;
import io.blockdb.db.index.IndexValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.EntryLeaf;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Computes the 128-bit hash of an index entry: SipHash-2-4-128 of its sequence, index key and index value, under a
 * random key. The sum of such hashes is a multiset hash, which compares two sets of entries regardless of their order.
 * Without the key, nobody can construct different entries with the same sum.
 *
 * <p>Threading: not thread-safe. The result stays in {@link #high} and {@link #low} until the next call.
 */
final class EntryHash {
    static final int KEY_LENGTH = 16;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] NO_VALUE = {};

    private final long k0;
    private final long k1;
    private final ByteWriter message = new ByteWriter(1024);

    private long high;
    private long low;

    EntryHash(byte[] key) {
        this.k0 = (long) LONG.get(key, 0);
        this.k1 = (long) LONG.get(key, 8);
    }

    /** Hashes the index entry that should exist for an entry of the ledger. */
    void ofLedger(
            TableName table,
            EntryLeaf leaf,
            byte[] leafArray,
            long sequence,
            byte @Nullable [] value,
            @Nullable ValueLocation location) {
        begin(sequence, table.indexPrefixLength() + leaf.keyLength());
        int at = message.grow(table.utf8Length());
        table.copyUtf8To(message.array(), at);
        message.u8(0).bytes(leafArray, leaf.keyOffset(), leaf.keyLength());
        IndexValue.encode(message, leaf.kind(), leaf.expiresAt(), value == null ? NO_VALUE : value, location);
        sipMessage();
    }

    /** Hashes an entry that was read from the index. */
    void ofIndex(byte[] key, int keyOffset, int keyLength, long sequence, byte[] value, int offset, int length) {
        begin(sequence, keyLength);
        message.bytes(key, keyOffset, keyLength).bytes(value, offset, length);
        sipMessage();
    }

    private void begin(long sequence, int keyLength) {
        message.clear();
        message.i64(sequence).i32(keyLength);
    }

    private void sipMessage() {
        int length = message.size();
        message.i64(0);
        sip(message.array(), length);
    }

    long high() {
        return high;
    }

    long low() {
        return low;
    }

    /**
     * Hashes {@code length} bytes into {@link #low} and {@link #high}. Eight zero bytes must follow them in the array.
     */
    void sip(byte[] bytes, int length) {
        long v0 = 0x736f6d6570736575L ^ k0;
        long v1 = 0x646f72616e646f6dL ^ k1 ^ 0xee;
        long v2 = 0x6c7967656e657261L ^ k0;
        long v3 = 0x7465646279746573L ^ k1;
        int whole = length & ~7;
        for (int at = 0; at <= whole; at += 8) {
            long word = at < whole ? (long) LONG.get(bytes, at) : (long) LONG.get(bytes, whole) | (long) length << 56;
            v3 ^= word;
            for (int round = 0; round < 2; round++) {
                v0 += v1;
                v1 = Long.rotateLeft(v1, 13) ^ v0;
                v0 = Long.rotateLeft(v0, 32);
                v2 += v3;
                v3 = Long.rotateLeft(v3, 16) ^ v2;
                v0 += v3;
                v3 = Long.rotateLeft(v3, 21) ^ v0;
                v2 += v1;
                v1 = Long.rotateLeft(v1, 17) ^ v2;
                v2 = Long.rotateLeft(v2, 32);
            }
            v0 ^= word;
        }
        v2 ^= 0xee;
        for (int round = 0; round < 8; round++) {
            if (round == 4) {
                low = v0 ^ v1 ^ v2 ^ v3;
                v1 ^= 0xdd;
            }
            v0 += v1;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v0 = Long.rotateLeft(v0, 32);
            v2 += v3;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 += v3;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 += v1;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v2 = Long.rotateLeft(v2, 32);
        }
        high = v0 ^ v1 ^ v2 ^ v3;
    }
}
