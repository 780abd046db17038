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
 * Hands the new entries of shards to the watchers that are up to date.
 *
 * <p>The tail of a watched shard is its newest entries. A watcher that catches up gets its last entries from the tails.
 * Without them it would never be up to date in several busy shards at the same moment.
 *
 * <p>Threading: any thread. Nothing is read or sent under the lock.
 */
final class Tails {
    private static final TableName ERASURES = TableName.of("_erasures");

    private final long bytesPerTail;
    private final Feeder.Host host;
    /** Pages whose threads wait for the lock. The first of them merges all. */
    private final Queue<List<ShardEvent>> arrived = new ConcurrentLinkedQueue<>();

    @GuardedBy("this")
    private final Map<Integer, Tail> tails = new HashMap<>();

    /** In each ledger, such a watcher is at its own position or at the end of the tail, whichever is later. */
    @GuardedBy("this")
    private final Map<Watcher, Progress> live = new HashMap<>();

    private final class Tail {
        final WatchIndex index = new WatchIndex();
        /** All entries from some sequence number up to {@link #end}. */
        final ArrayDeque<FeedEntry> entries = new ArrayDeque<>();

        Position end;
        long bytes;
        /** Also counts those that are behind. */
        int watchers;

        Tail(Position end) {
            this.end = end;
        }

        /** An erasure empties the tail, which may hold the value. */
        void add(FeedEntry entry) {
            entries.add(entry);
            bytes += entry.bytes();
            end = entry.after();
            long kept = entry.table().equals(ERASURES) ? 0 : bytesPerTail;
            while (bytes > kept) {
                bytes -= entries.remove().bytes();
            }
        }

        /** An entry from before the watch may have an erasure that is acknowledged and has not arrived here. */
        boolean covers(Progress.Lane lane) {
            return lane.position().next() >= Math.max(lane.began.next(), end.next() - entries.size());
        }
    }

    Tails(long bytesPerTail, Feeder.Host host) {
        this.bytesPerTail = bytesPerTail;
        this.host = host;
    }

    @GuardedBy("this")
    private Tail tail(int shard) {
        return Objects.requireNonNull(tails.get(shard));
    }

    /** Counts a new watcher of a shard. Returns true if the tail is new, so that a thread has to follow the shard. */
    synchronized boolean watch(Progress.Lane lane) {
        boolean created = tails.putIfAbsent(lane.shard, new Tail(lane.began)) == null;
        tail(lane.shard).watchers++;
        return created;
    }

    /** Forgets a watcher that has gone. */
    synchronized void leave(Watcher watcher, Progress progress) {
        release(watcher);
        for (Progress.Lane lane : progress.lanes()) {
            tail(lane.shard).watchers--;
        }
    }

    /** Where the thread of a shard reads on. If nobody watches it, drops the tail and returns null. */
    synchronized @Nullable Position endOrDrop(int shard) {
        if (tail(shard).watchers == 0) {
            tails.remove(shard);
            return null;
        }
        return tail(shard).end;
    }

    /** How many entries a ledger is known to have. A replica with fewer cannot bring a watcher up to date. */
    synchronized long known(Progress.Lane lane) {
        Tail tail = tails.get(lane.shard);
        return Math.max(lane.began.next(), tail == null ? 0 : tail.end.next());
    }

    /** The watchers of a shard that are up to date. */
    synchronized List<Watcher> liveIn(int shard) {
        return tail(shard).index.all();
    }

    /** Takes over a watcher, if the tails have all that it lacks and its buffer has room for that. */
    synchronized CatchUp.Outcome join(Watcher watcher, Progress progress) {
        if (watcher.isEnding()) {
            return CatchUp.Outcome.UP_TO_DATE;
        }
        List<ShardEvent> lacking = new ArrayList<>();
        for (Progress.Lane lane : progress.lanes()) {
            Tail tail = tail(lane.shard);
            if (!tail.covers(lane)) {
                return CatchUp.Outcome.MORE;
            }
            Iterator<FeedEntry> newest = tail.entries.descendingIterator();
            for (long left = tail.end.next() - lane.position().next(); left > 0; left--) {
                FeedEntry entry = newest.next();
                if (watcher.selection().takes(entry)) {
                    lacking.add(new ShardEvent(lane.shard, entry));
                }
            }
        }
        lacking.sort(ShardEvent.BY_TIME);
        for (ShardEvent event : lacking) {
            if (!progress.hand(watcher, event, host.events())) {
                return CatchUp.Outcome.FULL;
            }
        }
        for (Progress.Lane lane : progress.lanes()) {
            tail(lane.shard).index.add(watcher);
        }
        live.put(watcher, progress);
        watcher.setLive(true);
        return CatchUp.Outcome.UP_TO_DATE;
    }

    @GuardedBy("this")
    private void release(Watcher watcher) {
        Progress progress = live.remove(watcher);
        if (progress != null) {
            watcher.setLive(false);
            for (Progress.Lane lane : progress.lanes()) {
                tail(lane.shard).index.remove(watcher);
            }
        }
    }

    /** Adds the next entries of a shard to its tail, and sends them to the watchers. */
    void publish(int shard, List<FeedEntry> entries) {
        arrived.add(entries.stream().map(entry -> new ShardEvent(shard, entry)).toList());
        Set<Watcher> fed = new HashSet<>();
        List<Watcher> overfull = new ArrayList<>();
        dispatch(fed, overfull);
        Dispatcher.haveSent(host.senders(), List.copyOf(fed));
        overfull.forEach(watcher -> host.behind().fallen(watcher, true));
    }

    private synchronized void dispatch(Set<Watcher> fed, List<Watcher> overfull) {
        Queue<ShardEvent> events = new PriorityQueue<>(ShardEvent.BY_TIME);
        for (List<ShardEvent> page; (page = arrived.poll()) != null; ) {
            events.addAll(page);
        }
        for (ShardEvent event; (event = events.poll()) != null; ) {
            List<Watcher> matching = new ArrayList<>();
            tail(event.shard).index.match(event.entry, matching::add);
            for (Watcher watcher : matching) {
                if (current(watcher).hand(watcher, event, host.events())) {
                    fed.add(watcher);
                } else {
                    release(watcher);
                    overfull.add(watcher);
                }
            }
            tail(event.shard).add(event.entry);
        }
    }

    /** Moves a watcher that is up to date past the entries that were not for it. */
    @GuardedBy("this")
    private Progress current(Watcher watcher) {
        Progress progress = Objects.requireNonNull(live.get(watcher));
        for (Progress.Lane lane : progress.lanes()) {
            lane.advance(tail(lane.shard).end);
        }
        return progress;
    }

    /** Adds a heartbeat to the buffer of a watcher, with its position if it is up to date. */
    synchronized void heartbeat(Watcher watcher) {
        watcher.heartbeat(watcher.isLive() ? current(watcher).id() : null);
    }
}
