package io.blockdb.db.index;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.manifest.ExpiryIndex.Span;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An approximate set of sequences, stored as at most {@value #SPANS_MAX} ascending spans. It contains every sequence
 * that was added, and may contain others, because a full list closes the gap between two spans. It closes the gap that
 * is smallest relative to its distance from the newest sequence, so the newest part of the set stays exact.
 *
 * <p>Threading: not thread-safe.
 */
final class SpanList {
    static final int SPANS_MAX = 32;

    /** Two elements per span: its first sequence and its exclusive end. Spans neither overlap nor touch. */
    private long[] bounds = new long[4];

    private int size;

    /** Adds the sequences in {@code [first, end)}. */
    void add(long first, long end) {
        if (first >= end) {
            return;
        }
        // Find the spans [from, to) that overlap or touch the new one, which replaces them. Search backwards, because
        // most spans are added at the end.
        int to = size;
        while (to > 0 && firstOf(to - 1) > end) {
            to--;
        }
        int from = to;
        while (from > 0 && endOf(from - 1) >= first) {
            from--;
        }
        boolean joins = from < to;
        replace(from, to, joins ? Math.min(first, firstOf(from)) : first, joins ? Math.max(end, endOf(to - 1)) : end);
        if (size > SPANS_MAX) {
            closeSmallestGap();
        }
    }

    /** Adds the sequences of another list that are below {@code before}. */
    void addAll(SpanList other, long before) {
        for (int i = 0; i < other.size; i++) {
            add(other.firstOf(i), Math.min(before, other.endOf(i)));
        }
    }

    private void closeSmallestGap() {
        long newest = endOf(size - 1);
        int best = 0;
        double smallest = Double.MAX_VALUE;
        for (int i = 0; i + 1 < size; i++) {
            double gap = (double) (firstOf(i + 1) - endOf(i)) / (newest - endOf(i));
            if (gap < smallest) {
                smallest = gap;
                best = i;
            }
        }
        replace(best, best + 2, firstOf(best), endOf(best + 1));
    }

    private void replace(int from, int to, long first, long end) {
        assert (from == 0 || endOf(from - 1) < first) && (to == size || end < firstOf(to)) : first + " to " + end;
        int newSize = size - (to - from) + 1;
        if (2 * newSize > bounds.length) {
            bounds = Arrays.copyOf(bounds, Math.min(2 * bounds.length, 2 * (SPANS_MAX + 1)));
        }
        System.arraycopy(bounds, 2 * to, bounds, 2 * from + 2, 2 * (size - to));
        bounds[2 * from] = first;
        bounds[2 * from + 1] = end;
        size = newSize;
    }

    /**
     * Returns the first span that has a sequence at or above {@code from}, clipped to begin no earlier than that; null
     * if there is none.
     */
    @Nullable
    Span next(long from) {
        int found = firstEndingAfter(from);
        return found == size ? null : new Span(Math.max(from, firstOf(found)), endOf(found));
    }

    boolean contains(long sequence) {
        int found = firstEndingAfter(sequence);
        return found < size && firstOf(found) <= sequence;
    }

    /**
     * Returns the position of the first span that ends after a sequence, or the number of spans. Searches backwards,
     * because most queries are about the newest entries.
     */
    private int firstEndingAfter(long sequence) {
        int found = size;
        while (found > 0 && endOf(found - 1) > sequence) {
            found--;
        }
        return found;
    }

    private long firstOf(int span) {
        return bounds[2 * span];
    }

    private long endOf(int span) {
        return bounds[2 * span + 1];
    }

    /** Writes varints: the number of spans, and for each span its distance from the previous one and its length. */
    void encode(ByteWriter out) {
        out.varint(size);
        for (int i = 0; i < 2 * size; i++) {
            out.varint(bounds[i] - (i == 0 ? 0 : bounds[i - 1]));
        }
    }

    static SpanList decode(ByteReader in) throws CorruptionException {
        SpanList list = new SpanList();
        long end = 0;
        for (int left = in.varint(SPANS_MAX, "number of spans"); left > 0; left--) {
            long first = end + in.varint();
            end = first + in.varint();
            list.add(first, end);
        }
        return list;
    }
}
