package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;

/**
 * One turn of a watcher that is behind. It reads pages of its ledgers and merges them by block time. It drops the
 * entries that the watcher does not take, so a watcher that waits needs only its buffer.
 *
 * <p>Threading: one thread.
 */
final class ShardCatchUpStep {
    private static final int PAGE_BYTES = 256 << 10;
    private static final int ALL_PAGES_BYTES = 2 << 20;
    /** After about this many pages of each ledger, other watchers have their turn. */
    private static final int PAGES = 4;

    private final ShardCircuitBreaker sources;
    private final ShardTailDispatcher tails;
    private final Watcher watcher;
    private final WatchProgress progress;
    private final LongAdder handed;

    ShardCatchUpStep(
            ShardCircuitBreaker sources,
            ShardTailDispatcher tails,
            Watcher watcher,
            WatchProgress progress,
            LongAdder handed) {
        this.sources = sources;
        this.tails = tails;
        this.watcher = watcher;
        this.progress = progress;
        this.handed = handed;
    }

    /** The entries of a page that the watcher has yet to get. */
    private record PageRemainder(
            WatchProgress.WatchCursor lane, Queue<ShardEvent> entries, FeedPosition end, long nextTime) {
        long time() {
            return entries.isEmpty() ? nextTime : entries.element().entry.timestamp();
        }

        /** Moves the watcher past the end of the page once it has all entries. */
        PageRemainder settled() {
            if (entries.isEmpty()) {
                lane.advance(end);
            }
            return this;
        }
    }

    CatchUpFeeder.Outcome run() throws IOException {
        Queue<PageRemainder> rests = new PriorityQueue<>(
                Comparator.comparingLong(PageRemainder::time).thenComparingInt(remainder -> remainder.lane.shard));
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            rests.add(read(cursor, false));
        }
        for (int pagesLeft = PAGES * rests.size(); !watcher.isEnding(); ) {
            PageRemainder oldest = rests.remove();
            if (!oldest.entries.isEmpty()) {
                if (!deliver(oldest.entries.remove())) {
                    return CatchUpFeeder.Outcome.FULL;
                }
                rests.add(oldest.settled());
            } else if (oldest.nextTime == ShardSource.Page.NEVER) {
                return CatchUpFeeder.Outcome.UP_TO_DATE;
            } else if (pagesLeft-- == 0) {
                break;
            } else {
                // A large batch is read only when nothing else can be sent, so that the slice holds one at a time.
                rests.add(read(oldest.lane, true));
            }
        }
        watcher.heartbeat(progress.id());
        return CatchUpFeeder.Outcome.MORE;
    }

    private boolean deliver(ShardEvent event) {
        if (progress.deliver(watcher, event, handed)) {
            return true;
        }
        watcher.send();
        return progress.deliver(watcher, event, handed);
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
