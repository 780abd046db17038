package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.FeedReader;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads each block once when it is published, and hands its entries to the watchers that are up to date. A watcher
 * whose buffer is full falls behind, and is fed from the ledger until it is up to date again. So the dispatcher never
 * waits for a watcher.
 *
 * <p>It reads nothing while there are no such watchers. When the database is reopened, all watchers fall behind, and
 * the dispatcher starts again.
 *
 * <p>Threading: one thread runs it. Any thread may call {@link #join}, {@link #leave} and {@link #stop}. The
 * committer's thread calls the bell.
 */
final class FeedDispatcher implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(FeedDispatcher.class);

    /** Up to this many watchers are served by this thread. The sending to others is shared with other threads. */
    private static final int SENT_TO_ALONE = 32;
    /** The longest sleep, and so the longest time before the dispatcher notices that the database was reopened. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final FeedSource source;
    private final Executor senders;
    private final LongAdder events;
    private final LagListener lagListener;
    private final Runnable tick;

    private final ConcurrentLinkedQueue<Watcher> joining = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<Watcher> leaving = new ConcurrentLinkedQueue<>();
    private final Runnable bell = this::published;
    private volatile boolean rung;
    private volatile @Nullable Thread asleep;
    private volatile boolean stopped;

    /** Null while there are no watchers. Other threads only compare it with null. */
    private volatile @Nullable FeedReader reader;

    // ---- Used only by the dispatcher's thread.

    private final WatchIndex watchers = new WatchIndex();
    private final List<Watcher> marked = new ArrayList<>();
    private final List<Watcher> overfull = new ArrayList<>();
    private @Nullable LedgerFeed feed;
    /** Sequence number of the next entry to dispatch, while there is a reader. */
    private long next;
    /** The {@link EventId#block} for that position. */
    private long shortHash;

    private long tickedNanos = System.nanoTime();

    /** Takes over watchers that are not up to date. */
    interface LagListener {
        /**
         * @param overfull whether the reason is that the watcher's buffer is full
         */
        void onLagging(Watcher watcher, boolean overfull);
    }

    /**
     * @param senders threads that help to send to many watchers
     * @param events counts the events handed to watchers
     * @param tick runs several times a second
     */
    FeedDispatcher(FeedSource source, Executor senders, LongAdder events, LagListener lagListener, Runnable tick) {
        this.source = source;
        this.senders = senders;
        this.events = events;
        this.lagListener = lagListener;
        this.tick = tick;
    }

    /** Takes over a watcher that was up to date a moment ago. */
    void join(Watcher watcher) {
        joining.add(watcher);
        wake();
    }

    /** Forgets a watcher that has gone. */
    void leave(Watcher watcher) {
        leaving.add(watcher);
        wake();
    }

    void stop() {
        stopped = true;
        wake();
    }

    /** Without watchers, a commit need not pay for waking this thread. */
    private void published() {
        if (reader != null) {
            wake();
        }
    }

    /** Never blocks, and does almost nothing while the dispatcher is awake. */
    private void wake() {
        rung = true;
        Thread sleeper = asleep;
        if (sleeper != null) {
            LockSupport.unpark(sleeper);
        }
    }

    @Override
    public void run() {
        while (!stopped) {
            rung = false;
            boolean idle = true;
            try {
                idle = !step();
            } catch (IOException | RuntimeException e) {
                failed(e);
            }
            long now = System.nanoTime();
            if (now - tickedNanos >= TICK_NANOS) {
                tickedNanos = now;
                tick.run();
            }
            if (idle) {
                sleep();
            }
        }
        feed(null);
    }

    private void sleep() {
        asleep = Thread.currentThread();
        if (!rung && !stopped) {
            LockSupport.parkNanos(this, TICK_NANOS);
        }
        asleep = null;
    }

    /** Processes what is new. Returns whether there was anything to do. */
    private boolean step() throws IOException {
        feed(source.now());
        for (Watcher gone; (gone = leaving.poll()) != null; ) {
            remove(gone);
        }
        for (Watcher next; (next = joining.poll()) != null; ) {
            take(next);
        }
        FeedReader current = reader;
        LedgerFeed open = feed;
        LedgerId ledger = open == null ? null : open.ledgerId();
        LedgerBlock block = current == null ? null : current.next();
        if (block == null || open == null || ledger == null) {
            return false;
        }
        BlockEvents blockEvents = new BlockEvents(open, ledger, block);
        dispatch(block, blockEvents);
        next = blockEvents.sequence(block.entryCount());
        shortHash = blockEvents.shortHash();
        return true;
    }

    /** Switches to another feed if the database was reopened. */
    private void feed(@Nullable LedgerFeed now) {
        LedgerFeed before = feed;
        if (now == before) {
            return;
        }
        if (before != null) {
            before.removeBell(bell);
        }
        markAllLagging();
        feed = now;
        if (now != null) {
            now.addBell(bell);
        }
    }

    /** Releases all watchers. They continue from the ledger, at their current positions. */
    private void markAllLagging() {
        send();
        overfull.clear();
        for (Watcher watcher : watchers.all()) {
            watchers.remove(watcher);
            watcher.setLive(false);
            if (watcher.next() < next) {
                watcher.advanceTo(next, shortHash);
            }
            lagListener.onLagging(watcher, false);
        }
        closeReader();
    }

    private void closeReader() {
        FeedReader current = reader;
        reader = null;
        try {
            if (current != null) {
                current.close();
            }
        } catch (IOException e) {
            LOG.debug("The change stream's reader could not be closed", e);
        }
    }

    private void failed(Exception e) {
        if (source.now() == feed) {
            LOG.warn("The change stream cannot read published entries: {}", String.valueOf(e.getMessage()), e);
        }
        // Each watcher tries again through CatchUp, and is cut if that fails too.
        markAllLagging();
    }

    private void remove(Watcher gone) {
        if (gone.isLive()) {
            watchers.remove(gone);
            gone.setLive(false);
            if (watchers.isEmpty()) {
                closeReader();
            }
        }
    }

    private void take(Watcher watcher) throws IOException {
        LedgerFeed open = feed;
        if (watcher.isEnding()) {
            return;
        }
        if (open == null || !watcher.knows(open)) {
            lagListener.onLagging(watcher, false);
            return;
        }
        FeedReader current = reader;
        if (current == null) {
            try {
                current = open.reader(watcher.next());
            } catch (IOException | RuntimeException e) {
                lagListener.onLagging(watcher, false);
                throw e;
            }
            reader = current;
            next = current.nextSequence();
            shortHash = EventId.shortHash(current.lastHash());
        } else if (watcher.next() < next) {
            lagListener.onLagging(watcher, false);
            return;
        }
        watcher.setLive(true);
        watchers.add(watcher);
    }

    private void dispatch(LedgerBlock block, BlockEvents blockEvents) throws IOException {
        long before = EventId.shortHash(block.header().previousHash());
        TableName table = null;
        TableWatchers ofTable = null;
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = blockEvents.moveTo(i);
            if (table == null || !leaf.isOf(table)) {
                table = leaf.table();
                ofTable = watchers.of(table);
            }
            TableName of = table;
            long sequence = blockEvents.sequence(i);
            long behindHash = i == 0 ? before : blockEvents.shortHash();
            if (ofTable != null) {
                ofTable.match(
                        block.array(),
                        leaf.keyOffset(),
                        leaf.keyLength(),
                        watcher -> deliver(watcher, of, sequence, behindHash, blockEvents));
            }
            if (!table.isSystem()) {
                watchers.ofAllTables().forEach(watcher -> deliver(watcher, of, sequence, behindHash, blockEvents));
            }
        }
        for (Watcher watcher : overfull) {
            watchers.remove(watcher);
            lagListener.onLagging(watcher, true);
        }
        overfull.clear();
        send();
        if (watchers.isEmpty()) {
            closeReader();
        }
    }

    private void deliver(Watcher watcher, TableName table, long sequence, long behindHash, BlockEvents blockEvents) {
        if (!watcher.isLive() || sequence < watcher.next()) {
            return;
        }
        FeedPermissions.EntryVisibility extent = watcher.admit(table);
        if (extent == FeedPermissions.EntryVisibility.NOTHING) {
            return;
        }
        SharedEvent event = blockEvents.eventOrFail(extent, watcher);
        if (watcher.offer(event)) {
            watcher.advanceTo(sequence + 1, blockEvents.shortHash());
            events.increment();
            if (watcher.mark()) {
                marked.add(watcher);
            }
        } else {
            watcher.setLive(false);
            watcher.advanceTo(sequence, behindHash);
            overfull.add(watcher);
        }
    }

    private void send() {
        int alone = Math.min(SENT_TO_ALONE, marked.size());
        marked.forEach(Watcher::unmark);
        flushWatchers(senders, marked.subList(alone, marked.size()));
        marked.subList(0, alone).forEach(Watcher::send);
        marked.clear();
    }

    /** Lets other threads send the buffered events of watchers. */
    static void flushWatchers(Executor senders, List<Watcher> many) {
        for (int from = 0; from < many.size(); from += SENT_TO_ALONE) {
            List<Watcher> part = List.copyOf(many.subList(from, Math.min(many.size(), from + SENT_TO_ALONE)));
            try {
                senders.execute(() -> part.forEach(Watcher::send));
            } catch (RejectedExecutionException stopping) {
                part.forEach(Watcher::send);
            }
        }
    }

    /** The position of a watcher; null while it is behind. Only for the dispatcher's thread. */
    @Nullable
    EventId positionOf(Watcher watcher) {
        LedgerFeed open = feed;
        LedgerId ledger = open == null ? null : open.ledgerId();
        if (ledger == null || !watcher.isLive()) {
            return null;
        }
        return watcher.next() > next
                ? new EventId(ledger, watcher.next(), watcher.block())
                : new EventId(ledger, next, shortHash);
    }
}
