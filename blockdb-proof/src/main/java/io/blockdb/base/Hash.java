package io.blockdb.base;

import java.util.Arrays;
import java.util.HexFormat;

/**
 * A SHA-256 hash of 32 bytes. It is immutable and compared by value, and {@link #toString} returns it in lower-case
 * hex.
 */
public final class Hash {
    /** The length of a hash in bytes. */
    public static final int LENGTH = 32;

    /** The all-zero value, which block 0 uses as its previous hash. */
    public static final Hash ZERO = new Hash(new byte[LENGTH]);

    private final byte[] bytes;

    private Hash(byte[] owned) {
        this.bytes = owned;
    }

    /** Creates a hash from exactly 32 bytes, which are copied. */
    public static Hash of(byte[] bytes) {
        return of(bytes, 0, bytes.length);
    }

    /** Creates a hash from the 32 bytes at {@code offset}, which are copied. {@code length} must be 32. */
    public static Hash of(byte[] bytes, int offset, int length) {
        if (length != LENGTH) {
            throw new IllegalArgumentException("a hash has " + LENGTH + " bytes, not " + length);
        }
        return new Hash(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    /**
     * Parses a hash from 64 hex digits.
     *
     * @throws IllegalArgumentException if the string is anything else
     */
    public static Hash parse(String hex) {
        return of(HexFormat.of().parseHex(hex));
    }

    /** Returns a copy of the 32 bytes. */
    public byte[] toBytes() {
        return bytes.clone();
    }

    /** Copies the 32 bytes to {@code target} at {@code offset}. */
    public void copyTo(byte[] target, int offset) {
        System.arraycopy(bytes, 0, target, offset, LENGTH);
    }

    /** Returns whether the 32 bytes of {@code other} at {@code offset} equal this hash. */
    public boolean matches(byte[] other, int offset) {
        return Arrays.equals(bytes, 0, LENGTH, other, offset, offset + LENGTH);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Hash hash && Arrays.equals(bytes, hash.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(bytes);
    }
}
