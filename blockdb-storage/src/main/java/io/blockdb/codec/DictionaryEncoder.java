package io.blockdb.codec;

import static io.blockdb.codec.Dictionary.ALIGNING_LENGTH;
import static io.blockdb.codec.Dictionary.END;

/**
 * Codes values with a {@link Dictionary}. It has about 80 KB of tables, which readers do not need.
 *
 * <p>Threading: immutable.
 */
public final class DictionaryEncoder {
    /** The room in bytes that {@link #encode} needs for any value: 12 bits for each byte and the end, and the slack. */
    public static final int OUTPUT_LENGTH = 3 * Dictionary.VALUE_LENGTH_MAX / 2 + 2 + Dictionary.SLACK;

    private final Dictionary dictionary;
    private final PhraseFinder finder;

    /** For each symbol, its code in bits 4 and up, and the code's length in bits 0 to 3. */
    private final int[] codes;

    public DictionaryEncoder(Dictionary dictionary) {
        this.dictionary = dictionary;
        this.finder = new PhraseFinder(dictionary.phrases());
        this.codes = dictionary.codes();
        for (int symbol = 0; symbol < codes.length; symbol++) {
            codes[symbol] = codes[symbol] << 4 | dictionary.codeLength(symbol);
        }
    }

    public Dictionary dictionary() {
        return dictionary;
    }

    /**
     * Codes the value in {@code in[from, end)}, which has at most {@link Dictionary#VALUE_LENGTH_MAX} bytes.
     *
     * @param out has {@link #OUTPUT_LENGTH} bytes from {@code outAt} on
     * @return the end of the coded value in {@code out}
     */
    public int encode(byte[] in, int from, int end, byte[] out, int outAt) {
        int to = outAt;
        // The bits from byte "to" on. Between symbols there are fewer than 8.
        long pending = 0;
        int count = 0;
        for (int at = from; at < end; ) {
            int symbol = finder.symbolAt(in, at, end);
            int length = finder.length(symbol);
            at += length;
            pending |= (long) (codes[symbol] >>> 4) << count;
            count += codes[symbol] & 0xf;
            if (length >= ALIGNING_LENGTH) {
                count = (count + 7) & ~7;
            }
            Words.setLong(out, to, pending);
            to += count >>> 3;
            pending >>>= count & ~7;
            count &= 7;
        }
        Words.setLong(out, to, pending | (long) (codes[END] >>> 4) << count);
        return to + (count + (codes[END] & 0xf) + 7) / Byte.SIZE;
    }
}
