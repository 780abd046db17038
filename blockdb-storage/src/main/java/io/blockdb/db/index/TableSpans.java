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
 * Knows roughly where in the ledger the entries of each table are. A table has no entry outside its spans, so a scan
 * skips the rest of the ledger.
 *
 * <p>The spans grow with each entry that the index gets. Sequences that this object has never seen are
 * <em>unknown</em>, and count as a span of every table. That is the part of the ledger that an older release or another
 * process has indexed.
 *
 * <p>Threading: {@link #add} on the committer only; everything else from any thread.
 */
public final class TableSpans {
    /** The sequence after the last one that was added. */
    private final AtomicLong end;

    /**
     * The table of the newest entries, which are not in {@link #tables} yet. The committer changes it under the lock.
     */
    private @Nullable TableName newest;

    @GuardedBy("this")
    private long newestFirst;

    @GuardedBy("this")
    private final Map<TableName, SpanList> tables = new HashMap<>();

    @GuardedBy("this")
    private final SpanList unknown = new SpanList();

    /** The tables whose own spans also cover their entries in {@link #unknown}. */
    @GuardedBy("this")
    private final Set<TableName> searched = new HashSet<>();

    /** @param begin the first sequence that is added. {@link #addEarlier} describes those before it */
    TableSpans(long begin) {
        this.end = new AtomicLong(begin);
    }

    /** Records an entry. One that is not newer than all before is already covered. */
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

    /** Moves the newest entries into {@link #tables}, and returns the sequence after them. */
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

    /** Records that any table may have entries from {@code first} to before {@code before}. */
    synchronized void addUnknown(long first, long before) {
        if (first < before) {
            unknown.add(first, before);
            searched.clear();
        }
    }

    /**
     * The first span at or after a sequence in which a table may have entries. There always is one, because nothing is
     * known about future entries.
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

    /** Tells for each sequence whether a scan of a table would look at it, as of now. It takes no lock. */
    public synchronized LongPredicate coverage(TableName table) {
        long known = storeNewest();
        SpanList own = new SpanList();
        SpanList any = new SpanList();
        own.addAll(tables.getOrDefault(table, own), known);
        any.addAll(unknown, searched.contains(table) ? 0 : known);
        return sequence -> sequence >= known || own.contains(sequence) || any.contains(sequence);
    }

    /** Whether {@link #next} can be wider than needed from a sequence on, until {@link #searched} is called. */
    synchronized boolean isUnknown(TableName table, long from) {
        return unknown.next(from) != null && !searched.contains(table);
    }

    /**
     * Records where a table has entries among the unknown sequences.
     *
     * @param found covers all entries of the table; null if they are too many to look at
     */
    synchronized void searched(TableName table, @Nullable SpanList found) {
        spansOf(table).addAll(found != null ? found : unknown, Long.MAX_VALUE);
        searched.add(table);
    }

    /**
     * Writes the unknown spans and the number of tables. For each table it writes name, whether it was searched, and
     * spans.
     */
    synchronized void encode(ByteWriter out) {
        storeNewest();
        unknown.encode(out);
        out.varint(tables.size());
        tables.forEach((table, spans) -> spans.encode(out.text(table.toString()).u8(searched.contains(table) ? 1 : 0)));
    }

    /** @param entries the bytes describe the sequences below this */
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
     * Adds what an earlier process knew about the sequences before the first one that was added here.
     *
     * @param earlier is used by no other thread
     * @param begin as for the constructor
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
