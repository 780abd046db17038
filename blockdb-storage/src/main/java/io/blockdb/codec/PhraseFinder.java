package io.blockdb.codec;

import static io.blockdb.codec.Dictionary.FIRST_PHRASE;
import static io.blockdb.codec.Dictionary.PHRASE_LENGTH_MIN;

import java.util.Arrays;
import java.util.List;

/**
 * Splits values into symbols by greedy longest match. Phrases are chained in a hash table by their first four bytes.
 *
 * <p>Threading: immutable.
 */
final class PhraseFinder {
    private static final int HASH_BITS = 14;

    private final byte[][] phrases;

    /** For each hash, the symbol of the longest phrase that has it, or 0. */
    private final short[] heads = new short[1 << HASH_BITS];

    /**
     * For each phrase's symbol: the phrase's last four bytes in bits 32 to 63, the next symbol of its chain or 0 in
     * bits 8 to 31, and its length in bits 0 to 7. So a search rejects most phrases without reading them.
     */
    private final long[] links;

    /** Creates a finder for phrases in the order of their symbols. It finds the longest if they are shortest first. */
    PhraseFinder(List<byte[]> phrases) {
        this.phrases = phrases.toArray(byte[][]::new);
        this.links = new long[FIRST_PHRASE + phrases.size()];
        for (int symbol = FIRST_PHRASE; symbol < links.length; symbol++) {
            byte[] phrase = this.phrases[symbol - FIRST_PHRASE];
            int hash = hash(phrase, 0);
            long tail = Words.getInt(phrase, phrase.length - Integer.BYTES);
            links[symbol] = (tail << Integer.SIZE) | ((long) heads[hash] << 8) | phrase.length;
            heads[hash] = (short) symbol;
        }
    }

    private static int hash(byte[] in, int at) {
        return (Words.getInt(in, at) * 0x9e37_79b1) >>> (Integer.SIZE - HASH_BITS);
    }

    /** Returns the symbol with which {@code in[at, end)} begins: the longest phrase, or else the first byte. */
    int symbolAt(byte[] in, int at, int end) {
        int symbol = end - at < PHRASE_LENGTH_MIN ? 0 : heads[hash(in, at)];
        while (symbol != 0) {
            long link = links[symbol];
            int length = (int) link & 0xff;
            if (length <= end - at
                    && Words.getInt(in, at + length - Integer.BYTES) == (int) (link >>> Integer.SIZE)
                    && Arrays.equals(phrases[symbol - FIRST_PHRASE], 0, length, in, at, at + length)) {
                return symbol;
            }
            symbol = (int) link >>> 8;
        }
        return in[at] & 0xff;
    }

    /** Returns the number of bytes that a result of {@link #symbolAt} stands for. */
    int length(int symbol) {
        return symbol < FIRST_PHRASE ? 1 : (int) links[symbol] & 0xff;
    }
}
