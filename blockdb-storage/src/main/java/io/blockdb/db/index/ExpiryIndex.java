package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.EntryCursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Knows roughly where in the ledger the entries of a table are that expire at a time. An expiry writes nothing, so a list of
 * changes would otherwise have to read the whole table. It lives in memory: new entries are added as they come, and older
 * ones are read from the index once.
 *
 * <p>Threading: any thread.
 */
public final class ExpiryIndex {
    private static final int BUCKETS_MAX = 512;

    /** The sequences by the time of expiry, without its lowest {@link #shift} bits. */
    @GuardedBy("this")
    private NavigableMap<Long, Span> buckets = new TreeMap<>();

    @GuardedBy("this")
    private int shift;

    /** The first entry of the index that was not read yet; null once all are. A race only repeats some work. */
    private final AtomicReference<@Nullable Unread> unread =
            new AtomicReference<>(new Unread(new byte[1], Long.MAX_VALUE));

    private record Unread(byte[] key, long sequence) {}

    /** The sequences from {@code first} to before {@code end}. */
    public record Span(long first, long end) {
        public long length() {
            return end - first;
        }

        private Span union(Span other) {
            return new Span(Math.min(first, other.first), Math.max(end, other.end));
        }
    }

    synchronized void add(long sequence, long expiresAt) {
        buckets.merge(expiresAt >> shift, new Span(sequence, sequence + 1), Span::union);
        while (buckets.size() > BUCKETS_MAX) {
            NavigableMap<Long, Span> wider = new TreeMap<>();
            buckets.forEach((bucket, span) -> wider.merge(bucket >> 1, span, Span::union));
            buckets = wider;
            shift++;
        }
    }

    /** Whether it has all entries of the table. */
    public boolean isComplete() {
        return unread.get() == null;
    }

    /**
     * Reads some more of the older entries, and returns their number.
     *
     * @param entries a cursor of the table that is younger than this object
     */
    public long load(EntryCursor entries, long most) throws IOException {
        Unread start = unread.get();
        long count = 0;
        boolean there = start != null && entries.seek(start.key, start.sequence);
        for (; there && count < most; there = entries.next(), count++) {
            EntryCursor entry = entries.source();
            long expiresAt = IndexValue.decode(entry.valueArray(), entry.valueOffset(), entry.valueLength())
                    .expiresAt();
            if (expiresAt != 0) {
                add(entry.sequence(), expiresAt);
            }
        }
        unread.compareAndSet(start, there ? new Unread(entries.key(), entries.sequence()) : null);
        return count;
    }

    /** Ascending, separate spans that have all entries before a sequence which expire between two times. */
    public synchronized List<Span> spans(long fromTime, long toTime, long before) {
        List<Span> found =
                new ArrayList<>(buckets.subMap(fromTime >> shift, true, Math.max(fromTime, toTime) >> shift, true)
                        .values());
        found.sort(Comparator.comparingLong(Span::first));
        List<Span> separate = new ArrayList<>();
        long reached = 0;
        for (Span span : found) {
            Span rest = new Span(Math.max(reached, span.first), Math.min(before, span.end));
            if (rest.length() > 0) {
                separate.add(rest);
                reached = rest.end;
            }
        }
        return separate;
    }
}
