package io.blockdb.base;

import java.util.Arrays;
import java.util.HexFormat;

/**
 * The position of a proposal in the consensus (Raft) log, as 32 opaque bytes. The ledger stores it in the block's
 * frame, but does not hash it. All zeros mean that there is no position, as in an embedded database. Immutable.
 *
 * @hidden
 */
@Internal
public final class Position {
    /** The length of a position in bytes. */
    public static final int LENGTH = 32;

    /** The absence of a position: 32 zero bytes. */
    public static final Position NONE = new Position(new byte[LENGTH]);

    private final byte[] bytes;

    private Position(byte[] owned) {
        this.bytes = owned;
    }

    /** Creates a position from exactly 32 bytes, which are copied. */
    public static Position of(byte[] bytes) {
        if (bytes.length != LENGTH) {
            throw new IllegalArgumentException("a position has " + LENGTH + " bytes, not " + bytes.length);
        }
        return new Position(bytes.clone());
    }

    /** Creates a position from the 32 bytes at {@code offset}, which are copied. */
    public static Position of(byte[] array, int offset) {
        return new Position(Arrays.copyOfRange(array, offset, offset + LENGTH));
    }

    /** Returns a copy of the 32 bytes. */
    public byte[] toBytes() {
        return bytes.clone();
    }

    /** Copies the 32 bytes to {@code target} at {@code offset}. */
    public void copyTo(byte[] target, int offset) {
        System.arraycopy(bytes, 0, target, offset, LENGTH);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Position position && Arrays.equals(bytes, position.bytes);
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
