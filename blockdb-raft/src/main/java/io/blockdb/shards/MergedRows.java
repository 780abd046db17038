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
 * The keys of a {@link ShardScanSpec} from all shards, in order. It holds one page of each shard, and nothing open.
 *
 * <p>Threading: one thread at a time.
 */
public final class MergedRows {
    private static final int PAGE_MIN = 8;

    /** Pages are not counted while all together stay below this size. */
    private static final int FREE_BYTES = 128 << 10;

    private final ShardRouter router;
    private final ShardScanSpec spec;
    private final @Nullable Cut cut;
    private final int pageRows;
    private final List<Condition.RangeUnchanged> snapshots = new ArrayList<>();
    private final PriorityQueue<ShardCursor> places;

    /** For each shard, the size of a page that needs no further memory. */
    private final int[] counted;

    @GuardedBy("this")
    private IntConsumer memory;

    private record ShardCursor(int shard, ShardReader.Page page, int index) {
        ShardRow row() {
            return page.rows().get(index);
        }
    }

    /**
     * @param expected about how many rows will be read
     * @param memory learns how many more bytes the pages take, and may refuse them
     */
    MergedRows(ShardRouter router, ShardScanSpec spec, int expected, @Nullable Cut cut, IntConsumer memory)
            throws IOException {
        this.router = router;
        this.spec = spec;
        this.cut = cut;
        this.memory = memory;
        this.counted = new int[router.layout().count()];
        Arrays.fill(counted, FREE_BYTES / counted.length);
        this.pageRows = PAGE_MIN + 2 * expected / router.layout().count();
        this.places =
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
                memory = bytes -> {}; // Nobody would release the memory of a page that arrives after the failure.
            }
            throw e;
        }
    }

    private ShardCursor read(int shard, ShardScanSpec rest) throws IOException {
        ShardReader.Page page = router.read(shard, source -> source.list(rest, pageRows, cut));
        count(shard, page.rows().stream().mapToInt(ShardRow::size).sum());
        return new ShardCursor(shard, page, 0);
    }

    /** A page replaces the one before, so only the largest of each shard counts. */
    private synchronized void count(int shard, int bytes) {
        if (bytes > counted[shard]) {
            memory.accept(bytes - counted[shard]);
            counted[shard] = bytes;
        }
    }

    private void offer(ShardCursor cursor) {
        if (cursor.index < cursor.page.rows().size()) {
            places.add(cursor);
        }
    }

    /** The row that {@link #next} will return. */
    public @Nullable ShardRow peek() {
        return places.isEmpty() ? null : places.element().row();
    }

    /** The next row, or null at the end. */
    public @Nullable ShardRow next() throws IOException {
        ShardCursor cursor = places.peek();
        if (cursor == null) {
            return null;
        }
        boolean turns = cursor.index + 1 == cursor.page.rows().size() && cursor.page.more();
        ShardCursor following = turns
                ? read(cursor.shard, spec.after(cursor.row().key()))
                : new ShardCursor(cursor.shard, cursor.page, cursor.index + 1);
        places.remove();
        offer(following);
        return cursor.row();
    }

    void clear() {
        places.clear();
    }

    /** The condition that a shard has not changed a range since this listing began. */
    Condition unchanged(int shard, KeyRange read) {
        Condition.RangeUnchanged first = snapshots.get(shard);
        return new Condition.RangeUnchanged(first.table(), read, first.entries(), first.timeMicros());
    }
}
