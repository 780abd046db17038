package io.blockdb.shards;

import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.service.Cut;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a {@link ShardScanSpec} from all shards, in order. It holds one page of each shard, and nothing open.
 *
 * <p>Threading: one thread at a time.
 */
public final class MergedRows {
    private static final int PAGE_MIN = 8;

    private final ShardRouter router;
    private final ShardScanSpec spec;
    private final @Nullable Cut cut;
    private final int pageRows;
    private final List<Condition.RangeUnchanged> snapshots = new ArrayList<>();
    private final PriorityQueue<ShardCursor> places;

    private record ShardCursor(int shard, Source.Page page, int index) {
        ShardRow row() {
            return page.rows().get(index);
        }
    }

    /** @param expected about how many rows will be read */
    MergedRows(ShardRouter router, ShardScanSpec spec, int expected, @Nullable Cut cut) throws IOException {
        this.router = router;
        this.spec = spec;
        this.cut = cut;
        this.pageRows = PAGE_MIN + 2 * expected / router.layout().count();
        this.places =
                new PriorityQueue<>(Comparator.comparing(cursor -> cursor.row().key(), spec.order()));
        for (ShardCursor first : router.each(router.all(), shard -> read(shard, spec))) {
            snapshots.add(
                    new Condition.RangeUnchanged(spec.table(), spec.range(), first.page.entries(), first.page.time()));
            offer(first);
        }
    }

    private ShardCursor read(int shard, ShardScanSpec rest) throws IOException {
        return new ShardCursor(shard, router.read(shard, source -> source.list(rest, pageRows, cut)), 0);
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
