package io.blockdb.codec;

import io.blockdb.base.CorruptionException;

/**
 * Packs and unpacks the data pages of SSTables whose keys are hexadecimal, at four bits for each byte of a key. The
 * package comment has the format. Eight digits are converted at once, within a word (SWAR).
 *
 * <p>In both forms, at least eight bytes of restart offsets follow the entries. So a whole word can be read or written
 * at any position among the entries. What is written beyond a field is overwritten by the next one.
 *
 * <p>Threading: the static methods are thread-safe. An instance converts one page.
 */
public final class HexKeys {
    /** {@link #pack} needs an output that is this many bytes longer than the page. */
    public static final int EXTRA_LENGTH = 256;

    private static final int KEY_LENGTH_MAX = 127;
    private static final int FIRST_KEY_AT = 2;

    private static final long ONES = 0x0101_0101_0101_0101L;
    private static final long LOW_HALVES = 0xf * ONES;
    private static final long HIGH_BITS = ONES << 7;

    private final int keyLength;
    private final int prefixLength;

    /** The page's first key, followed by eight zeros. */
    private final byte[] firstKey;

    /** 0xff where {@link #firstKey} has a digit after the prefix, and otherwise 0. */
    private final byte[] digitMask;

    private HexKeys(byte[] array, int firstKeyAt, int keyLength, int prefixLength) {
        this.keyLength = keyLength;
        this.prefixLength = prefixLength;
        this.firstKey = new byte[keyLength + Long.BYTES];
        this.digitMask = new byte[keyLength + Long.BYTES];
        System.arraycopy(array, firstKeyAt, firstKey, 0, keyLength);
        for (int i = prefixLength; i < keyLength; i++) {
            // Without branches, because digits and letters alternate at random.
            int isDigit = ((char) (firstKey[i] - '0') - 10) | ((char) (firstKey[i] - 'a') - 6);
            digitMask[i] = (byte) (isDigit >> 31);
        }
    }

    /**
     * Packs the well-formed data page in {@code page[0, length)}.
     *
     * @param prefixLength the length of a prefix that all keys of the page share
     * @param out has at least {@link #EXTRA_LENGTH} bytes more than the page
     * @return the length of the packed page, or -1 if the format cannot express this page
     */
    public static int pack(byte[] page, int length, int prefixLength, byte[] out) {
        int keyLength = page[1]; // The first entry shares nothing. This is negative for a key of over 127 bytes.
        int numbersLength = keyLength < 1 ? -1 : numbersLength(Words.getLong(page, 2));
        if (numbersLength < 0) {
            return -1;
        }
        HexKeys keys = new HexKeys(page, 2 + numbersLength, keyLength, prefixLength);
        out[0] = (byte) keyLength;
        out[1] = (byte) prefixLength;
        System.arraycopy(keys.firstKey, 0, out, FIRST_KEY_AT, keyLength);
        int restartsLength = (int) restartsLength(page, length);
        int end = keys.packEntries(page, length - restartsLength, out);
        if (end < 0) {
            return -1;
        }
        System.arraycopy(page, length - restartsLength, out, end, restartsLength);
        return end + restartsLength;
    }

    /** Returns the end of the packed entries in {@code out}, or -1 if an entry cannot be packed. */
    private int packEntries(byte[] page, int entriesEnd, byte[] out) {
        int to = FIRST_KEY_AT + keyLength;
        for (int at = 0; at < entriesEnd; ) {
            int shared = page[at];
            long numbers = Words.getLong(page, at + 2);
            int numbersLength = numbersLength(numbers);
            if (shared < 0 || shared + page[at + 1] != keyLength || page[at + 1] < 0 || numbersLength < 0) {
                return -1;
            }
            out[to] = (byte) shared;
            Words.setLong(out, to + 1, numbers);
            to += 1 + numbersLength;

            int keyAt = at + 2 + numbersLength - shared; // Where the key would begin if it were complete.
            int first = Math.max(shared, prefixLength);
            for (int i = first; i < keyLength; i += Long.BYTES) {
                long text = Words.getLong(page, keyAt + i);
                int digits = toDigits(text);
                int bytesAfterKey = Math.max(0, i + Long.BYTES - keyLength);
                if (((toText(digits, i) ^ text) << (Byte.SIZE * bytesAfterKey)) != 0) {
                    return -1;
                }
                Words.setInt(out, to + (i - first) / 2, digits & (-1 >>> (4 * bytesAfterKey)));
            }
            to += (keyLength - first + 1) / 2;

            int valueLength = valueLength(numbers);
            System.arraycopy(page, keyAt + keyLength, out, to, valueLength);
            to += valueLength;
            at = keyAt + keyLength + valueLength;
        }
        return to;
    }

    /**
     * Unpacks the page in {@code in[from, end)} to {@code page[0, pageLength)}. As with LZ4, the result may still be a
     * malformed page.
     *
     * @throws CorruptionException if the input is not a packed page, or unpacks to another length
     */
    public static void unpack(byte[] in, int from, int end, byte[] page, int pageLength) throws CorruptionException {
        if (end - from < FIRST_KEY_AT + 2 * Integer.BYTES) {
            throw corrupt("has only " + (end - from) + " bytes");
        }
        int keyLength = in[from] & 0xff;
        int prefixLength = in[from + 1] & 0xff;
        int entriesAt = from + FIRST_KEY_AT + keyLength;
        long restartsLength = restartsLength(in, end);
        if (keyLength > KEY_LENGTH_MAX
                || prefixLength > keyLength
                || restartsLength < 2 * Integer.BYTES
                || restartsLength > Math.min(end - entriesAt, pageLength)) {
            throw corrupt("has keys of " + keyLength + " bytes, a prefix of " + prefixLength + ", and " + restartsLength
                    + " bytes of restarts");
        }
        int entriesEnd = end - (int) restartsLength;
        int pageEntriesEnd = pageLength - (int) restartsLength;
        new HexKeys(in, from + FIRST_KEY_AT, keyLength, prefixLength)
                .unpackEntries(in, entriesAt, entriesEnd, page, pageEntriesEnd);
        System.arraycopy(in, entriesEnd, page, pageEntriesEnd, (int) restartsLength);
    }

    private void unpackEntries(byte[] in, int from, int end, byte[] page, int pageEnd) throws CorruptionException {
        int to = 0;
        for (int at = from; at < end; ) {
            int shared = in[at] & 0xff;
            long numbers = Words.getLong(in, at + 1);
            int numbersLength = numbersLength(numbers);
            int valueLength = valueLength(numbers);
            int first = Math.max(shared, prefixLength);
            int digitsAt = at + 1 + numbersLength;
            int valueAt = digitsAt + (keyLength - first + 1) / 2;
            int keyAt = to + 2 + numbersLength - shared; // Where the key would begin if it were complete.
            int next = keyAt + keyLength + valueLength;
            if (shared > keyLength || numbersLength < 0 || valueAt + valueLength > end || next > pageEnd) {
                throw corrupt("has a malformed or overlong entry for byte " + to);
            }
            page[to] = (byte) shared;
            page[to + 1] = (byte) (keyLength - shared);
            Words.setLong(page, to + 2, numbers);
            if (shared < prefixLength) {
                System.arraycopy(firstKey, shared, page, keyAt + shared, prefixLength - shared);
            }
            for (int i = first; i < keyLength; i += Long.BYTES, digitsAt += Integer.BYTES) {
                Words.setLong(page, keyAt + i, toText(Words.getInt(in, digitsAt), i));
            }
            System.arraycopy(in, valueAt, page, keyAt + keyLength, valueLength);
            at = valueAt + valueLength;
            to = next;
        }
        if (to != pageEnd) {
            throw corrupt("unpacks to " + to + " bytes of entries, expected " + pageEnd);
        }
    }

    /** Returns the length of the restart offsets and their count, which end a page in both forms. */
    private static long restartsLength(byte[] page, int end) {
        return Integer.BYTES * (1L + Integer.reverseBytes(Words.getInt(page, end - Integer.BYTES)));
    }

    /**
     * Returns the number of bytes in the two varints with which a word begins, the value's length and the sequence.
     * Returns -1 if the first has more than two bytes, or the second does not end in the word.
     */
    private static int numbersLength(long numbers) {
        long lastBytes = ~numbers & HIGH_BITS;
        long afterFirst = lastBytes & (lastBytes - 1);
        return (lastBytes & 0xffff) == 0 || afterFirst == 0 ? -1 : 1 + (Long.numberOfTrailingZeros(afterFirst) >>> 3);
    }

    /** Decodes the varint of one or two bytes with which a word begins. */
    private static int valueLength(long numbers) {
        int low = (int) numbers & 0x7f;
        return (numbers & 0x80) == 0 ? low : low | (((int) numbers & 0x7f00) >>> 1);
    }

    /** Converts eight characters to four bits each. A letter has bit 6 set, and its low half is 9 below its value. */
    private static int toDigits(long text) {
        long digits = ((text & LOW_HALVES) + 9 * ((text >>> 6) & ONES)) & LOW_HALVES;
        digits = (digits | digits >>> 4) & 0x00ff_00ff_00ff_00ffL;
        digits = (digits | digits >>> 8) & 0x0000_ffff_0000_ffffL;
        return (int) (digits | digits >>> 16);
    }

    /** Converts eight digits to the bytes of a key from a position on. Adding 6 to a letter's value sets bit 4. */
    private long toText(int digits, int position) {
        long text = Integer.toUnsignedLong(digits);
        text = (text | text << 16) & 0x0000_ffff_0000_ffffL;
        text = (text | text << 8) & 0x00ff_00ff_00ff_00ffL;
        text = (text | text << 4) & LOW_HALVES;
        text += '0' * ONES + ('a' - '0' - 10) * (((text + 6 * ONES) >>> 4) & ONES);
        long mask = Words.getLong(digitMask, position);
        return (text & mask) | (Words.getLong(firstKey, position) & ~mask);
    }

    private static CorruptionException corrupt(String problem) {
        return new CorruptionException("page", 0, 0, "a page with hexadecimal keys " + problem);
    }
}
