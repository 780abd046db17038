package io.blockdb.db.verify;

import io.blockdb.manifest.ExpiryIndex.Span;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Compares two sets of entries, given in any order, within some spans of sequences. It splits the spans into ranges,
 * and keeps the difference of the two sets' {@link EntryHash} sums for each. A second comparison can then take only the
 * ranges that differ, and split them more finely.
 *
 * <p>Threading: not thread-safe.
 */
final class RangeDifferences {
    private final long[] firsts;
    private final long[] ends;
    private final long[] high;
    private final long[] low;
    private final long[] count;

    /**
     * Splits the spans into ranges.
     *
     * @param spans ascending, and without overlap
     * @param ranges the approximate number of ranges; each span gets at least one
     */
    RangeDifferences(List<Span> spans, int ranges) {
        long length = spans.stream().mapToLong(Span::length).sum() / ranges + 1;
        List<Span> cut = new ArrayList<>();
        for (Span span : spans) {
            for (long first = span.first(); first < span.end(); first += length) {
                cut.add(new Span(first, Math.min(span.end(), first + length)));
            }
        }
        this.firsts = cut.stream().mapToLong(Span::first).toArray();
        this.ends = cut.stream().mapToLong(Span::end).toArray();
        this.high = new long[cut.size()];
        this.low = new long[cut.size()];
        this.count = new long[cut.size()];
    }

    /** Returns the index of the range that contains a sequence, or -1 if the sequence is not compared. */
    int rangeOf(long sequence) {
        int found = Arrays.binarySearch(firsts, sequence);
        int range = found >= 0 ? found : -found - 2;
        return range >= 0 && sequence < ends[range] ? range : -1;
    }

    /**
     * Adds an entry's hash to a range.
     *
     * @param sign 1 for an entry of the first set, and -1 for an entry of the second
     */
    void add(int range, EntryHash hash, int sign) {
        count[range] += sign;
        high[range] += sign * hash.high();
        low[range] += sign * hash.low();
    }

    /** Returns the ranges in which the sets differ, in ascending order. */
    List<Span> differing() {
        List<Span> differing = new ArrayList<>();
        for (int range = 0; range < firsts.length; range++) {
            if (count[range] != 0 || high[range] != 0 || low[range] != 0) {
                differing.add(new Span(firsts[range], ends[range]));
            }
        }
        return differing;
    }
}
