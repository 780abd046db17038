package io.blockdb.base;

import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The id of a ledger: 16 random bytes, chosen once by the process that proposes block 0 (LEDGER.md, section Block). It
 * is immutable and compared by value, and {@link #toString} returns it in lower-case hex.
 */
public final class LedgerId {
    /** The length of a ledger id in bytes. */
    public static final int LENGTH = 16;

    private final byte[] bytes;

    /**
     * The cached hex form, which a server needs for every entry that it reads. Computed lazily; a race only computes it
     * twice.
     */
    private @Nullable String hex;

    private LedgerId(byte[] owned) {
        this.bytes = owned;
    }

    /** Creates an id from exactly 16 bytes, which are copied. */
    public static LedgerId of(byte[] bytes) {
        if (bytes.length != LENGTH) {
            throw new IllegalArgumentException("a ledger id has " + LENGTH + " bytes, not " + bytes.length);
        }
        return of(bytes, 0);
    }

    /** Creates an id from the 16 bytes at {@code offset}, which are copied. */
    public static LedgerId of(byte[] bytes, int offset) {
        return new LedgerId(Arrays.copyOfRange(bytes, offset, offset + LENGTH));
    }

    /**
     * Parses a ledger id from 32 lower-case hex digits.
     *
     * @throws IllegalArgumentException if the string is anything else, including upper-case hex
     */
    public static LedgerId parse(String hex) {
        if (hex.length() == 2 * LENGTH && hex.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'))) {
            return new LedgerId(HexFormat.of().parseHex(hex));
        }
        throw new IllegalArgumentException("a ledger id is written as 32 lower-case hex digits, not as '" + hex + "'");
    }

    /** Returns a copy of the 16 bytes. */
    public byte[] toBytes() {
        return bytes.clone();
    }

    /** Copies the 16 bytes to {@code target} at {@code offset}. */
    public void copyTo(byte[] target, int offset) {
        System.arraycopy(bytes, 0, target, offset, LENGTH);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LedgerId id && Arrays.equals(bytes, id.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        String text = hex;
        if (text == null) {
            text = HexFormat.of().formatHex(bytes);
            hex = text;
        }
        return text;
    }
}
