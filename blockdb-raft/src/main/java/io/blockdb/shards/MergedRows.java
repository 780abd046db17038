package io.blockdb.shards;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.service.Cut;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the rows of a {@link ShardScanSpec} in key order, by a k-way merge of all shards. It buffers one page
 * for each shard, and keeps no cursor open on any shard.
 *
 * <p>Threading: not thread-safe.
 */
public final class MergedRows {
    private static final int PAGE_MIN = 8;

    /** How many bytes of pages a scan may buffer without reserving memory. Each shard gets an equal share. */
    private static final int FREE_BYTES = 128 << 10;

    private final ShardRouter router;
    private final ShardScanSpec spec;
    private final @Nullable Cut cut;
    private final int pageRows;
    private final List<Condition.RangeUnchanged> snapshots = new ArrayList<>();
    private final PriorityQueue<ShardCursor> cursors;

    /** For each shard, the largest page size in bytes that needs no further memory reservation. */
    private final int[] reservedBytes;

    @GuardedBy("this")
    private IntConsumer memory;

    private record ShardCursor(int shard, ShardReader.Page page, int index) {
        ShardRow row() {
            return page.rows().get(index);
        }
    }

    /**
     * Starts the scan by reading the first page of every shard.
     *
     * @param expected an estimate of how many rows the caller will read
     * @param cut the cross-shard snapshot to read, or null for each shard's latest state
     * @param memory is called with the additional bytes that the pages need, and may throw to end the scan
     */
    MergedRows(ShardRouter router, ShardScanSpec spec, int expected, @Nullable Cut cut, IntConsumer memory)
            throws IOException {
        this.router = router;
        this.spec = spec;
        this.cut = cut;
        this.memory = memory;
        this.reservedBytes = new int[router.layout().count()];
        Arrays.fill(reservedBytes, FREE_BYTES / reservedBytes.length);
        this.pageRows = PAGE_MIN + 2 * expected / router.layout().count();
        this.cursors =
                new PriorityQueue<>(Comparator.comparing(cursor -> cursor.row().key(), spec.order()));
        for (ShardCursor first : firstPages()) {
            snapshots.add(
                    new Condition.RangeUnchanged(spec.table(), spec.range(), first.page.entries(), first.page.time()));
            offer(first);
        }
    }

    private List<ShardCursor> firstPages() throws IOException {
        try {
            return router.each(router.all(), shard -> read(shard, spec));
        } catch (IOException | RuntimeException e) {
            synchronized (this) {
                memory = bytes -> {}; // A page may still arrive, and its reservation would never be released.
            }
            throw e;
        }
    }

    private ShardCursor read(int shard, ShardScanSpec rest) throws IOException {
        ShardReader.Page page = router.read(shard, reader -> reader.list(rest, pageRows, cut));
        reserve(shard, page.rows().stream().mapToInt(ShardRow::size).sum());
        return new ShardCursor(shard, page, 0);
    }

    /**
     * Reserves memory for a shard's new page. Each page replaces the previous one, so only growth beyond the largest so
     * far is reserved.
     */
    private synchronized void reserve(int shard, int bytes) {
        if (bytes > reservedBytes[shard]) {
            memory.accept(bytes - reservedBytes[shard]);
            reservedBytes[shard] = bytes;
        }
    }

    private void offer(ShardCursor cursor) {
        if (cursor.index < cursor.page.rows().size()) {
            cursors.add(cursor);
        }
    }

    /** Returns the row that {@link #next} will return, or null at the end. */
    public @Nullable ShardRow peek() {
        return cursors.isEmpty() ? null : cursors.element().row();
    }

    /** Returns the next row, or null at the end. */
    public @Nullable ShardRow next() throws IOException {
        ShardCursor cursor = cursors.peek();
        if (cursor == null) {
            return null;
        }
        boolean needsNextPage = cursor.index + 1 == cursor.page.rows().size() && cursor.page.more();
        ShardCursor following = needsNextPage
                ? read(cursor.shard, spec.after(cursor.row().key()))
                : new ShardCursor(cursor.shard, cursor.page, cursor.index + 1);
        cursors.remove();
        offer(following);
        return cursor.row();
    }

    void clear() {
        cursors.clear();
    }

    /** Returns a commit condition that a key range has not changed in a shard since this scan read its first page. */
    Condition unchanged(int shard, KeyRange read) {
        Condition.RangeUnchanged first = snapshots.get(shard);
        return new Condition.RangeUnchanged(first.table(), read, first.entries(), first.timeMicros());
    }
}
