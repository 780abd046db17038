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
 * Sends entries to watchers as they are published, each entry once, in the order of the ledger, starting at any entry.
 *
 * <p>A watcher first receives earlier entries from the ledger, as fast as it reads them ({@link CatchUpFeeder}). Once
 * it is up to date, the {@link FeedDispatcher} feeds it, which reads each new block once for all watchers. A watcher
 * that reads too slowly, or gets too much at once, falls behind and is fed from the ledger again. A watcher that reads
 * nothing for several seconds is cut, and can continue with the id of the last event it received. So no event is lost,
 * writers never wait for a watcher, and the memory for each watcher is limited. If the database is reopened, all
 * watchers continue where they were. With shards, the {@link ShardFeeder} does the same for several ledgers.
 *
 * <p>Threading: any thread.
 */
public final class Feed implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Feed.class);

    /** How long a watcher that is cut has to receive its buffered events. */
    private static final long ENDING_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** How long closing waits for the watchers to receive their last events. */
    private static final long CLOSING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final FeedLimits limits;
    private final FeedMemoryBudget room;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
    private final AtomicInteger places = new AtomicInteger();
    private final AtomicInteger live = new AtomicInteger();
    private final LongAdder events = new LongAdder();
    private final LongAdder fellBehind = new LongAdder();
    private final LongAdder cut = new LongAdder();
    private final ScheduledFuture<?> renewals;
    private final ScheduledThreadPoolExecutor workers;
    private final ScheduledThreadPoolExecutor senders;
    private final Feeder feeder;
    private volatile boolean closed;

    /** Starts the feed of a node, over all its shards if it has some. It must be closed before the node. */
    public static Feed of(Node node, FeedLimits limits, MemoryBudget memory) {
        NodeShards shards = node.shards();
        return new Feed(
                limits,
                memory,
                host -> shards == null
                        ? new LedgerFeeder(new NodeFeedSource(node), host)
                        : new ShardFeeder(new ClusterShardSources(shards), limits, host));
    }

    Feed(FeedLimits limits, MemoryBudget memory, Function<Feeder.FeedContext, Feeder> feeding) {
        this.limits = limits;
        this.room = new FeedMemoryBudget(limits.bytes(), memory.forRequest());
        this.workers = pool("feed-behind-", limits.workers());
        this.senders = pool("feed-send-", limits.workers());
        this.feeder = feeding.apply(
                new Feeder.FeedContext(workers, senders, events, this::onLagging, this::terminate, this::tick));
        long renewal = limits.renewal().toNanos();
        this.renewals = workers.scheduleWithFixedDelay(this::renew, renewal, renewal, TimeUnit.NANOSECONDS);
    }

    static ScheduledThreadPoolExecutor pool(String name, int threads) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(threads, DaemonThreads.numbered(name));
        pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return pool;
    }

    /** A watcher, as seen by the owner of its connection. */
    public static final class Watch {
        private final Watcher watcher;

        private Watch(Watcher watcher) {
            this.watcher = watcher;
        }

        /** Must be called when the connection is lost. */
        public void onConnectionLost() {
            watcher.abort();
        }
    }

    /**
     * Starts to feed a watcher.
     *
     * @param outlet creates the destination of the events. It is called only if the watcher is accepted, and must have
     *     started the response
     * @throws WatchRefusedException if the watcher is refused; the outlet was not created
     * @throws IOException if the ledger cannot be read; the outlet was not created
     */
    public Watch watch(WatchParameters request, Supplier<EventSink> outlet) throws WatchRefusedException, IOException {
        if (closed) {
            throw WatchRefusedException.notOpen();
        }
        Consumer<Watcher> start = feeder.open(request);
        if (places.incrementAndGet() > limits.watchers()) {
            places.decrementAndGet();
            throw new WatchRefusedException(
                    Reason.TOO_MANY, "there are already " + limits.watchers() + " watchers, the maximum");
        }
        Watcher watcher;
        try {
            watcher = new Watcher(request, outlet.get(), room, limits.bytesPerWatcher(), new WatcherOwner());
        } catch (RuntimeException | Error e) {
            places.decrementAndGet();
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
                places.decrementAndGet();
                feeder.leave(watcher);
            }
        }
    }

    /** Called when a watcher is no longer up to date. */
    private void onLagging(Watcher watcher, boolean overfull) {
        if (!overfull) {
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
            cut.increment();
        }
    }

    /** Runs several times a second. */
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

    /** Cuts watchers that have lost their rights. */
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
                // Try again next time: the database may be reopening.
                LOG.debug("The permissions of a watcher could not be checked", e);
            }
        }
    }

    private static String seconds(Duration duration) {
        return duration.toMillis() / 1000.0 + " seconds";
    }

    /** The current counts. The number of watchers that are behind may be slightly out of date. */
    FeedStats counts() {
        int now = watchers.size();
        return new FeedStats(
                now, Math.max(0, now - live.get()), room.usedBytes(), events.sum(), fellBehind.sum(), cut.sum());
    }

    /** Adds the feed's metrics. */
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

    /** Ends all streams with an event that says why, waits briefly for the watchers to receive it, and stops. */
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
