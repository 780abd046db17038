package io.blockdb.codec;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import java.util.Arrays;
import java.util.List;

/**
 * The phrases and the Huffman code with which small values are coded, and their table-driven decoder. The package
 * comment has the format. A dictionary is always parsed from its stored form, even right after training, so a value
 * that decodes correctly when it is written also does so when it is read.
 *
 * <p>Threading: immutable.
 */
public final class Dictionary {
    /** The length in bytes of the longest value that can be coded. */
    public static final int VALUE_LENGTH_MAX = 1024;

    /** The number of bytes after the end of their output that {@link #decode} and the encoder may overwrite. */
    public static final int SLACK = 16;

    static final int END = 256;
    static final int FIRST_PHRASE = 257;
    static final int CODE_BITS_MAX = 12;
    static final int PHRASES_MAX = 1000;
    static final int PHRASE_LENGTH_MIN = 4;
    static final int PHRASE_LENGTH_MAX = 255;

    /** The limit for the sum of the lengths of all phrases, in bytes. */
    static final int PHRASE_BYTES_MAX = 16 << 10;

    /** After a phrase of at least this many bytes, the next code begins at a whole byte. */
    static final int ALIGNING_LENGTH = 24;

    /** The number of codes that are certain to be in a word that was loaded from any bit position: 4 × 12 ≤ 57. */
    private static final int CODES_PER_WORD = 4;

    // The fields of an element of the decoding table.
    private static final int BITS_MASK = 0xf;
    private static final int LITERALS_SHIFT = 4;
    private static final int LITERALS_MASK = 0xf0;
    private static final int LITERALS_MAX = 3;

    /** The stored form, followed by {@link #SLACK} zeros. The decoder copies phrases from here. */
    private final byte[] stored;

    /** The offset in {@link #stored} of the code length of symbol 0. */
    private final int codeLengthsAt;

    /**
     * The decoding table, indexed by the next 12 bits of the input. An element is 0 if no code begins with those bits.
     *
     * <pre>
     *   bits 0 to 3    the number of input bits that the element consumes
     *   bits 4 to 7    the number of literal bytes that it yields, 1 to 3; 0 for a phrase or the end symbol
     *   bits 8 to 31   those bytes. Otherwise 8 bits for the phrase's length, 0 at the end, and 16 for its offset
     * </pre>
     */
    private final int[] table = new int[1 << CODE_BITS_MAX];

    private Dictionary(byte[] bytes, int codeLengthsAt) {
        this.stored = Arrays.copyOf(bytes, bytes.length + SLACK);
        this.codeLengthsAt = codeLengthsAt;
        int[] codes = codes();
        int phraseAt = Short.BYTES;
        for (int symbol = 0; symbol < codes.length; symbol++) {
            int element = codeLength(symbol);
            if (symbol < END) {
                element |= symbol << 8 | 1 << LITERALS_SHIFT;
            } else if (symbol > END) {
                int length = stored[phraseAt++] & 0xff;
                element |= phraseAt << 16 | length << 8;
                phraseAt += length;
            }
            for (int bits = codes[symbol]; bits < table.length; bits += 1 << codeLength(symbol)) {
                table[bits] = element;
            }
        }
        joinLiterals();
    }

    /** Parses and checks the stored form of a dictionary. */
    public static Dictionary parse(byte[] bytes) throws CorruptionException {
        ByteReader in = new ByteReader("dictionary", 0, bytes, 0, bytes.length);
        int phrases = in.u16();
        int phraseBytes = 0;
        for (int i = 0; i < phrases; i++) {
            int length = in.u8();
            if (length < PHRASE_LENGTH_MIN) {
                throw in.corrupt(1, "phrase " + i + " of a dictionary has only " + length + " bytes");
            }
            in.skip(length);
            phraseBytes += length;
        }
        if (phrases > PHRASES_MAX || phraseBytes > PHRASE_BYTES_MAX) {
            throw in.corrupt(0, "a dictionary of " + phrases + " phrases and " + phraseBytes + " bytes is too large");
        }
        int codeLengthsAt = in.position();
        int patterns = 0;
        for (int symbol = 0; symbol < FIRST_PHRASE + phrases; symbol++) {
            int bits = in.u8();
            if (bits < 1 || bits > CODE_BITS_MAX) {
                throw in.corrupt(1, "symbol " + symbol + " of a dictionary has a code of " + bits + " bits");
            }
            patterns += 1 << (CODE_BITS_MAX - bits);
        }
        if (patterns > 1 << CODE_BITS_MAX) {
            throw in.corrupt(0, "the code lengths of a dictionary are too short for a prefix code");
        }
        in.expectEnd("the code lengths of a dictionary");
        return new Dictionary(bytes, codeLengthsAt);
    }

    /** Creates a dictionary from its phrases, and the number of bits for each symbol. */
    static Dictionary of(List<byte[]> phrases, byte[] codeLengths) throws CorruptionException {
        ByteWriter out = new ByteWriter(1 << 12).u16(phrases.size());
        phrases.forEach(phrase -> out.u8(phrase.length).bytes(phrase));
        return parse(out.bytes(codeLengths).toBytes());
    }

    /** Returns the stored form. */
    public byte[] toBytes() {
        return Arrays.copyOf(stored, storedLength());
    }

    /** Returns the length of the stored form in bytes. */
    public int storedLength() {
        return stored.length - SLACK;
    }

    /** Returns the heap bytes of this object's arrays. */
    public int memoryBytes() {
        return stored.length + Integer.BYTES * table.length;
    }

    /** Returns the phrases in the order of their symbols. */
    List<byte[]> phrases() {
        byte[][] phrases = new byte[storedLength() - codeLengthsAt - FIRST_PHRASE][];
        for (int i = 0, at = Short.BYTES; i < phrases.length; i++) {
            int length = stored[at++] & 0xff;
            phrases[i] = Arrays.copyOfRange(stored, at, at + length);
            at += length;
        }
        return List.of(phrases);
    }

    int codeLength(int symbol) {
        return stored[codeLengthsAt + symbol];
    }

    /** Returns the canonical code of each symbol, with its first bit in the lowest position. */
    int[] codes() {
        int[] codes = new int[storedLength() - codeLengthsAt];
        int[] counts = new int[CODE_BITS_MAX + 1];
        for (int symbol = 0; symbol < codes.length; symbol++) {
            counts[codeLength(symbol)]++;
        }
        int[] next = new int[CODE_BITS_MAX + 1];
        for (int bits = 1; bits <= CODE_BITS_MAX; bits++) {
            next[bits] = (next[bits - 1] + counts[bits - 1]) << 1;
        }
        for (int symbol = 0; symbol < codes.length; symbol++) {
            int bits = codeLength(symbol);
            codes[symbol] = Integer.reverse(next[bits]++) >>> (Integer.SIZE - bits);
        }
        return codes;
    }

    /** Extends each literal in the table by the next ones, as far as their codes are within the same 12 bits. */
    private void joinLiterals() {
        int[] single = table.clone();
        for (int bits = 0; bits < table.length; bits++) {
            for (int count = 1; count < LITERALS_MAX && (single[bits] & LITERALS_MASK) != 0; count++) {
                int consumed = table[bits] & BITS_MASK;
                int next = single[bits >>> consumed];
                if ((next & LITERALS_MASK) == 0 || consumed + (next & BITS_MASK) > CODE_BITS_MAX) {
                    break;
                }
                table[bits] += ((next & 0xff00) << (Byte.SIZE * count)) + (next & 0xff);
            }
        }
    }

    /**
     * Decodes the value in {@code in[from, end)} to {@code out}, beginning at {@code outAt}. At least eight bytes must
     * follow the input, as they do in a page.
     *
     * @return the end of the value in {@code out}, or -1 if the value and {@link #SLACK} more bytes do not fit
     * @throws CorruptionException if the input is not exactly one value of at most {@link #VALUE_LENGTH_MAX} bytes
     */
    public int decode(byte[] in, int from, int end, byte[] out, int outAt) throws CorruptionException {
        int limit = Math.min(out.length - SLACK, outAt + VALUE_LENGTH_MAX);
        int to = outAt;
        long position = (long) Byte.SIZE * from;
        while (position < (long) Byte.SIZE * end) {
            long bits = Words.getLong(in, (int) (position >>> 3)) >>> (position & 7);
            for (int i = 0; i < CODES_PER_WORD; i++) {
                if (to > limit) {
                    return overflow(to - outAt);
                }
                int element = table[(int) bits & (table.length - 1)];
                bits >>>= element & BITS_MASK;
                position += element & BITS_MASK;
                if ((element & LITERALS_MASK) != 0) {
                    Words.setInt(out, to, element >>> 8);
                    to += (element & LITERALS_MASK) >>> LITERALS_SHIFT;
                    continue;
                }
                int length = (element >>> 8) & 0xff;
                int phrase = element >>> 16;
                if (length == 0) {
                    if (element == 0 || (position + 7) >>> 3 != end) {
                        throw corrupt("has an unknown code, or does not end in its last byte");
                    }
                    return to;
                }
                if (length <= SLACK) {
                    Words.setLong(out, to, Words.getLong(stored, phrase));
                    Words.setLong(out, to + Long.BYTES, Words.getLong(stored, phrase + Long.BYTES));
                } else if (length <= limit - to) {
                    System.arraycopy(stored, phrase, out, to, length);
                } else {
                    return overflow(to + length - outAt);
                }
                to += length;
                if (length >= ALIGNING_LENGTH) {
                    position = (position + 7) & ~7;
                    break;
                }
            }
        }
        throw corrupt("has no end symbol");
    }

    /** Handles a value whose first {@code length} bytes do not fit: either the output or the input is at fault. */
    private static int overflow(int length) throws CorruptionException {
        if (length > VALUE_LENGTH_MAX) {
            throw corrupt("has more than " + VALUE_LENGTH_MAX + " bytes");
        }
        return -1;
    }

    private static CorruptionException corrupt(String problem) {
        return new CorruptionException("value", 0, 0, "a coded value " + problem);
    }
}
