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
 * Fans out new entries to the change stream's <i>live</i> watchers: those that have caught up with the ledger. It reads
 * each block once, when it is published. A watcher whose buffer is full is handed back to catch-up reading, so the
 * dispatcher never waits for a watcher.
 *
 * <p>Nothing is read while there are no live watchers. When the database is reopened, all watchers return to catch-up
 * reading, and the dispatcher starts afresh.
 *
 * <p>Threading: runs on its own thread. Any thread may call {@link #join}, {@link #leave} and {@link #stop}. The
 * committing thread calls the publish listener.
 */
final class FeedDispatcher implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(FeedDispatcher.class);

    /**
     * The number of watchers that one thread flushes at a time. The dispatcher's thread flushes the first group itself,
     * and passes further groups to the sender pool.
     */
    private static final int FLUSH_GROUP_SIZE = 32;
    /**
     * The interval of the periodic tick, and the dispatcher's longest sleep. It bounds the delay in noticing that the
     * database was reopened.
     */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final FeedSource source;
    private final Executor senders;
    private final LongAdder events;
    private final LagListener lagListener;
    private final Runnable tick;

    private final ConcurrentLinkedQueue<Watcher> joining = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<Watcher> leaving = new ConcurrentLinkedQueue<>();
    private final Runnable publishListener = this::published;
    private volatile boolean wakeRequested;
    private volatile @Nullable Thread parkedThread;
    private volatile boolean stopped;

    /**
     * The reader of newly published blocks; null while there are no live watchers. Other threads only compare it with
     * null.
     */
    private volatile @Nullable FeedReader reader;

    // ---- Confined to the dispatcher's thread.

    private final WatchIndex watchers = new WatchIndex();
    private final List<Watcher> pendingFlush = new ArrayList<>();
    private final List<Watcher> overfull = new ArrayList<>();
    private @Nullable LedgerFeed feed;
    /** The sequence of the next entry to dispatch. Meaningful only while there is a reader. */
    private long next;
    /** The short hash of the block that contains entry {@code next - 1}; see {@link EventId#block}. */
    private long shortHash;

    private long tickedNanos = System.nanoTime();

    /** Takes over watchers that have fallen behind the live stream. */
    interface LagListener {
        /**
         * Resumes catch-up reading for a watcher.
         *
         * @param bufferFull whether the watcher fell behind because its buffer is full
         */
        void onLagging(Watcher watcher, boolean bufferFull);
    }

    /**
     * Creates a dispatcher, which the caller must run on a thread of its own.
     *
     * @param senders the pool that helps to flush many watchers
     * @param events counts the events delivered to watchers' buffers
     * @param tick run on the dispatcher's thread several times a second
     */
    FeedDispatcher(FeedSource source, Executor senders, LongAdder events, LagListener lagListener, Runnable tick) {
        this.source = source;
        this.senders = senders;
        this.events = events;
        this.lagListener = lagListener;
        this.tick = tick;
    }

    /**
     * Queues a watcher that has just caught up, so that it receives new entries from this dispatcher. If the dispatcher
     * has meanwhile moved past the watcher's position, the watcher returns to catch-up reading instead.
     */
    void join(Watcher watcher) {
        joining.add(watcher);
        wake();
    }

    /** Queues a closed watcher for removal. */
    void leave(Watcher watcher) {
        leaving.add(watcher);
        wake();
    }

    void stop() {
        stopped = true;
        wake();
    }

    /**
     * Wakes the dispatcher after a block is published. Does nothing while no watcher is live (caught up), which saves
     * each commit the cost of the wake-up.
     */
    private void published() {
        if (reader != null) {
            wake();
        }
    }

    /** Wakes the dispatcher's thread. This never blocks, and is very cheap if the thread is already awake. */
    private void wake() {
        wakeRequested = true;
        Thread sleeper = parkedThread;
        if (sleeper != null) {
            LockSupport.unpark(sleeper);
        }
    }

    @Override
    public void run() {
        while (!stopped) {
            wakeRequested = false;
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
        switchFeed(null);
    }

    private void sleep() {
        parkedThread = Thread.currentThread();
        if (!wakeRequested && !stopped) {
            LockSupport.parkNanos(this, TICK_NANOS);
        }
        parkedThread = null;
    }

    /**
     * Applies the queued joins and leaves, and dispatches the next published block. Returns whether there was such a
     * block.
     */
    private boolean step() throws IOException {
        switchFeed(source.now());
        for (Watcher gone; (gone = leaving.poll()) != null; ) {
            remove(gone);
        }
        for (Watcher next; (next = joining.poll()) != null; ) {
            makeLive(next);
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

    /**
     * Switches to a new {@link LedgerFeed} if the database was reopened or closed, and hands all live watchers back to
     * catch-up reading.
     */
    private void switchFeed(@Nullable LedgerFeed now) {
        LedgerFeed before = feed;
        if (now == before) {
            return;
        }
        if (before != null) {
            before.removeBell(publishListener);
        }
        markAllLagging();
        feed = now;
        if (now != null) {
            now.addBell(publishListener);
        }
    }

    /** Hands all live watchers back to catch-up reading, from their current positions. */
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
        // Each watcher retries the read through CatchUpFeeder, which terminates the watcher's stream if the retries
        // fail too.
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

    private void makeLive(Watcher watcher) throws IOException {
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
            long precedingHash = i == 0 ? before : blockEvents.shortHash();
            if (ofTable != null) {
                ofTable.match(
                        block.array(),
                        leaf.keyOffset(),
                        leaf.keyLength(),
                        watcher -> deliver(watcher, of, sequence, precedingHash, blockEvents));
            }
            if (!table.isSystem()) {
                watchers.ofAllTables().forEach(watcher -> deliver(watcher, of, sequence, precedingHash, blockEvents));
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

    private void deliver(Watcher watcher, TableName table, long sequence, long precedingHash, BlockEvents blockEvents) {
        if (!watcher.isLive() || sequence < watcher.next()) {
            return;
        }
        FeedPermissions.EntryVisibility visibility = watcher.admit(table);
        if (visibility == FeedPermissions.EntryVisibility.NOTHING) {
            return;
        }
        SharedEvent event = blockEvents.eventOrFail(visibility, watcher);
        if (watcher.offer(event)) {
            watcher.advanceTo(sequence + 1, blockEvents.shortHash());
            events.increment();
            if (watcher.mark()) {
                pendingFlush.add(watcher);
            }
        } else {
            watcher.setLive(false);
            watcher.advanceTo(sequence, precedingHash);
            overfull.add(watcher);
        }
    }

    private void send() {
        int alone = Math.min(FLUSH_GROUP_SIZE, pendingFlush.size());
        pendingFlush.forEach(Watcher::unmark);
        flushWatchers(senders, pendingFlush.subList(alone, pendingFlush.size()));
        pendingFlush.subList(0, alone).forEach(Watcher::send);
        pendingFlush.clear();
    }

    /**
     * Flushes the buffered events of watchers on the sender pool, in groups. If the pool has shut down, flushes them on
     * the calling thread.
     */
    static void flushWatchers(Executor senders, List<Watcher> many) {
        for (int from = 0; from < many.size(); from += FLUSH_GROUP_SIZE) {
            List<Watcher> part = List.copyOf(many.subList(from, Math.min(many.size(), from + FLUSH_GROUP_SIZE)));
            try {
                senders.execute(() -> part.forEach(Watcher::send));
            } catch (RejectedExecutionException stopping) {
                part.forEach(Watcher::send);
            }
        }
    }

    /**
     * Returns a live watcher's position; null if the watcher is catching up. Must be called on the dispatcher's thread.
     */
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
