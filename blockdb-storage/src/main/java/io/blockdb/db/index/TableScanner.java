package io.blockdb.db.index;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.manifest.ExpiryIndex.Span;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of one table in ledger order. Secondary indexes, proved tables and retention all read through it,
 * so that their cost depends only on their own tables:
 * <ul>
 *   <li>It skips the ledger ranges in which a table has no entry ({@link TableSpans}).
 *   <li>It caches recently read blocks, grouped by table ({@link ChunkCache}). {@link SharedScan} schedules the scans
 *       of many tables so that they hit that cache.
 * </ul>
 *
 * <p>Threading: thread-safe.
 */
public final class TableScanner {
    /**
     * The maximum number of a table's entries that are looked up in the primary index, to learn their sequences in
     * ledger ranges for which {@link TableSpans} has no record. For a larger table, those ranges are scanned in full.
     */
    private static final int SEARCHED_ENTRIES_MAX = 10_000;

    private final Ledger ledger;
    private final LsmIndex index;
    private final boolean readOnly;
    private final ChunkCache chunks;

    /**
     * The last point that {@link #pointAt} read from the ledger. The scans of many tables request the same point, and
     * each would otherwise read the block again.
     */
    private volatile LedgerPoint lastPoint = Ledger.GENESIS;

    /**
     * The result of one {@link TableScanner#read}: the next entries of a table.
     *
     * @param entries the entries, in ledger order; may be empty even if the scan has not reached its goal
     * @param end the ledger point up to which the table has now been read
     * @param bytes the approximate amount of ledger data that was examined
     */
    public record Part(List<TableEntry> entries, LedgerPoint end, long bytes) {}

    public TableScanner(Ledger ledger, LsmIndex index, boolean readOnly) {
        this.ledger = ledger;
        this.index = index;
        this.readOnly = readOnly;
        this.chunks = new ChunkCache(ledger);
        index.erasures().onOverwrite(chunks::forgetErasableValues);
    }

    /**
     * Reads the next entries of a table, from the sequence {@code from} towards {@code goal}, covering at most one
     * chunk of the ledger.
     *
     * @param goal the exclusive end of the scan, which must not lie beyond what the primary index contains
     */
    public Part read(TableName table, long from, LedgerPoint goal) throws IOException {
        Span span = nextSpan(table, from);
        if (span.first() >= goal.entries()) {
            return new Part(List.of(), goal, 0);
        }
        LedgerChunk chunk = chunks.chunkOf(span.first(), Math.min(span.end(), goal.entries()));
        LedgerPoint end = chunk.end();
        return new Part(
                chunk.entries(table, span.first(), goal.entries()),
                end.entries() < goal.entries() ? end : goal,
                chunk.bytes());
    }

    /**
     * Returns the first sequence at or after {@code from} at which a table may have an entry. Reads no block, but may
     * search the primary index.
     */
    public long next(TableName table, long from) throws IOException {
        return nextSpan(table, from).first();
    }

    /**
     * Returns a lower bound for the sequence of a table's next entry at or after {@code from}. Unlike {@link #next}, it
     * never searches the primary index, so the bound may be lower.
     */
    public long nextKnown(TableName table, long from) throws IOException {
        return index.tableSpans().spans(ledger).next(table, from).first();
    }

    /**
     * Returns the number of entries, of any table, that a scan of one table has to pass in {@code [from, end)}. Reads
     * no block.
     */
    public long distance(TableName table, long from, long end) throws IOException {
        long entries = 0;
        for (long at = from; at < end; ) {
            Span span = nextSpan(table, at);
            at = Math.min(end, span.end());
            entries += Math.max(0, at - span.first());
        }
        return entries;
    }

    private Span nextSpan(TableName table, long from) throws IOException {
        TableSpans spans = index.tableSpans().spans(ledger);
        // A read-only database does not search its index, which may lack entries that another process has written.
        if (!readOnly && spans.isUnknown(table, from)) {
            spans.searched(table, search(table));
        }
        return spans.next(table, from);
    }

    /**
     * Returns the spans of a table's entries according to the primary index, or null if it has more than
     * {@link #SEARCHED_ENTRIES_MAX}.
     */
    private @Nullable SpanList search(TableName table) throws IOException {
        long[] sequences = new long[SEARCHED_ENTRIES_MAX];
        int count = 0;
        try (EntryCursor cursor = index.cursor(table)) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                if (count == sequences.length) {
                    return null;
                }
                sequences[count++] = cursor.sequence();
            }
        }
        Arrays.sort(sequences, 0, count);
        SpanList found = new SpanList();
        for (int i = 0; i < count; i++) {
            found.add(sequences[i], sequences[i] + 1);
        }
        return found;
    }

    /**
     * Loads one window of blocks into the cache, beginning at the sequence {@code from}. Returns the end of the window,
     * or {@code goal} if that comes first.
     */
    LedgerPoint readWindow(long from, LedgerPoint goal) throws IOException {
        long bytes = 0;
        for (long at = from; at < goal.entries(); ) {
            LedgerChunk chunk = chunks.chunkOf(at, goal.entries());
            bytes += chunk.bytes();
            at = chunk.end().entries();
            if (bytes >= ChunkCache.WINDOW_BYTES && at < goal.entries()) {
                return chunk.end();
            }
        }
        return goal;
    }

    /** Returns the ledger point before the block at a height, from the cache if possible. */
    public LedgerPoint pointAt(long height) throws IOException {
        LedgerBlock before = chunks.blockAt(height - 1);
        if (before != null) {
            return before.pointBehind();
        }
        LedgerPoint point = lastPoint;
        if (point.blocks() != height) {
            point = ledger.pointAt(height);
            lastPoint = point;
        }
        return point;
    }

    /**
     * Returns the first block boundary that has at least this many entries before it. The ledger must have that many.
     */
    public LedgerPoint pointWith(long entries) throws IOException {
        LedgerPoint head = ledger.head();
        if (head != null && head.entries() == entries) {
            return head;
        }
        return entries == 0
                ? Ledger.GENESIS
                : chunks.chunkOf(entries - 1, entries).blockOf(entries - 1).pointBehind();
    }
}
