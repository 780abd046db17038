package io.blockdb.db.index;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.sstable.SstableEntries;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What the index stores for an entry: its flags and expiry time, and either the value itself (inline) or the value's
 * location in the ledger.
 * <pre>
 *   0  1  flags: bit 0 delete, bit 1 expires, bit 2 the value is in the ledger, bit 3 it has a salt
 *   .  8  expires_at, if bit 1 is set
 *   .  .  the value, up to the end; or, if bit 2 is set, three variable-length numbers: segment, offset of the value's
 *         frame in the segment, length of the value
 * </pre>
 *
 * <p>This encoding is stored in SSTables, whose checksums cover it. It is format version 1, since BlockDB 0.1.
 */
public final class IndexValue {
    private static final int DELETE = 1;
    private static final int EXPIRES = 2;
    private static final int IN_LEDGER = 4;
    private static final int SALTED = 8;
    private static final int KNOWN = DELETE | EXPIRES | IN_LEDGER | SALTED;

    private final int flags;
    private final long expiresAt;
    private final byte[] array;
    private final int valueOffset;
    private final int valueLength;
    private final @Nullable ValueLocation location;

    private IndexValue(
            int flags,
            long expiresAt,
            byte[] array,
            int valueOffset,
            int valueLength,
            @Nullable ValueLocation location) {
        this.flags = flags;
        this.expiresAt = expiresAt;
        this.array = array;
        this.valueOffset = valueOffset;
        this.valueLength = valueLength;
        this.location = location;
    }

    /**
     * Appends the index value of an entry to {@code out}.
     *
     * @param expiresAt the expiry time in microseconds since the epoch, or 0 for none
     * @param location the location of the value's own frame in the ledger, or null to store the value inline
     */
    public static void encode(
            ByteWriter out, int kind, long expiresAt, byte[] value, @Nullable ValueLocation location) {
        int flags = (kind == EntryLeaf.KIND_DELETE ? DELETE : 0)
                | (expiresAt != 0 ? EXPIRES : 0)
                | (location != null ? IN_LEDGER : 0)
                | (location != null && location.saltLength() > 0 ? SALTED : 0);
        out.u8(flags);
        if (expiresAt != 0) {
            out.i64(expiresAt);
        }
        if (location == null) {
            out.bytes(value);
        } else {
            out.varint(location.segment()).varint(location.offset()).varint(location.valueLength());
        }
    }

    /**
     * Decodes the value of a point lookup. If it is malformed, the exception names no file; {@link LsmIndex#decode}
     * adds that.
     */
    public static IndexValue decode(IndexHit hit) throws CorruptionException {
        return decode(hit.array(), hit.offset(), hit.length());
    }

    /**
     * Decodes the value of a cursor's current entry without copying. The result is valid only as long as the cursor's
     * own value array.
     */
    public static IndexValue decode(EntryCursor at) throws CorruptionException {
        return decodeFrom(at, at.valueArray(), at.valueOffset());
    }

    /** Decodes the value of a cursor's current entry from a copy, which stays valid when the cursor moves. */
    public static IndexValue decodeCopy(EntryCursor at) throws CorruptionException {
        byte[] copy = Arrays.copyOfRange(at.valueArray(), at.valueOffset(), at.valueOffset() + at.valueLength());
        return decodeFrom(at, copy, 0);
    }

    private static IndexValue decodeFrom(EntryCursor at, byte[] array, int offset) throws CorruptionException {
        try {
            return decode(array, offset, at.valueLength());
        } catch (CorruptionException e) {
            throw SstableEntries.corrupt(at, e.reason());
        }
    }

    /** Decodes an index value. Does not copy the value itself until {@link #inlineValue} is called. */
    public static IndexValue decode(byte[] array, int offset, int length) throws CorruptionException {
        int flags = length > 0 ? array[offset] & 0xff : -1;
        if (flags == 0) {
            return new IndexValue(0, 0, array, offset + 1, length - 1, null);
        }
        ByteReader in = new ByteReader("index entry", 0, array, offset, length);
        flags = in.u8();
        if ((flags & ~KNOWN) != 0) {
            throw in.corrupt(0, "index entry has unknown flags %02x".formatted(flags));
        }
        long expiresAt = (flags & EXPIRES) != 0 ? in.i64() : 0;
        ValueLocation location = null;
        if ((flags & IN_LEDGER) != 0) {
            location = new ValueLocation(
                    in.varint(),
                    in.varint(),
                    in.varint(EntryLeaf.KEY_PLUS_VALUE_MAX, "length of the value"),
                    (flags & SALTED) != 0 ? EntryLeaf.SALT_LENGTH : 0);
            in.expectEnd("index entry");
        }
        return new IndexValue(flags, expiresAt, array, in.position(), in.remaining(), location);
    }

    /**
     * Returns the expiry time in an encoded index value, in microseconds since the epoch, or 0 if it has none. Only a
     * value that expires is decoded.
     */
    public static long expiresAt(byte[] array, int offset, int length) throws CorruptionException {
        return length > 0 && (array[offset] & EXPIRES) != 0 ? decode(array, offset, length).expiresAt : 0;
    }

    public boolean isDelete() {
        return (flags & DELETE) != 0;
    }

    public boolean isSalted() {
        return (flags & SALTED) != 0;
    }

    public long expiresAt() {
        return expiresAt;
    }

    /**
     * Returns the time from which a tombstone or an expired entry makes its key absent: the expiry time in microseconds
     * since the epoch, or 0 for a tombstone.
     */
    public long expiredAt() {
        return isDelete() ? 0 : expiresAt;
    }

    /** Returns whether the entry has expired at a time, in microseconds since the epoch. */
    boolean isExpired(long timeMicros) {
        return expiresAt != 0 && expiresAt <= timeMicros;
    }

    /** Returns whether the entry makes its key absent at a time, because it is a tombstone or has expired. */
    public boolean hides(long timeMicros) {
        return isDelete() || isExpired(timeMicros);
    }

    /** Returns the location of the value in the ledger, or null if the value is inline. */
    @Nullable
    public ValueLocation place() {
        return location;
    }

    /** Returns a copy of the inline value. */
    public byte[] inlineValue() {
        return Arrays.copyOfRange(array, valueOffset, valueOffset + valueLength);
    }

    /** Returns the value, which is read from the ledger if it is not inline. */
    public byte[] read(Ledger ledger) throws IOException {
        return location == null ? inlineValue() : ledger.value(location).value();
    }

    /** Returns the length of the value in bytes. */
    public int valueLength() {
        return location != null ? location.valueLength() : valueLength;
    }

    public boolean inlineValueEquals(byte[] other) {
        return Arrays.equals(array, valueOffset, valueOffset + valueLength, other, 0, other.length);
    }
}
