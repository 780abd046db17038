package io.blockdb.server.feed;

import io.blockdb.base.DaemonThreads;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The change stream: sends each entry to its watchers once, in ledger order, starting at any sequence and continuing as
 * new entries are published.
 *
 * <p>A watcher first receives earlier entries from the ledger, as fast as it reads them ({@link CatchUpFeeder}). Once
 * it has caught up, the {@link FeedDispatcher} takes over, which reads each new block once for all watchers. A watcher
 * whose buffer overflows falls behind, and is fed from the ledger again. A watcher that reads nothing for several
 * seconds is disconnected, and can resume with the id of the last event that it received.
 *
 * <p>So no event is lost, writers never wait for a watcher, and each watcher's memory is bounded. If the database is
 * reopened, all watchers continue where they were. With shards, the {@link ShardFeeder} does the same for several
 * ledgers.
 *
 * <p>Threading: thread-safe.
 */
public final class Feed implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Feed.class);

    /**
     * How long a watcher whose stream is being terminated has to receive its buffered events, before its connection is
     * aborted.
     */
    private static final long ENDING_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** How long {@link #close} waits for the watchers to receive their last events. */
    private static final long CLOSING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final FeedLimits limits;
    private final FeedMemoryBudget memoryBudget;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
    private final AtomicInteger watcherCount = new AtomicInteger();
    private final AtomicInteger live = new AtomicInteger();
    private final LongAdder events = new LongAdder();
    private final LongAdder fellBehind = new LongAdder();
    private final LongAdder terminated = new LongAdder();
    private final ScheduledFuture<?> renewals;
    private final ScheduledThreadPoolExecutor workers;
    private final ScheduledThreadPoolExecutor senders;
    private final Feeder feeder;
    private volatile boolean closed;

    /**
     * Starts the change stream of a node, covering all shards if it is sharded. The result must be closed before the
     * node.
     */
    public static Feed of(Node node, FeedLimits limits, MemoryBudget memory) {
        NodeShards shards = node.shards();
        return new Feed(
                limits,
                memory,
                host -> shards == null
                        ? new LedgerFeeder(new NodeFeedSource(node), host)
                        : new ShardFeeder(new ClusterShardSources(shards), limits, host));
    }

    Feed(FeedLimits limits, MemoryBudget memory, Function<Feeder.FeedContext, Feeder> feederFactory) {
        this.limits = limits;
        this.memoryBudget = new FeedMemoryBudget(limits.bytes(), memory.forRequest());
        this.workers = pool("feed-behind-", limits.workers());
        this.senders = pool("feed-send-", limits.workers());
        this.feeder = feederFactory.apply(
                new Feeder.FeedContext(workers, senders, events, this::onLagging, this::terminate, this::tick));
        long renewal = limits.renewal().toNanos();
        this.renewals = workers.scheduleWithFixedDelay(this::renew, renewal, renewal, TimeUnit.NANOSECONDS);
    }

    static ScheduledThreadPoolExecutor pool(String name, int threads) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(threads, DaemonThreads.numbered(name));
        pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return pool;
    }

    /** A handle to a running watch, for the protocol handler that owns its connection. */
    public static final class Watch {
        private final Watcher watcher;

        private Watch(Watcher watcher) {
            this.watcher = watcher;
        }

        /** Stops the watch, and releases its buffer. The owner must call this when the connection is lost. */
        public void onConnectionLost() {
            watcher.abort();
        }
    }

    /**
     * Registers a watcher, and starts sending it events.
     *
     * @param sinkFactory starts the response, and returns the sink for its events. It is called only if the watcher is
     *     accepted
     * @throws WatchRefusedException if the watcher is rejected; no sink was created
     * @throws IOException if the ledger cannot be read; no sink was created
     */
    public Watch watch(WatchParameters request, Supplier<EventSink> sinkFactory)
            throws WatchRefusedException, IOException {
        if (closed) {
            throw WatchRefusedException.notOpen();
        }
        Consumer<Watcher> start = feeder.open(request);
        if (watcherCount.incrementAndGet() > limits.watchers()) {
            watcherCount.decrementAndGet();
            throw new WatchRefusedException(
                    Reason.TOO_MANY, "there are already " + limits.watchers() + " watchers, the maximum");
        }
        Watcher watcher;
        try {
            watcher =
                    new Watcher(request, sinkFactory.get(), memoryBudget, limits.bytesPerWatcher(), new WatcherOwner());
        } catch (RuntimeException | Error e) {
            watcherCount.decrementAndGet();
            throw e;
        }
        start.accept(watcher);
        watchers.add(watcher);
        watcher.send();
        feeder.feed(watcher);
        if (closed) {
            end(watcher);
        }
        return new Watch(watcher);
    }

    private final class WatcherOwner implements Watcher.Owner {
        @Override
        public void sent(Watcher watcher) {
            feeder.feed(watcher);
        }

        @Override
        public void onClosed(Watcher watcher) {
            if (watchers.remove(watcher)) {
                watcherCount.decrementAndGet();
                feeder.leave(watcher);
            }
        }
    }

    /**
     * Returns a watcher that has fallen behind to catch-up reading. If its buffer is full, catching up starts once the
     * buffer has drained.
     */
    private void onLagging(Watcher watcher, boolean bufferFull) {
        if (!bufferFull) {
            feeder.feed(watcher);
            return;
        }
        fellBehind.increment();
        watcher.send();
        if (!watcher.notifyWhenSent()) {
            feeder.feed(watcher);
        }
    }

    private void terminate(Watcher watcher, ErrorCode code, String message) {
        if (watcher.end(new StoreException(code, message))) {
            terminated.increment();
        }
    }

    /**
     * Disconnects stalled watchers, sends heartbeats to idle ones, and counts the live ones. Runs several times a
     * second.
     */
    private void tick() {
        long now = System.nanoTime();
        int upToDate = 0;
        List<Watcher> idle = new ArrayList<>();
        for (Watcher watcher : watchers) {
            if (watcher.isLive()) {
                upToDate++;
            }
            if (watcher.endingNanos(now) > ENDING_NANOS) {
                watcher.abort();
            } else if (watcher.stalledNanos(now) > limits.stall().toNanos()) {
                terminate(
                        watcher,
                        ErrorCode.BUSY,
                        "the client has read nothing for " + seconds(limits.stall())
                                + ": watch again with Last-Event-ID to continue from here");
            } else if (watcher.idleNanos(now) > limits.heartbeat().toNanos()) {
                feeder.heartbeat(watcher);
                idle.add(watcher);
            }
        }
        FeedDispatcher.flushWatchers(senders, idle);
        live.set(upToDate);
    }

    /**
     * Checks all watchers' credentials and permissions again, and terminates the streams of those that have lost them.
     */
    private void renew() {
        for (Watcher watcher : watchers) {
            try {
                if (watcher.isDenied() || !watcher.rights().renew()) {
                    terminate(
                            watcher,
                            ErrorCode.UNAUTHORIZED,
                            "the credentials of this watch have expired or were revoked, or the permission to watch"
                                    + " was withdrawn");
                }
            } catch (IOException | RuntimeException e) {
                // Retry at the next renewal, because the database may be reopening.
                LOG.debug("The permissions of a watcher could not be checked", e);
            }
        }
    }

    private static String seconds(Duration duration) {
        return duration.toMillis() / 1000.0 + " seconds";
    }

    /** Returns the current statistics. The number of lagging watchers may be slightly out of date. */
    FeedStats counts() {
        int now = watchers.size();
        return new FeedStats(
                now,
                Math.max(0, now - live.get()),
                memoryBudget.usedBytes(),
                events.sum(),
                fellBehind.sum(),
                terminated.sum());
    }

    /** Registers the change stream's gauges and counters. */
    public void bindTo(Metrics metrics) {
        metrics.gauge("blockdb_watchers", "Clients watching the change stream.", () -> counts().watchers());
        metrics.gauge(
                "blockdb_watchers_behind",
                "Watchers that are still receiving earlier entries.",
                () -> counts().behind());
        metrics.gauge(
                "blockdb_watch_queued_bytes",
                "Memory used by events queued for watchers.",
                () -> counts().queuedBytes());
        metrics.counter("blockdb_watch_events", "Events delivered to watchers.", () -> counts().events());
        metrics.counter(
                "blockdb_watchers_fallen_behind",
                "How often a watcher that was up to date fell behind because its buffer was full.",
                () -> counts().fellBehind());
        metrics.counter("blockdb_watchers_cut", "Change streams closed by the server.", () -> counts().cut());
    }

    private void end(Watcher watcher) {
        terminate(
                watcher,
                ErrorCode.UNAVAILABLE,
                "the server is stopping: watch again with Last-Event-ID to continue from here");
    }

    /**
     * Ends all streams with an event that gives the reason, waits briefly for the watchers to receive it, and stops the
     * threads.
     */
    @Override
    public void close() {
        closed = true;
        watchers.forEach(this::end);
        long deadline = System.nanoTime() + CLOSING_NANOS;
        while (!watchers.isEmpty() && System.nanoTime() < deadline) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(5));
        }
        watchers.forEach(Watcher::abort);
        feeder.close();
        renewals.cancel(true);
        workers.shutdownNow();
        senders.shutdownNow();
    }
}
