package io.blockdb.db.stateproofs;

import io.blockdb.proof.StateSearch.Leaf;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Sorts the records of a run by position, using abbreviated keys to avoid the CPU cache misses of comparing byte
 * arrays. It first sorts longs that hold each record's index and its first bytes after the common prefix. It then
 * compares full positions only to break ties.
 */
final class RecordSorter {
    static final Comparator<Leaf> BY_POSITION = (a, b) -> Arrays.compareUnsigned(a.position(), b.position());

    private RecordSorter() {}

    static List<Leaf> sorted(List<Leaf> records) {
        int shared = sharedLength(records);
        long indexMask = 2L * Integer.highestOneBit(records.size()) - 1;
        long[] numbers = new long[records.size()];
        Arrays.setAll(numbers, i -> (abbreviatedKey(records.get(i).position(), shared) & ~indexMask) | i);
        Arrays.sort(numbers);
        Leaf[] sorted = new Leaf[numbers.length];
        int begin = 0;
        for (int i = 0; i < numbers.length; i++) {
            sorted[i] = records.get((int) (numbers[i] & indexMask));
            if (((numbers[i] ^ numbers[begin]) & ~indexMask) != 0) {
                if (i - begin > 1) {
                    Arrays.sort(sorted, begin, i, BY_POSITION);
                }
                begin = i;
            }
        }
        Arrays.sort(sorted, begin, sorted.length, BY_POSITION);
        return Arrays.asList(sorted);
    }

    /** Returns the length of the prefix that all the records' positions have in common, in bytes. */
    private static int sharedLength(List<Leaf> records) {
        int shared = records.isEmpty() ? 0 : records.get(0).position().length;
        for (int i = 1; i < records.size() && shared > 0; i++) {
            int differs =
                    Arrays.mismatch(records.get(0).position(), records.get(i).position());
            shared = differs < 0 ? shared : Math.min(shared, differs);
        }
        return shared;
    }

    /**
     * Returns eight bytes of a position, starting at {@code from} and padded with zeros, as a signed long that sorts in
     * the same order.
     */
    private static long abbreviatedKey(byte[] position, int from) {
        long number = 0;
        for (int i = from; i < from + Long.BYTES; i++) {
            number = number << Byte.SIZE | (i < position.length ? position[i] & 0xff : 0);
        }
        return number ^ Long.MIN_VALUE;
    }
}
