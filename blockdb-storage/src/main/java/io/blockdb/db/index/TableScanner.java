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
 * Reads the entries of a table in the order of the ledger. Indexes of fields, proved tables and retention all read
 * through it, so that their work grows with their own tables:
 *
 * <ul>
 *   <li>It skips the parts of the ledger in which a table has no entry ({@link TableSpans}).
 *   <li>It caches the blocks that it has read last, grouped by table ({@link ChunkCache}). {@link SharedScan} orders
 *       the work of many tables so that they find their blocks there.
 * </ul>
 *
 * <p>Threading: any thread.
 */
public final class TableScanner {
    /**
     * In the unknown part of the ledger, the index of keys tells where a table with up to this many entries has them.
     */
    private static final int SEARCHED_ENTRIES_MAX = 10_000;

    private final Ledger ledger;
    private final LsmIndex index;
    private final boolean readOnly;
    private final ChunkCache chunks;

    /**
     * The last point that {@link #pointAt} took from the ledger. All tables of a round ask for it, and each would read
     * its block.
     */
    private volatile LedgerPoint lastPoint = Ledger.GENESIS;

    /**
     * The next entries of a table.
     *
     * @param entries may be empty before the scan has reached its goal
     * @param end the table has no other entries before this point
     * @param bytes about how much of the ledger was looked at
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
     * Reads a part of the entries of a table that lie between a sequence and a point.
     *
     * @param goal not behind what the index of keys has got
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

    /** The table has no entry from {@code from} to before the result. It reads no block. */
    public long next(TableName table, long from) throws IOException {
        return nextSpan(table, from).first();
    }

    /** As {@link #next}, but it never searches the index of keys, and so may return less. */
    public long nextKnown(TableName table, long from) throws IOException {
        return index.tableSpans().spans(ledger).next(table, from).first();
    }

    /**
     * How many entries of all tables a scan of one table passes, from a sequence to before {@code end}. It reads no
     * block.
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
        // A reader's index may lack entries of another process.
        if (!readOnly && spans.isUnknown(table, from)) {
            spans.searched(table, search(table));
        }
        return spans.next(table, from);
    }

    /** Where the entries of a table are; null if it has many. */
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

    /** Reads as many blocks from a sequence on as the cache keeps together, and returns their end, or the goal. */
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

    /** As {@link Ledger#pointAt}, from the cache if possible. */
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

    /** The first point with at least this number of entries. The ledger must have that many. */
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
