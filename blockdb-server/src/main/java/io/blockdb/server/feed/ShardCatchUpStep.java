package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;

/**
 * One bounded round of catch-up reading for a lagging watcher in a sharded cluster. It fetches pages from the watched
 * shards, and delivers their entries by a k-way merge on block timestamps. Entries that do not fit the watcher's buffer
 * are discarded and fetched again later, so a waiting watcher holds no memory beyond its buffer.
 *
 * <p>Threading: not thread-safe.
 */
final class ShardCatchUpStep {
    private static final int PAGE_BYTES = 256 << 10;
    private static final int ALL_PAGES_BYTES = 2 << 20;
    /** The approximate number of pages per shard after which a round ends, so that other watchers get their turn. */
    private static final int PAGES = 4;

    private final ShardCircuitBreaker sources;
    private final ShardTailDispatcher tails;
    private final Watcher watcher;
    private final WatchProgress progress;
    private final LongAdder deliveredEvents;

    ShardCatchUpStep(
            ShardCircuitBreaker sources,
            ShardTailDispatcher tails,
            Watcher watcher,
            WatchProgress progress,
            LongAdder deliveredEvents) {
        this.sources = sources;
        this.tails = tails;
        this.watcher = watcher;
        this.progress = progress;
        this.deliveredEvents = deliveredEvents;
    }

    /**
     * One input of the merge: the entries of a shard's page that have not been delivered yet.
     *
     * @param lane the watcher's position in that shard
     * @param end the position at the end of the page
     * @param nextTime the block timestamp at which the shard's next page begins; see {@link ShardSource.Page}
     */
    private record PageRemainder(
            WatchProgress.WatchCursor lane, Queue<ShardEvent> entries, FeedPosition end, long nextTime) {
        long time() {
            return entries.isEmpty() ? nextTime : entries.element().entry.timestamp();
        }

        /**
         * Advances the watcher's position to the end of the page if all its entries have been delivered, and returns
         * this remainder.
         */
        PageRemainder settled() {
            if (entries.isEmpty()) {
                lane.advance(end);
            }
            return this;
        }
    }

    CatchUpFeeder.Outcome run() throws IOException {
        Queue<PageRemainder> remainders = new PriorityQueue<>(
                Comparator.comparingLong(PageRemainder::time).thenComparingInt(remainder -> remainder.lane.shard));
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            remainders.add(read(cursor, false));
        }
        for (int pagesLeft = PAGES * remainders.size(); !watcher.isEnding(); ) {
            PageRemainder oldest = remainders.remove();
            if (!oldest.entries.isEmpty()) {
                if (!deliver(oldest.entries.remove())) {
                    return CatchUpFeeder.Outcome.FULL;
                }
                remainders.add(oldest.settled());
            } else if (oldest.nextTime == ShardSource.Page.NEVER) {
                return CatchUpFeeder.Outcome.UP_TO_DATE;
            } else if (pagesLeft-- == 0) {
                break;
            } else {
                // A batch may exceed the page size only here, when the merge cannot continue without it. A round
                // therefore holds at most one oversized batch at a time.
                remainders.add(read(oldest.lane, true));
            }
        }
        watcher.heartbeat(progress.id());
        return CatchUpFeeder.Outcome.MORE;
    }

    private boolean deliver(ShardEvent event) {
        if (progress.deliver(watcher, event, deliveredEvents)) {
            return true;
        }
        watcher.send();
        return progress.deliver(watcher, event, deliveredEvents);
    }

    private PageRemainder read(WatchProgress.WatchCursor cursor, boolean oversize) throws IOException {
        WatchFilter selection = watcher.selection();
        ShardSource.Filter filter = new ShardSource.Filter(
                selection.table(),
                selection.key(),
                selection.prefix(),
                watcher.rights().wantsValues());
        int bytes = Math.min(PAGE_BYTES, ALL_PAGES_BYTES / progress.cursors().size());
        ShardSource.Query query =
                new ShardSource.Query(cursor.position(), tails.known(cursor), filter, bytes, oversize);
        List<TableName> listed = List.copyOf(selection.listed());
        ShardSource.BatchPage batches =
                sources.call(cursor.shard, source -> FeedPageReader.readFrom(source, query, listed));
        ShardSource.Page page = batches.page();
        return new PageRemainder(cursor, ShardEvent.of(cursor.shard, batches), page.end(), page.nextTime()).settled();
    }
}
