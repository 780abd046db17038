package io.blockdb.server.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.TableName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Fans out the shards' new entries to the <i>live</i> watchers: those that have caught up in every shard that they
 * watch.
 *
 * <p>For each watched shard it keeps a <i>tail</i>, a bounded in-memory buffer of the newest entries. A watcher that is
 * catching up gets its last missing entries from the tails. Without the tails, a watcher could never be up to date in
 * several busy shards at the same instant.
 *
 * <p>Threading: thread-safe. No ledger read or network write happens under the lock.
 */
final class ShardTailDispatcher {
    private static final TableName ERASURES = TableName.of("_erasures");

    private final long bytesPerTail;
    private final Feeder.FeedContext host;
    /**
     * Published pages that have not been dispatched yet. The first thread to get the lock merges and dispatches all of
     * them.
     */
    private final Queue<Queue<ShardEvent>> pendingPages = new ConcurrentLinkedQueue<>();

    @GuardedBy("this")
    private final Map<Integer, Tail> tails = new HashMap<>();

    /**
     * The live (caught-up) watchers, with their positions. A stored position is advanced lazily: if it is before the
     * end of the shard's {@link Tail}, that end is the watcher's real position.
     */
    @GuardedBy("this")
    private final Map<Watcher, WatchProgress> live = new HashMap<>();

    private final class Tail {
        final WatchIndex index = new WatchIndex();
        /** The shard's newest entries, without gaps, ending at {@link #end}. */
        final ArrayDeque<ShardEvent> entries = new ArrayDeque<>();

        FeedPosition end;
        long bytes;
        /** The number of watchers of this shard, including those that are still catching up. */
        int watchers;

        Tail(FeedPosition end) {
            this.end = end;
        }

        /**
         * Appends an entry to this buffer, and evicts the oldest entries beyond the size limit. An erasure empties the
         * buffer, because the buffer may contain the erased value.
         */
        void add(ShardEvent event) {
            FeedEntry entry = event.entry;
            event.clear();
            entries.add(event);
            bytes += entry.bytes();
            end = entry.after();
            long kept = entry.table().equals(ERASURES) ? 0 : bytesPerTail;
            while (bytes > kept) {
                bytes -= entries.remove().entry.bytes();
            }
        }

        /**
         * Returns whether this buffer can supply all entries from a watcher's position on. It never supplies entries
         * from before the watch began. One of those may have been erased by then, without the erasure having reached
         * this buffer yet.
         */
        boolean covers(WatchProgress.WatchCursor cursor) {
            return cursor.position().next() >= Math.max(cursor.began.next(), end.next() - entries.size());
        }
    }

    ShardTailDispatcher(long bytesPerTail, Feeder.FeedContext host) {
        this.bytesPerTail = bytesPerTail;
        this.host = host;
    }

    @GuardedBy("this")
    private Tail tail(int shard) {
        return Objects.requireNonNull(tails.get(shard));
    }

    /**
     * Registers a new watcher of a shard. Returns true if that created the shard's {@link Tail}, in which case the
     * caller must start a thread to read the shard.
     */
    synchronized boolean watch(WatchProgress.WatchCursor cursor) {
        boolean created = tails.putIfAbsent(cursor.shard, new Tail(cursor.began)) == null;
        tail(cursor.shard).watchers++;
        return created;
    }

    /** Unregisters a closed watcher from all its shards. */
    synchronized void leave(Watcher watcher, WatchProgress progress) {
        release(watcher);
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            tail(cursor.shard).watchers--;
        }
    }

    /**
     * Returns the position from which a shard's reader thread continues. If the shard has no watchers left, discards
     * the shard's {@link Tail} and returns null.
     */
    synchronized @Nullable FeedPosition endOrDrop(int shard) {
        if (tail(shard).watchers == 0) {
            tails.remove(shard);
            return null;
        }
        return tail(shard).end;
    }

    /**
     * Returns the number of entries that a cursor's ledger is known to have. A replica with fewer entries cannot bring
     * the watcher up to date.
     */
    synchronized long known(WatchProgress.WatchCursor cursor) {
        Tail tail = tails.get(cursor.shard);
        return Math.max(cursor.began.next(), tail == null ? 0 : tail.end.next());
    }

    /** Returns the live watchers of a shard. */
    synchronized List<Watcher> liveIn(int shard) {
        return tail(shard).index.all();
    }

    /**
     * Delivers the entries that a watcher still lacks from the in-memory {@link Tail} buffers, and from then on sends
     * the watcher new entries. Returns {@code MORE} if the tails do not reach back to the watcher's position, and
     * {@code FULL} if the watcher's send buffer fills up first.
     */
    synchronized CatchUpFeeder.Outcome join(Watcher watcher, WatchProgress progress) {
        if (watcher.isEnding()) {
            return CatchUpFeeder.Outcome.UP_TO_DATE;
        }
        List<ShardEvent> missing = new ArrayList<>();
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            Tail tail = tail(cursor.shard);
            if (!tail.covers(cursor)) {
                return CatchUpFeeder.Outcome.MORE;
            }
            Iterator<ShardEvent> newest = tail.entries.descendingIterator();
            for (long left = tail.end.next() - cursor.position().next(); left > 0; left--) {
                ShardEvent event = newest.next();
                if (watcher.selection().takes(event.entry)) {
                    missing.add(event);
                }
            }
        }
        missing.sort(ShardEvent.BY_TIME);
        for (ShardEvent event : missing) {
            boolean delivered = progress.deliver(watcher, event, host.events());
            event.clear();
            if (!delivered) {
                return CatchUpFeeder.Outcome.FULL;
            }
        }
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            tail(cursor.shard).index.add(watcher);
        }
        live.put(watcher, progress);
        watcher.setLive(true);
        watcher.caughtUp(current(watcher).id());
        return CatchUpFeeder.Outcome.UP_TO_DATE;
    }

    @GuardedBy("this")
    private void release(Watcher watcher) {
        WatchProgress progress = live.remove(watcher);
        if (progress != null) {
            watcher.setLive(false);
            for (WatchProgress.WatchCursor cursor : progress.cursors()) {
                tail(cursor.shard).index.remove(watcher);
            }
        }
    }

    /** Appends a shard's next entries to its {@link Tail}, and sends them to the matching live (caught-up) watchers. */
    void publish(Queue<ShardEvent> page) {
        pendingPages.add(page);
        Set<Watcher> fed = new HashSet<>();
        List<Watcher> overfull = new ArrayList<>();
        dispatch(fed, overfull);
        FeedDispatcher.flushWatchers(host.senders(), List.copyOf(fed));
        overfull.forEach(watcher -> host.behind().onLagging(watcher, true));
    }

    private synchronized void dispatch(Set<Watcher> fed, List<Watcher> overfull) {
        Queue<ShardEvent> events = new PriorityQueue<>(ShardEvent.BY_TIME);
        for (Queue<ShardEvent> page; (page = pendingPages.poll()) != null; ) {
            events.addAll(page);
        }
        for (ShardEvent event; (event = events.poll()) != null; ) {
            List<Watcher> matching = new ArrayList<>();
            tail(event.shard).index.match(event.entry, matching::add);
            for (Watcher watcher : matching) {
                if (current(watcher).deliver(watcher, event, host.events())) {
                    fed.add(watcher);
                } else {
                    release(watcher);
                    overfull.add(watcher);
                }
            }
            tail(event.shard).add(event);
        }
    }

    /**
     * Advances a live watcher's position in each shard to the end of the shard's {@link Tail}, and returns the
     * positions. The skipped entries are those that did not match the watcher's filter.
     */
    @GuardedBy("this")
    private WatchProgress current(Watcher watcher) {
        WatchProgress progress = Objects.requireNonNull(live.get(watcher));
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            cursor.advance(tail(cursor.shard).end);
        }
        return progress;
    }

    /** Adds a heartbeat to a watcher's buffer. The heartbeat includes the position only if the watcher is live. */
    synchronized void heartbeat(Watcher watcher) {
        watcher.heartbeat(watcher.isLive() ? current(watcher).id() : null);
    }
}
