package io.blockdb.manifest;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Maps each table's expiry times to approximate ranges of sequences, to find the entries that expire in a period. An
 * expiry writes no entry, so without this index a diff between two snapshots would have to read the whole table.
 *
 * <p>A table's expiry times are grouped into at most {@value #BUCKETS_MAX} buckets, by dropping their lowest bits. Each
 * bucket has one span of sequences that contains all its entries.
 *
 * <p>Threading: thread-safe.
 */
public final class ExpiryIndex {
    private static final int BUCKETS_MAX = 512;

    @GuardedBy("this")
    private final Map<TableName, TimeBuckets> tables = new TreeMap<>();

    /** The range of sequences from {@code first} (inclusive) to {@code end} (exclusive). */
    public record Span(long first, long end) {
        public long length() {
            return end - first;
        }

        private Span union(Span other) {
            return new Span(Math.min(first, other.first), Math.max(end, other.end));
        }

        /**
         * Normalises spans: returns ascending, disjoint spans that cover the same sequences, except those at or above
         * {@code before}.
         */
        public static List<Span> separate(List<Span> spans, long before) {
            List<Span> separate = new ArrayList<>();
            long reached = 0;
            for (Span span :
                    spans.stream().sorted(Comparator.comparingLong(Span::first)).toList()) {
                Span rest = new Span(Math.max(reached, span.first), Math.min(before, span.end));
                if (rest.length() > 0) {
                    separate.add(rest);
                    reached = rest.end;
                }
            }
            return separate;
        }
    }

    /**
     * The expiry buckets of one table.
     *
     * @param shift the number of low bits that are dropped from an expiry time to get its bucket
     * @param spans the span of sequences of each bucket
     */
    private record TimeBuckets(int shift, NavigableMap<Long, Span> spans) {
        TimeBuckets wider() {
            NavigableMap<Long, Span> wider = new TreeMap<>();
            spans.forEach((bucket, span) -> wider.merge(bucket >> 1, span, Span::union));
            return new TimeBuckets(shift + 1, wider);
        }
    }

    public synchronized void add(TableName table, long sequence, long expiresAt) {
        TimeBuckets buckets = tables.computeIfAbsent(table, unused -> new TimeBuckets(0, new TreeMap<>()));
        buckets.spans.merge(expiresAt >> buckets.shift, new Span(sequence, sequence + 1), Span::union);
        while (buckets.spans.size() > BUCKETS_MAX) {
            buckets = buckets.wider();
            put(table, buckets);
        }
        assert contains(table, sequence, expiresAt) : "sequence " + sequence + " of " + table;
    }

    private synchronized void put(TableName table, TimeBuckets buckets) {
        tables.put(table, buckets);
    }

    /**
     * Returns spans that include every entry of a table that expires between two times (inclusive, in microseconds
     * since the epoch). The spans may overlap, and include other entries.
     */
    public synchronized List<Span> spans(TableName table, long fromTime, long toTime) {
        TimeBuckets buckets = tables.get(table);
        return buckets == null || toTime < fromTime
                ? List.of()
                : List.copyOf(buckets.spans
                        .subMap(fromTime >> buckets.shift, true, toTime >> buckets.shift, true)
                        .values());
    }

    /**
     * Returns whether an entry's sequence lies in the span of its expiry time's bucket, so that {@link #spans} would
     * find it.
     */
    public synchronized boolean contains(TableName table, long sequence, long expiresAt) {
        TimeBuckets buckets = tables.get(table);
        Span span = buckets == null ? null : buckets.spans.get(expiresAt >> buckets.shift);
        return span != null && span.first <= sequence && sequence < span.end;
    }

    public synchronized ExpiryIndex copy() {
        ExpiryIndex copy = new ExpiryIndex();
        tables.forEach(
                (table, buckets) -> copy.put(table, new TimeBuckets(buckets.shift, new TreeMap<>(buckets.spans))));
        return copy;
    }

    /** Writes this index as the expiries section of the manifest ({@link ManifestFormat}). */
    synchronized void encode(ByteWriter out) {
        out.varint(tables.size());
        tables.forEach((table, buckets) -> {
            out.text(table.toString()).varint(buckets.shift).varint(buckets.spans.size());
            buckets.spans.forEach(
                    (bucket, span) -> out.varint(bucket).varint(span.first).varint(span.length()));
        });
    }

    static ExpiryIndex decode(ByteReader in) throws CorruptionException {
        ExpiryIndex index = new ExpiryIndex();
        for (long left = in.varint(); left > 0; left--) {
            TableName table = TableName.of(in.text());
            TimeBuckets buckets = new TimeBuckets(in.varint(Long.SIZE - 1, "dropped bits"), new TreeMap<>());
            for (int i = in.varint(BUCKETS_MAX, "number of buckets"); i > 0; i--) {
                long bucket = in.varint();
                long first = in.varint();
                buckets.spans.put(bucket, new Span(first, first + in.varint()));
            }
            index.put(table, buckets);
        }
        return index;
    }
}
