package io.blockdb.db.index;

import io.blockdb.db.find.IndexKeys;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * An entry of a {@link FieldIndex}.
 *
 * <p>Threading: immutable, if nobody changes the arrays.
 */
final class FieldEntry {
    /** By key; the newest entry of a key comes first. */
    private static final Comparator<FieldEntry> ORDER = (a, b) -> {
        int order = Arrays.compareUnsigned(a.pair.head(), b.pair.head());
        order = order != 0 ? order : Arrays.compareUnsigned(a.pair.tail(), b.pair.tail());
        return order != 0 ? order : Long.compare(b.sequence, a.sequence);
    };

    private static final int NUMBER_BITS = 20;
    private static final long NUMBER = (1L << NUMBER_BITS) - 1;

    /** Memory of the objects of an entry, while it is sorted. */
    private static final int OVERHEAD = 120;

    private final IndexKeys.Pair pair;
    private final long sequence;

    /**
     * The second to ninth byte of the key as a number. The first byte is left out: where it differs, the second one
     * does too, in the same direction ({@link IndexKeys}).
     */
    private final long beginning;

    /** @param sequence of the entry of the ledger for which it stands */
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
        this.beginning = first;
    }

    /** The key, in a new array. */
    byte[] key() {
        return pair.key();
    }

    long sequence() {
        return sequence;
    }

    byte[] value() {
        return pair.value();
    }

    /** An upper bound for its size in a buffer, in a memtable and in a file. */
    int bytes() {
        return OVERHEAD + pair.head().length + pair.tail().length + pair.value().length;
    }

    /**
     * The entries in order. Sorts numbers that are made of the beginnings and of the places of the entries,
     * and then compares only keys that begin alike. This takes a quarter of the time of comparing all keys.
     */
    static FieldEntry[] sorted(List<FieldEntry> entries) {
        FieldEntry[] all = entries.toArray(new FieldEntry[0]);
        if (all.length > NUMBER) {
            Arrays.sort(all, ORDER);
            return all;
        }
        long same = -1;
        long any = 0;
        for (FieldEntry entry : all) {
            same &= entry.beginning;
            any |= entry.beginning;
        }
        int common = Math.min(Long.numberOfLeadingZeros(same ^ any), Long.SIZE - 1);
        long[] numbers = new long[all.length];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = (all[i].beginning << common & ~NUMBER | i) ^ Long.MIN_VALUE;
        }
        Arrays.sort(numbers);
        FieldEntry[] sorted = new FieldEntry[all.length];
        int begin = 0;
        for (int i = 0; i < numbers.length; i++) {
            sorted[i] = all[(int) (numbers[i] & NUMBER)];
            if (numbers[i] >> NUMBER_BITS != numbers[begin] >> NUMBER_BITS) {
                Arrays.sort(sorted, begin, i, ORDER);
                begin = i;
            }
        }
        Arrays.sort(sorted, begin, sorted.length, ORDER);
        return sorted;
    }
}
