package io.blockdb.ledger;

import java.util.Arrays;

/**
 * An entry to be written to a block: its leaf data, already hashed, and its value. Writing threads prepare entries in
 * parallel, so that the committer only has to assign their positions. The arrays are not copied, and must not be
 * modified.
 *
 * @param leaf the encoded entry without its value, which is the leaf of the block's Merkle tree (LEDGER.md, section
 *     Entry)
 * @param leafHash 32 bytes, {@code H(0x00 || leaf)}
 * @param value the value with its salt, or {@link StoredValue#ERASED}
 */
public record BlockEntry(byte[] leaf, byte[] leafHash, StoredValue value) {
    /**
     * The maximum length in bytes of a value in a short frame, the compact encoding of a block with one small entry.
     */
    public static final int SHORT_VALUE_MAX = 255;

    private static final int SALT_LENGTH_OFFSET = 2;
    private static final int VALUE_LENGTH_OFFSET = 12;
    private static final int AUTHOR_LENGTH_OFFSET = 4;
    private static final int AUTHOR_OFFSET = 24;

    /**
     * Checks that the value and its salt have the lengths that the leaf data states. An erased value must belong to a
     * salted entry.
     *
     * @throws IllegalArgumentException if the value does not match the leaf data
     */
    public BlockEntry {
        int saltLength = saltLength(leaf, 0);
        boolean fits = value.isErased()
                ? saltLength > 0
                : value.salt().length == saltLength && value.value().length == valueLength(leaf, 0);
        if (!fits) {
            throw new IllegalArgumentException("an entry with " + saltLength + " bytes of salt and "
                    + valueLength(leaf, 0) + " of value got a value with other lengths");
        }
    }

    /** Returns the uncompressed length of the entry's value in bytes. */
    int valueLength() {
        return valueLength(leaf, 0);
    }

    /** Returns the length of the entry's salt in bytes: 16 for an erasable value, otherwise 0. */
    int saltLength() {
        return saltLength(leaf, 0);
    }

    /**
     * Returns the combined length of value and salt in bytes if the value is erased, and otherwise 0. The ledger stores
     * that many zeros in their place.
     */
    public long erasedLength() {
        return value.isErased() ? (long) valueLength() + saltLength() : 0;
    }

    /**
     * Returns whether the value is stored in its own frame, because it is salted or longer than
     * {@code inlineValueLimit} bytes.
     */
    boolean isFramed(int inlineValueLimit) {
        return isFramed(leaf, 0, inlineValueLimit);
    }

    /**
     * Returns whether the entry whose leaf data begins at {@code at} stores its value in a separate frame, because the
     * value is salted or longer than {@code inlineValueLimit} bytes.
     */
    static boolean isFramed(byte[] array, int at, int inlineValueLimit) {
        return saltLength(array, at) != 0 || valueLength(array, at) > inlineValueLimit;
    }

    /** Returns the salt length in bytes of the entry whose leaf data begins at {@code at}. */
    static int saltLength(byte[] array, int at) {
        return array[at + SALT_LENGTH_OFFSET];
    }

    /**
     * Returns whether the two entries whose leaf data begins at {@code at} and {@code otherAt} have the same author.
     */
    static boolean haveSameAuthor(byte[] array, int at, int otherAt) {
        return Arrays.equals(
                array,
                at + AUTHOR_OFFSET,
                authorEnd(array, at),
                array,
                otherAt + AUTHOR_OFFSET,
                authorEnd(array, otherAt));
    }

    private static int authorEnd(byte[] array, int at) {
        return at + AUTHOR_OFFSET + (SegmentFormat.getInt(array, at + AUTHOR_LENGTH_OFFSET) >>> Short.SIZE);
    }

    /** Returns the uncompressed value length in bytes of the entry whose leaf data begins at {@code at}. */
    static int valueLength(byte[] array, int at) {
        return SegmentFormat.getInt(array, at + VALUE_LENGTH_OFFSET);
    }
}
