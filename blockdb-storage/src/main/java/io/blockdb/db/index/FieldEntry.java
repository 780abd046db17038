package io.blockdb.db.index;

import io.blockdb.db.find.IndexKeys;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * An entry of a secondary index ({@link FieldIndex}) that is buffered for sorting: a key, a value, and the sequence of
 * the ledger entry from which they were derived.
 *
 * <p>Threading: immutable, provided that nobody changes the arrays.
 */
final class FieldEntry {
    /** Orders entries by ascending key, and then by descending sequence. */
    private static final Comparator<FieldEntry> ORDER = (a, b) -> {
        int order = Arrays.compareUnsigned(a.pair.head(), b.pair.head());
        order = order != 0 ? order : Arrays.compareUnsigned(a.pair.tail(), b.pair.tail());
        return order != 0 ? order : Long.compare(b.sequence, a.sequence);
    };

    private static final int POSITION_BITS = 20;
    private static final long POSITION_MASK = (1L << POSITION_BITS) - 1;

    /** The estimated heap bytes of an entry's objects while it is sorted, without its key and value. */
    private static final int OVERHEAD = 120;

    private final IndexKeys.Pair pair;
    private final long sequence;

    /**
     * An abbreviated key for fast sorting: the second to ninth byte of the key, as a number. The first byte is omitted,
     * because where it differs, the second one does too, in the same direction ({@link IndexKeys}).
     */
    private final long abbreviatedKey;

    /**
     * Creates an entry.
     *
     * @param sequence the sequence of the ledger entry that is indexed
     */
    FieldEntry(IndexKeys.Pair pair, long sequence) {
        this.pair = pair;
        this.sequence = sequence;
        byte[] head = pair.head();
        byte[] tail = pair.tail();
        long first = 0;
        for (int i = 1; i <= Long.BYTES; i++) {
            int next = i < head.length ? head[i] : i - head.length < tail.length ? tail[i - head.length] : 0;
            first = first << Byte.SIZE | (next & 0xff);
        }
        this.abbreviatedKey = first;
    }

    /** Returns the key in a new array. */
    byte[] key() {
        return pair.key();
    }

    long sequence() {
        return sequence;
    }

    byte[] value() {
        return pair.value();
    }

    /** Returns an upper bound for the bytes that the entry takes in a buffer, a memtable or an SSTable. */
    int bytes() {
        return OVERHEAD + pair.head().length + pair.tail().length + pair.value().length;
    }

    /**
     * Returns the entries sorted by key and descending sequence. It first sorts primitive longs that combine each
     * abbreviated key with the entry's position, and then compares full keys only among ties. This takes a quarter of
     * the time of comparing all keys.
     */
    static FieldEntry[] sorted(List<FieldEntry> entries) {
        FieldEntry[] all = entries.toArray(new FieldEntry[0]);
        if (all.length > POSITION_MASK) {
            Arrays.sort(all, ORDER);
            return all;
        }
        long same = -1;
        long any = 0;
        for (FieldEntry entry : all) {
            same &= entry.abbreviatedKey;
            any |= entry.abbreviatedKey;
        }
        int common = Math.min(Long.numberOfLeadingZeros(same ^ any), Long.SIZE - 1);
        long[] sortKeys = new long[all.length];
        for (int i = 0; i < sortKeys.length; i++) {
            sortKeys[i] = (all[i].abbreviatedKey << common & ~POSITION_MASK | i) ^ Long.MIN_VALUE;
        }
        Arrays.sort(sortKeys);
        FieldEntry[] sorted = new FieldEntry[all.length];
        int begin = 0;
        for (int i = 0; i < sortKeys.length; i++) {
            sorted[i] = all[(int) (sortKeys[i] & POSITION_MASK)];
            if (sortKeys[i] >> POSITION_BITS != sortKeys[begin] >> POSITION_BITS) {
                Arrays.sort(sorted, begin, i, ORDER);
                begin = i;
            }
        }
        Arrays.sort(sorted, begin, sorted.length, ORDER);
        return sorted;
    }
}
