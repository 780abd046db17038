package io.blockdb.db.verify;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Order-independent sums of {@link EntryHash}es, one for each of up to 4096 ranges of sequences. Two sets of entries
 * are equal if all their sums are. Otherwise the sums show in which ranges the sets differ.
 *
 * <p>Threading: not thread-safe.
 */
final class EntrySums {
    private static final int RANGES_MAX = 4096;

    /** The exclusive upper bound of the sequences that callers may add. */
    private final long end;

    private final int shift;
    private final long[] high;
    private final long[] low;
    private final long[] count;

    EntrySums(long end) {
        this.end = end;
        int bits = 0;
        while (end >> bits >= RANGES_MAX) {
            bits++;
        }
        this.shift = bits;
        int ranges = (int) (end >> bits) + 1;
        this.high = new long[ranges];
        this.low = new long[ranges];
        this.count = new long[ranges];
    }

    long end() {
        return end;
    }

    void add(long sequence, EntryHash hash) {
        int at = rangeIndex(sequence);
        count[at]++;
        high[at] += hash.high();
        low[at] += hash.low();
    }

    int rangeIndex(long sequence) {
        return (int) (sequence >> shift);
    }

    /** Returns the first sequence of the range with this index. */
    long begin(int range) {
        return (long) range << shift;
    }

    /** Adds these sums to {@code other}, which must have the same end, and resets them to zero. */
    void moveTo(EntrySums other) {
        for (int i = 0; i < count.length; i++) {
            other.count[i] += count[i];
            other.high[i] += high[i];
            other.low[i] += low[i];
        }
        Stream.of(count, high, low).forEach(sums -> Arrays.fill(sums, 0));
    }

    void encode(ByteWriter out) {
        for (int i = 0; i < count.length; i++) {
            out.varint(count[i]);
            if (count[i] > 0) {
                out.i64(high[i]).i64(low[i]);
            }
        }
    }

    /** Reads sums that {@link #encode} wrote from an instance with the same end. This instance must be empty. */
    void decode(ByteReader in) throws CorruptionException {
        for (int i = 0; i < count.length; i++) {
            count[i] = in.varint();
            if (count[i] > 0) {
                high[i] = in.i64();
                low[i] = in.i64();
            }
        }
    }

    /** Returns the indexes of the ranges whose sums differ from those in {@code other}, in ascending order. */
    List<Integer> differing(EntrySums other) {
        List<Integer> differing = new ArrayList<>();
        for (int i = 0; i < count.length; i++) {
            if (count[i] != other.count[i] || high[i] != other.high[i] || low[i] != other.low[i]) {
                differing.add(i);
            }
        }
        return differing;
    }
}
