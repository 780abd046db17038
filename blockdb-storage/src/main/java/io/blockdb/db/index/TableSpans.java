package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.manifest.ExpiryIndex.Span;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Records for each table the approximate ranges of sequences ("spans") that contain its entries. A table has no entry
 * outside its spans, so a scan skips the other parts of the ledger.
 *
 * <p>The spans grow with each entry that is inserted into the index. Sequences that this object has never seen are
 * <em>unknown</em>, and count as a span of every table. They are the part of the ledger that an older release or
 * another process has indexed.
 *
 * <p>Threading: only the committer may call {@link #add}. Any thread may call the other methods.
 */
public final class TableSpans {
    /** The sequence after the last one that was added. */
    private final AtomicLong end;

    /**
     * The table of the newest run of entries, which is not in {@link #tables} yet; null before the first entry. The
     * committer changes it while it holds this object's monitor.
     */
    private @Nullable TableName newest;

    @GuardedBy("this")
    private long newestFirst;

    @GuardedBy("this")
    private final Map<TableName, SpanList> tables = new HashMap<>();

    @GuardedBy("this")
    private final SpanList unknown = new SpanList();

    /**
     * The tables whose own spans also cover their entries in the {@link #unknown} ranges, so that their scans can
     * ignore those ranges.
     */
    @GuardedBy("this")
    private final Set<TableName> searched = new HashSet<>();

    /**
     * Creates empty spans.
     *
     * @param begin the first sequence that will be added. {@link #addEarlier} supplies the spans before it
     */
    TableSpans(long begin) {
        this.end = new AtomicLong(begin);
    }

    /**
     * Records that a table has an entry at a sequence. A sequence that is not above all earlier ones is ignored,
     * because it is already covered.
     */
    void add(TableName table, long sequence) {
        if (sequence == end.getPlain() && newest != null && table.equals(newest)) {
            end.setRelease(sequence + 1);
        } else {
            beginSpan(table, sequence);
        }
    }

    private synchronized void beginSpan(TableName table, long sequence) {
        if (sequence >= end.get()) {
            storeNewest();
            addUnknown(end.get(), sequence);
            newest = table;
            newestFirst = sequence;
            end.set(sequence + 1);
        }
    }

    /** Moves the newest run of entries into {@link #tables}, and returns the sequence after it. */
    @GuardedBy("this")
    private long storeNewest() {
        long known = end.get();
        if (newest != null && newestFirst < known) {
            spansOf(newest).add(newestFirst, known);
            newestFirst = known;
        }
        return known;
    }

    @GuardedBy("this")
    private SpanList spansOf(TableName table) {
        return tables.computeIfAbsent(table, unused -> new SpanList());
    }

    /** Records that any table may have entries in {@code [first, before)}. */
    synchronized void addUnknown(long first, long before) {
        if (first < before) {
            unknown.add(first, before);
            searched.clear();
        }
    }

    /**
     * Returns the first span at or after a sequence in which a table may have entries. There always is one, because
     * future sequences count as a span of every table.
     */
    synchronized Span next(TableName table, long from) {
        Span next = new Span(Math.max(from, storeNewest()), Long.MAX_VALUE);
        SpanList own = tables.get(table);
        next = earlier(next, own == null ? null : own.next(from));
        return earlier(next, searched.contains(table) ? null : unknown.next(from));
    }

    private static Span earlier(Span one, @Nullable Span other) {
        return other != null && other.first() < one.first() ? other : one;
    }

    /**
     * Returns a predicate that tests whether a scan of a table would visit a sequence. The predicate works on a copy of
     * the current spans, and takes no lock.
     */
    public synchronized LongPredicate coverage(TableName table) {
        long known = storeNewest();
        SpanList own = new SpanList();
        SpanList any = new SpanList();
        own.addAll(tables.getOrDefault(table, own), known);
        any.addAll(unknown, searched.contains(table) ? 0 : known);
        return sequence -> sequence >= known || own.contains(sequence) || any.contains(sequence);
    }

    /**
     * Returns whether a table's scan from a sequence would include unknown ranges, which a call of {@link #searched}
     * could narrow.
     */
    synchronized boolean isUnknown(TableName table, long from) {
        return unknown.next(from) != null && !searched.contains(table);
    }

    /**
     * Records where a table has entries within the unknown ranges.
     *
     * @param found spans that cover all entries of the table; null if the table is too large to search, in which case
     *     all unknown ranges become its spans
     */
    synchronized void searched(TableName table, @Nullable SpanList found) {
        spansOf(table).addAll(found != null ? found : unknown, Long.MAX_VALUE);
        searched.add(table);
    }

    /**
     * Writes the unknown spans, the number of tables, and for each table its name, whether it was searched, and its
     * spans.
     */
    synchronized void encode(ByteWriter out) {
        storeNewest();
        unknown.encode(out);
        out.varint(tables.size());
        tables.forEach((table, spans) -> spans.encode(out.text(table.toString()).u8(searched.contains(table) ? 1 : 0)));
    }

    /**
     * Reads spans that {@link #encode} has written.
     *
     * @param entries the exclusive end of the sequences that the stored spans describe
     */
    static TableSpans decode(ByteReader in, long entries) throws CorruptionException {
        TableSpans decoded = new TableSpans(entries);
        decoded.read(in, entries);
        return decoded;
    }

    private synchronized void read(ByteReader in, long entries) throws CorruptionException {
        unknown.addAll(SpanList.decode(in), entries);
        for (long left = in.varint(); left > 0; left--) {
            TableName table = TableName.of(in.text());
            if (in.u8() != 0) {
                searched.add(table);
            }
            spansOf(table).addAll(SpanList.decode(in), entries);
        }
    }

    /**
     * Merges in the spans that an earlier process has stored, for the sequences below {@code begin}.
     *
     * @param earlier the stored spans, which no other thread may use
     * @param begin the value that was passed to this object's constructor
     */
    synchronized void addEarlier(TableSpans earlier, long begin) {
        synchronized (earlier) {
            if (unknown.next(0) == null) {
                searched.addAll(earlier.searched);
            }
            unknown.addAll(earlier.unknown, begin);
            earlier.tables.forEach((table, spans) -> spansOf(table).addAll(spans, begin));
            addUnknown(earlier.end.get(), begin);
        }
    }
}
