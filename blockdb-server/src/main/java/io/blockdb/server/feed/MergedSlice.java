package io.blockdb.server.feed;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;

/**
 * One turn of a watcher that is behind. It reads pages of its ledgers and merges them by block time. It drops the entries
 * that the watcher does not take, so a watcher that waits needs only its buffer.
 *
 * <p>Threading: one thread.
 */
final class MergedSlice {
    private static final int PAGE_BYTES = 256 << 10;
    private static final int ALL_PAGES_BYTES = 2 << 20;
    /** After about this many pages of each ledger, other watchers have their turn. */
    private static final int PAGES = 4;

    private final FailFast sources;
    private final Tails tails;
    private final Watcher watcher;
    private final Progress progress;
    private final LongAdder handed;

    MergedSlice(FailFast sources, Tails tails, Watcher watcher, Progress progress, LongAdder handed) {
        this.sources = sources;
        this.tails = tails;
        this.watcher = watcher;
        this.progress = progress;
        this.handed = handed;
    }

    /** The entries of a page that the watcher has yet to get. */
    private record Rest(Progress.Lane lane, Queue<FeedEntry> entries, Position end, long nextTime) {
        long time() {
            return entries.isEmpty() ? nextTime : entries.element().timestamp();
        }

        /** Moves the watcher past the end of the page once it has all entries. */
        Rest settled() {
            if (entries.isEmpty()) {
                lane.advance(end);
            }
            return this;
        }
    }

    CatchUp.Outcome run() throws IOException {
        Queue<Rest> rests =
                new PriorityQueue<>(Comparator.comparingLong(Rest::time).thenComparingInt(rest -> rest.lane.shard));
        for (Progress.Lane lane : progress.lanes()) {
            rests.add(read(lane, false));
        }
        for (int pagesLeft = PAGES * rests.size(); !watcher.isEnding(); ) {
            Rest oldest = rests.remove();
            if (!oldest.entries.isEmpty()) {
                if (!hand(new ShardEvent(oldest.lane.shard, oldest.entries.remove()))) {
                    return CatchUp.Outcome.FULL;
                }
                rests.add(oldest.settled());
            } else if (oldest.nextTime == ShardSource.Page.NEVER) {
                return CatchUp.Outcome.UP_TO_DATE;
            } else if (pagesLeft-- == 0) {
                break;
            } else {
                // A large entry is read only when nothing else can be sent, so that the slice holds one at a time.
                rests.add(read(oldest.lane, true));
            }
        }
        watcher.heartbeat(progress.id());
        return CatchUp.Outcome.MORE;
    }

    private boolean hand(ShardEvent event) {
        if (progress.hand(watcher, event, handed)) {
            return true;
        }
        watcher.send();
        return progress.hand(watcher, event, handed);
    }

    private Rest read(Progress.Lane lane, boolean oversize) throws IOException {
        Selection selection = watcher.selection();
        ShardSource.Filter filter = new ShardSource.Filter(
                selection.table(),
                selection.key(),
                selection.prefix(),
                watcher.rights().wantsValues());
        int bytes = Math.min(PAGE_BYTES, ALL_PAGES_BYTES / progress.lanes().size());
        ShardSource.Query query = new ShardSource.Query(lane.position(), tails.known(lane), filter, bytes, oversize);
        ShardSource.Page page = sources.call(lane.shard, source -> source.read(query));
        return new Rest(lane, new ArrayDeque<>(page.entries()), page.end(), page.nextTime()).settled();
    }
}
