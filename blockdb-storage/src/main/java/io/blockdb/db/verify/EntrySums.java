package io.blockdb.db.verify;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Sums of {@link EntryHash}es, independent of the order of the entries. There is one sum for each of up to 4096 ranges
 * of sequences. Two sets of entries are equal if all their sums are. If not, the sums show in which ranges they differ.
 *
 * <p>Threading: one thread at a time.
 */
final class EntrySums {
    private static final int STRETCHES_MAX = 4096;

    /** Entries with this sequence or a greater one are not added. */
    private final long end;

    private final int shift;
    private final long[] high;
    private final long[] low;
    private final long[] count;

    EntrySums(long end) {
        this.end = end;
        int bits = 0;
        while (end >> bits >= STRETCHES_MAX) {
            bits++;
        }
        this.shift = bits;
        int stretches = (int) (end >> bits) + 1;
        this.high = new long[stretches];
        this.low = new long[stretches];
        this.count = new long[stretches];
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

    /** The first sequence of a range. */
    long begin(int stretch) {
        return (long) stretch << shift;
    }

    /** Adds these sums to others with the same end, and sets them to zero. */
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

    /** Reads what {@link #encode} has written for the same end. These sums must be zero. */
    void decode(ByteReader in) throws CorruptionException {
        for (int i = 0; i < count.length; i++) {
            count[i] = in.varint();
            if (count[i] > 0) {
                high[i] = in.i64();
                low[i] = in.i64();
            }
        }
    }

    /** The ranges that differ. */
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
