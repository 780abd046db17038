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
 * The keys of a {@link Listing} from all shards, in order. It holds one page of each shard, and nothing open.
 *
 * <p>Threading: one thread at a time.
 */
public final class MergedRows {
    private static final int PAGE_MIN = 8;

    private final Router router;
    private final Listing listing;
    private final @Nullable Cut cut;
    private final int pageRows;
    private final List<Condition.RangeUnchanged> snapshots = new ArrayList<>();
    private final PriorityQueue<Place> places;

    private record Place(int shard, Source.Page page, int index) {
        Row row() {
            return page.rows().get(index);
        }
    }

    /** @param expected about how many rows will be read */
    MergedRows(Router router, Listing listing, int expected, @Nullable Cut cut) throws IOException {
        this.router = router;
        this.listing = listing;
        this.cut = cut;
        this.pageRows = PAGE_MIN + 2 * expected / router.layout().count();
        this.places =
                new PriorityQueue<>(Comparator.comparing(place -> place.row().key(), listing.order()));
        for (Place first : router.each(router.all(), shard -> read(shard, listing))) {
            snapshots.add(new Condition.RangeUnchanged(
                    listing.table(), listing.range(), first.page.entries(), first.page.time()));
            offer(first);
        }
    }

    private Place read(int shard, Listing rest) throws IOException {
        return new Place(shard, router.read(shard, source -> source.list(rest, pageRows, cut)), 0);
    }

    private void offer(Place place) {
        if (place.index < place.page.rows().size()) {
            places.add(place);
        }
    }

    /** The row that {@link #next} will return. */
    public @Nullable Row peek() {
        return places.isEmpty() ? null : places.element().row();
    }

    /** The next row, or null at the end. */
    public @Nullable Row next() throws IOException {
        Place place = places.peek();
        if (place == null) {
            return null;
        }
        boolean turns = place.index + 1 == place.page.rows().size() && place.page.more();
        Place following = turns
                ? read(place.shard, listing.after(place.row().key()))
                : new Place(place.shard, place.page, place.index + 1);
        places.remove();
        offer(following);
        return place.row();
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
