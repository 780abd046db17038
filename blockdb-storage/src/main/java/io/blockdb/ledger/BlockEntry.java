package io.blockdb.ledger;

import java.util.Arrays;

/**
 * An entry to be written to a block: its leaf data, already hashed, and its value. Callers' threads prepare these in
 * parallel, and the committer only assigns their positions. The arrays are not copied and must not change.
 *
 * @param leaf leaf data (LEDGER.md, section Entry)
 * @param leafHash 32 bytes, {@code H(0x00 || leaf)}
 * @param value the value with its salt, or erased
 */
public record BlockEntry(byte[] leaf, byte[] leafHash, StoredValue value) {
    /** The longest value that a short frame can hold. */
    public static final int SHORT_VALUE_MAX = 255;

    private static final int SALT_LENGTH_OFFSET = 2;
    private static final int VALUE_LENGTH_OFFSET = 12;
    private static final int AUTHOR_LENGTH_OFFSET = 4;
    private static final int AUTHOR_OFFSET = 24;

    /** @throws IllegalArgumentException if the value's lengths do not match the entry */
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

    /** Raw length of the entry's value. */
    int valueLength() {
        return valueLength(leaf, 0);
    }

    /** Length of the entry's salt, 0 or 16. */
    int saltLength() {
        return saltLength(leaf, 0);
    }

    /** How many zeros stand for value and salt, if the value is erased; otherwise 0. */
    public long erasedLength() {
        return value.isErased() ? (long) valueLength() + saltLength() : 0;
    }

    /** Whether the value gets its own frame. */
    boolean isFramed(int inlineValueLimit) {
        return isFramed(leaf, 0, inlineValueLimit);
    }

    /**
     * Whether the value of the entry whose leaf data begins at {@code at} gets its own frame, because it is salted or
     * longer than the limit.
     */
    static boolean isFramed(byte[] array, int at, int inlineValueLimit) {
        return saltLength(array, at) != 0 || valueLength(array, at) > inlineValueLimit;
    }

    /** Length of the salt of the entry whose leaf data begins at {@code at}. */
    static int saltLength(byte[] array, int at) {
        return array[at + SALT_LENGTH_OFFSET];
    }

    /** Compares the authors of the entries whose leaf data begins at two places. */
    static boolean haveSameAuthor(byte[] array, int at, int other) {
        return Arrays.equals(
                array, at + AUTHOR_OFFSET, authorEnd(array, at), array, other + AUTHOR_OFFSET, authorEnd(array, other));
    }

    private static int authorEnd(byte[] array, int at) {
        return at + AUTHOR_OFFSET + (SegmentFormat.getInt(array, at + AUTHOR_LENGTH_OFFSET) >>> Short.SIZE);
    }

    /** Raw length of the value of the entry whose leaf data begins at {@code at}. */
    static int valueLength(byte[] array, int at) {
        return SegmentFormat.getInt(array, at + VALUE_LENGTH_OFFSET);
    }
}
