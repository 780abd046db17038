package io.blockdb.io;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import java.util.BitSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * A set of sequence numbers, stored as a sparse bitmap with pages of 4,096 bits. Dense ranges take little more than one
 * bit per element.
 *
 * <p>Threading: not thread-safe.
 */
public final class SequenceSet {
    /** The sentinel that {@link #next} returns if the set has no further element. */
    public static final long NONE = Long.MAX_VALUE;

    private static final int PAGE = 4096;
    private static final int SHOWN = 10;
    private static final int ENCODED_PAGES_MAX = 256;

    private final NavigableMap<Long, BitSet> pages = new TreeMap<>();
    private long size;

    /** Adds a sequence number, and returns true if it was not already in the set. */
    public boolean add(long sequence) {
        if (contains(sequence)) {
            return false;
        }
        pages.computeIfAbsent(sequence / PAGE, page -> new BitSet()).set((int) (sequence % PAGE));
        size++;
        return true;
    }

    /** Removes a sequence number, and returns true if it was in the set. */
    public boolean remove(long sequence) {
        if (!contains(sequence)) {
            return false;
        }
        pages.computeIfPresent(sequence / PAGE, (page, bits) -> {
            bits.clear((int) (sequence % PAGE));
            return bits.isEmpty() ? null : bits;
        });
        size--;
        return true;
    }

    public void removeBelow(long end) {
        for (long sequence = next(0); sequence < end; sequence = next(sequence)) {
            remove(sequence);
        }
    }

    /** Returns a new set with all elements of this one, and leaves this set empty. */
    public SequenceSet drain() {
        SequenceSet all = new SequenceSet();
        all.pages.putAll(pages);
        all.size = size;
        pages.clear();
        size = 0;
        return all;
    }

    public boolean contains(long sequence) {
        BitSet bits = pages.get(sequence / PAGE);
        return bits != null && bits.get((int) (sequence % PAGE));
    }

    /** Returns the smallest element that is at least {@code from}, or {@link #NONE} if there is none. */
    public long next(long from) {
        for (Map.Entry<Long, BitSet> page : pages.tailMap(from / PAGE).entrySet()) {
            long first = page.getKey() * PAGE;
            int bit = page.getValue().nextSetBit((int) Math.max(0, from - first));
            if (bit >= 0) {
                return first + bit;
            }
        }
        return NONE;
    }

    /** Returns all elements in ascending order. */
    public LongStream stream() {
        return LongStream.iterate(next(0), sequence -> sequence != NONE, sequence -> next(sequence + 1));
    }

    /**
     * Serialises up to 256 pages of the bitmap, beginning with the page that covers {@code from}.
     *
     * @return the smallest later element that was not written, or {@link #NONE} if none remains
     */
    public long encodeSome(ByteWriter out, long from) {
        int left = ENCODED_PAGES_MAX;
        for (Map.Entry<Long, BitSet> page : pages.tailMap(from / PAGE).entrySet()) {
            if (left-- == 0) {
                return next(page.getKey() * PAGE);
            }
            out.varint(page.getKey()).sized(page.getValue().toByteArray());
        }
        return NONE;
    }

    /** Adds the bitmap pages that {@link #encodeSome} has written. The set must not contain any of those pages yet. */
    public void decode(ByteReader in) throws CorruptionException {
        while (in.remaining() > 0) {
            long page = in.varint();
            BitSet bits = BitSet.valueOf(in.sized());
            if (bits.isEmpty() || bits.length() > PAGE || pages.putIfAbsent(page, bits) != null) {
                throw in.corrupt(0, "page " + page + " of a set of sequences is empty, too long or repeated");
            }
            size += bits.cardinality();
        }
    }

    /** Lists the first ten elements and counts the others, for messages. */
    @Override
    public String toString() {
        return stream().limit(SHOWN).boxed().toList() + (size > SHOWN ? " and " + (size - SHOWN) + " more" : "");
    }

    public long size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }
}
