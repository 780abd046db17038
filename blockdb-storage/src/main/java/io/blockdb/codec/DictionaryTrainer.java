package io.blockdb.codec;

import static io.blockdb.codec.Dictionary.CODE_BITS_MAX;
import static io.blockdb.codec.Dictionary.END;
import static io.blockdb.codec.Dictionary.FIRST_PHRASE;
import static io.blockdb.codec.Dictionary.PHRASES_MAX;
import static io.blockdb.codec.Dictionary.PHRASE_BYTES_MAX;
import static io.blockdb.codec.Dictionary.PHRASE_LENGTH_MAX;
import static io.blockdb.codec.Dictionary.PHRASE_LENGTH_MIN;

import io.blockdb.base.CorruptionException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.IntStream;

/**
 * Trains a {@link Dictionary} on sample values. Its choices affect only the compression ratio, and are not part of the
 * format. The same samples always give the same dictionary.
 *
 * <ol>
 *   <li>Byte pair encoding proposes phrases. The samples begin as one token for each byte, and each round replaces the
 *       most frequent pairs of adjacent tokens by new tokens.
 *   <li>The samples are split as the encoder would split them, and the phrases that save the most bytes are kept.
 *   <li>They are split again with only those phrases, and the counts of the symbols give the code lengths.
 * </ol>
 *
 * <p>Threading: {@link #train} is thread-safe.
 */
public final class DictionaryTrainer {
    private static final int ROUNDS_MAX = 64;
    private static final int TOKENS_MAX = 4000;

    /** A pair must occur this often to be joined. */
    private static final int PAIR_COUNT_MIN = 6;

    /** A round joins the pairs that have more than this fraction of the highest count. */
    private static final double ROUND_FRACTION = 0.6;

    /**
     * A token of {@link #LONG_TOKEN} bytes or more joins only a neighbour that it has at least once in this many times.
     * Rarer variants of a phrase save little, and lengthen the encoder's hash chains.
     */
    private static final int VARIANTS_MAX = 5;

    private static final int LONG_TOKEN = 5;

    /** A run of this many decimal digits is taken for a number, date or time. */
    private static final int NUMBER_LENGTH_MIN = 4;

    /** The token that no phrase crosses. */
    private static final char BARRIER = END;

    /** The bytes that each token stands for. */
    private final List<byte[]> texts = new ArrayList<>();

    /** The samples, each followed by a {@link #BARRIER}. The first {@link #length} elements are valid. */
    private final char[] tokens;

    private int length;

    private DictionaryTrainer(List<byte[]> samples) {
        for (int token = 0; token <= BARRIER; token++) {
            texts.add(new byte[] {(byte) token});
        }
        tokens = new char[samples.stream().mapToInt(each -> 2 * each.length + 1).sum()];
        samples.forEach(this::append);
    }

    /**
     * Trains a dictionary. About 100 KB of samples are enough, and need up to 3 MB of memory.
     *
     * @throws CorruptionException if the result is not a valid dictionary, which would be a bug
     */
    public static Dictionary train(List<byte[]> samples) throws CorruptionException {
        DictionaryTrainer trainer = new DictionaryTrainer(samples);
        int rounds = 0;
        while (rounds < ROUNDS_MAX && trainer.joinFrequentPairs()) {
            rounds++;
        }
        List<byte[]> proposed = shortestFirst(trainer.texts.stream()
                .filter(text -> text.length >= PHRASE_LENGTH_MIN)
                .toList());
        List<byte[]> phrases = shortestFirst(mostUseful(proposed, countSymbols(proposed, samples)));
        return Dictionary.of(phrases, codeLengths(countSymbols(phrases, samples)));
    }

    /**
     * Appends the tokens of a sample, with barriers around each number. Times and counters move on, so a phrase that
     * included the beginning of one would soon match nothing.
     */
    private void append(byte[] sample) {
        for (int at = 0; at < sample.length; ) {
            int end = numberEnd(sample, at);
            if (end - at >= NUMBER_LENGTH_MIN) {
                tokens[length++] = BARRIER;
                while (at < end) {
                    tokens[length++] = (char) sample[at++];
                }
                tokens[length++] = BARRIER;
            } else {
                tokens[length++] = (char) (sample[at++] & 0xff);
            }
        }
        tokens[length++] = BARRIER;
    }

    /** Returns the end of the digits at a position. After four of them, the punctuation of RFC 3339 counts too. */
    private static int numberEnd(byte[] sample, int from) {
        int at = from;
        while (at < sample.length
                && ((sample[at] >= '0' && sample[at] <= '9')
                        || (at - from >= NUMBER_LENGTH_MIN && "-:T.".indexOf(sample[at]) >= 0))) {
            at++;
        }
        return at;
    }

    /** Runs one round of byte pair encoding. Returns whether it has joined any pair. */
    private boolean joinFrequentPairs() {
        int[] tokenCounts = new int[texts.size()];
        PairTable pairs = new PairTable(length);
        int[] pairCounts = new int[pairs.slots()];
        for (int at = 0; at + 1 < length; at++) {
            tokenCounts[tokens[at]]++;
            pairCounts[pairs.slotOf(tokens[at], tokens[at + 1])]++;
        }
        int highest = 0;
        for (int slot = 0; slot < pairCounts.length; slot++) {
            int count = pairCounts[slot];
            if (count >= PAIR_COUNT_MIN && mayJoin(pairs.left(slot), pairs.right(slot), count, tokenCounts)) {
                highest = Math.max(highest, count);
            } else {
                pairCounts[slot] = 0;
            }
        }
        int[] newTokens = pairCounts; // Overwritten in place, because it is the largest array.
        for (int slot = 0; slot < pairCounts.length; slot++) {
            boolean joins = pairCounts[slot] > ROUND_FRACTION * highest && texts.size() < TOKENS_MAX;
            newTokens[slot] = joins ? newToken(texts.get(pairs.left(slot)), texts.get(pairs.right(slot))) : 0;
        }
        replacePairs(pairs, newTokens);
        return texts.size() > tokenCounts.length;
    }

    private boolean mayJoin(int left, int right, int count, int[] tokenCounts) {
        int leftLength = texts.get(left).length;
        int rightLength = texts.get(right).length;
        return left != BARRIER
                && right != BARRIER
                && leftLength + rightLength <= PHRASE_LENGTH_MAX
                && (leftLength < LONG_TOKEN || count * VARIANTS_MAX >= tokenCounts[left])
                && (rightLength < LONG_TOKEN || count * VARIANTS_MAX >= tokenCounts[right]);
    }

    private int newToken(byte[] left, byte[] right) {
        texts.add(ByteBuffer.allocate(left.length + right.length)
                .put(left)
                .put(right)
                .array());
        return texts.size() - 1;
    }

    /** Replaces pairs from left to right. {@code newTokens} has the token for each slot's pair, or 0 to keep it. */
    private void replacePairs(PairTable pairs, int[] newTokens) {
        int kept = 0;
        for (int at = 0; at < length; ) {
            int joined = at + 1 < length ? newTokens[pairs.slotOf(tokens[at], tokens[at + 1])] : 0;
            tokens[kept++] = joined == 0 ? tokens[at] : (char) joined;
            at += joined == 0 ? 1 : 2;
        }
        length = kept;
    }

    private static List<byte[]> shortestFirst(List<byte[]> phrases) {
        return phrases.stream()
                .sorted(Comparator.comparingInt(phrase -> phrase.length))
                .toList();
    }

    /** Returns how often the encoder would use each symbol for the samples. */
    private static int[] countSymbols(List<byte[]> phrases, List<byte[]> samples) {
        PhraseFinder finder = new PhraseFinder(phrases);
        int[] counts = new int[FIRST_PHRASE + phrases.size()];
        for (byte[] sample : samples) {
            for (int at = 0; at < sample.length; ) {
                int symbol = finder.symbolAt(sample, at, sample.length);
                counts[symbol]++;
                at += finder.length(symbol);
            }
        }
        counts[END] = samples.size();
        return counts;
    }

    /** Chooses the phrases that save the most bytes, within the limits of the format. A code counts as two bytes. */
    private static List<byte[]> mostUseful(List<byte[]> phrases, int[] counts) {
        List<Integer> ranked = IntStream.range(0, phrases.size())
                .filter(i -> counts[FIRST_PHRASE + i] >= 2)
                .boxed()
                .sorted(Comparator.comparingInt(i -> -counts[FIRST_PHRASE + i] * (phrases.get(i).length - 2)))
                .toList();
        List<byte[]> chosen = new ArrayList<>();
        int bytes = 0;
        for (int i : ranked) {
            bytes += phrases.get(i).length;
            if (chosen.size() == PHRASES_MAX || bytes > PHRASE_BYTES_MAX) {
                break;
            }
            chosen.add(phrases.get(i));
        }
        return chosen;
    }

    /**
     * Returns the code lengths of a length-limited prefix code, in which even unseen symbols have a code. All begin at
     * the limit. The code that saves the most bits for the code space it takes is shortened, while space is left.
     */
    private static byte[] codeLengths(int[] counts) {
        byte[] lengths = new byte[counts.length];
        Arrays.fill(lengths, (byte) CODE_BITS_MAX);
        PriorityQueue<Integer> best =
                new PriorityQueue<>(Comparator.comparingLong(symbol -> -((long) counts[symbol] << lengths[symbol])));
        IntStream.range(0, counts.length).forEach(best::add);
        int free = (1 << CODE_BITS_MAX) - counts.length;
        while (free > 0 && !best.isEmpty()) {
            int symbol = best.remove();
            int cost = 1 << (CODE_BITS_MAX - lengths[symbol]);
            if (cost <= free && lengths[symbol] > 1) {
                free -= cost;
                lengths[symbol]--;
                best.add(symbol);
            }
        }
        return lengths;
    }

    /** Numbers the distinct pairs of tokens by their slots in a hash table with linear probing. */
    private static final class PairTable {
        /** The complement of {@code left << 16 | right}, so that 0 is a free slot. */
        private final int[] keys;

        /** Creates a table that has more slots than pairs. */
        PairTable(int pairsMax) {
            keys = new int[2 * Integer.highestOneBit(pairsMax + pairsMax / 4 + 1)];
        }

        int slots() {
            return keys.length;
        }

        /** Returns the slot of a pair, and adds the pair if it is new. */
        int slotOf(int left, int right) {
            int key = ~(left << 16 | right);
            int slot = (key * 0x9e37_79b1) >>> (Integer.numberOfLeadingZeros(keys.length) + 1);
            while (keys[slot] != key && keys[slot] != 0) {
                slot = (slot + 1) & (keys.length - 1);
            }
            keys[slot] = key;
            return slot;
        }

        int left(int slot) {
            return ~keys[slot] >>> 16;
        }

        int right(int slot) {
            return ~keys[slot] & 0xffff;
        }
    }
}
