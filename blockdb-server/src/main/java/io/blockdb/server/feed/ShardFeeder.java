package io.blockdb.server.feed;

import io.blockdb.base.DaemonThreads;
import io.blockdb.base.LedgerId;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Feeder} of a sharded cluster. For each watched shard, one thread polls for new entries, and passes them to
 * the {@link ShardTailDispatcher}. A lagging watcher is served by {@link ShardCatchUpStep}s until that dispatcher takes
 * the watcher over. Every read request includes its start position and can go to any replica, so moving a shard between
 * members needs no handling here.
 */
final class ShardFeeder implements Feeder {
    private static final Logger LOG = LoggerFactory.getLogger(ShardFeeder.class);

    private static final long TICK_MILLIS = 100;
    private static final long PAUSE_MILLIS = 500;
    /**
     * The number of consecutive failed reads of a shard after which its watchers' streams are terminated. Finding no
     * available replica does not count.
     */
    private static final int FAILURES_MAX = 20;

    private static final int PAGE_BYTES = 256 << 10;
    /**
     * The maximum number of shards from which pages of new entries are fetched concurrently. This bounds memory,
     * because a page may hold one very large batch.
     */
    private static final int PAGES_AT_ONCE = 4;

    private final ShardSources sources;
    /**
     * The circuit breaker for the calls that start a watch. Reads have a separate one, because a shard without a quorum
     * can still be read, although no watch can start on it.
     */
    private final ShardCircuitBreaker starts;

    private final ShardCircuitBreaker reads;
    private final FeedContext host;
    private final ShardTailDispatcher tails;
    private final Map<Watcher, WatchProgress> watchers = new ConcurrentHashMap<>();
    private final Semaphore pagePermits = new Semaphore(PAGES_AT_ONCE, true);
    private final ExecutorService perShard = Executors.newCachedThreadPool(DaemonThreads.numbered("feed-shard-"));
    /**
     * The pool for catch-up reading, which blocks on other members. The {@link Feed}'s workers must not do this work,
     * because blocking them would delay the periodic permission checks.
     */
    private final ScheduledThreadPoolExecutor mergers;

    private final ScheduledFuture<?> ticks;

    ShardFeeder(ShardSources sources, FeedLimits limits, FeedContext host) {
        this.sources = sources;
        this.starts = new ShardCircuitBreaker(sources);
        this.reads = new ShardCircuitBreaker(sources);
        this.host = host;
        this.tails = new ShardTailDispatcher(limits.bytes() / 2 / sources.count(), host);
        this.mergers = Feed.pool("feed-merge-", 2 * limits.workers());
        this.ticks =
                host.workers().scheduleWithFixedDelay(host.tick(), TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public Consumer<Watcher> open(WatchParameters request) throws WatchRefusedException, IOException {
        boolean all = request.shard() == WatchParameters.ALL_SHARDS;
        List<Integer> shards = all ? IntStream.range(0, sources.count()).boxed().toList() : List.of(request.shard());
        List<LedgerId> ledgers = new ArrayList<>();
        for (int shard : shards) {
            ledgers.add(sources.ledger(shard));
        }
        List<Long> wanted = WatchProgress.wanted(request, ledgers);
        WatchProgress progress = start(IntStream.range(0, shards.size())
                .mapToObj(i -> cursor(shards.get(i), ledgers.get(i), wanted.get(i)))
                .toList());
        progress.check(request, wanted);
        return watcher -> begin(watcher, progress);
    }

    private Callable<WatchProgress.WatchCursor> cursor(int shard, LedgerId ledger, long sequence) {
        return () -> new WatchProgress.WatchCursor(shard, ledger, starts.call(shard, source -> source.start(sequence)));
    }

    /** Queries all watched shards in parallel for their starting positions. */
    private WatchProgress start(List<Callable<WatchProgress.WatchCursor>> startCalls)
            throws WatchRefusedException, IOException {
        try {
            List<WatchProgress.WatchCursor> cursors = new ArrayList<>();
            for (Future<WatchProgress.WatchCursor> result : perShard.invokeAll(startCalls)) {
                cursors.add(result.get());
            }
            return new WatchProgress(cursors);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw WatchRefusedException.notOpen();
        } catch (RejectedExecutionException stopping) {
            throw WatchRefusedException.notOpen();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof NotServedException down) {
                throw new WatchRefusedException(Reason.NOT_READY, down.getMessage() + "; try again soon");
            }
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
        }
    }

    private void begin(Watcher watcher, WatchProgress progress) {
        watchers.put(watcher, progress);
        watcher.open(progress.id());
        for (WatchProgress.WatchCursor cursor : progress.cursors()) {
            try {
                if (tails.watch(cursor)) {
                    perShard.execute(() -> follow(cursor.shard));
                }
            } catch (RejectedExecutionException stopping) {
                watcher.abort();
            }
        }
    }

    /** Tails a shard, publishing its new entries until no watcher is left. */
    private void follow(int shard) {
        int failures = 0;
        for (FeedPosition end; !perShard.isShutdown() && (end = tails.endOrDrop(shard)) != null; ) {
            try {
                readNewEntries(shard, end);
                failures = 0;
            } catch (IOException | RuntimeException e) {
                LOG.debug("The change stream cannot read shard {}, trying again", shard, e);
                if (!(e instanceof NotServedException) && ++failures % FAILURES_MAX == 0) {
                    terminate(tails.liveIn(shard), e);
                }
                LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
            }
        }
    }

    private void readNewEntries(int shard, FeedPosition end) throws IOException {
        if (sources.call(shard, source -> source.await(end.next())) <= end.next()) {
            return;
        }
        ShardSource.Query query = new ShardSource.Query(end, end.next() + 1, null, PAGE_BYTES, true);
        pagePermits.acquireUninterruptibly();
        try {
            tails.publish(ShardEvent.of(
                    shard, sources.call(shard, source -> FeedPageReader.readFrom(source, query, List.of()))));
        } finally {
            pagePermits.release();
        }
    }

    @Override
    public void feed(Watcher watcher) {
        schedule(watcher, 0);
    }

    private void schedule(Watcher watcher, long millis) {
        try {
            ScheduledFuture<?> unused = mergers.schedule(() -> runCatchUpStep(watcher), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException stopping) {
            watcher.abort();
        }
    }

    private void runCatchUpStep(Watcher watcher) {
        WatchProgress progress = watchers.get(watcher);
        if (progress == null) {
            return;
        }
        try {
            CatchUpFeeder.Outcome outcome = catchUp(watcher, progress);
            watcher.send();
            if (outcome == CatchUpFeeder.Outcome.MORE) {
                schedule(watcher, 0);
            } else if (outcome == CatchUpFeeder.Outcome.FULL && !watcher.notifyWhenSent()) {
                schedule(watcher, CatchUpFeeder.RETRY_MILLIS);
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("Reading for a watcher failed", e);
            watcher.send();
            if (e instanceof NotServedException || watcher.countFailure() < FAILURES_MAX) {
                schedule(watcher, PAUSE_MILLIS);
            } else {
                terminate(List.of(watcher), e);
            }
        }
    }

    private CatchUpFeeder.Outcome catchUp(Watcher watcher, WatchProgress progress) throws IOException {
        CatchUpFeeder.Outcome outcome = tails.join(watcher, progress);
        if (outcome != CatchUpFeeder.Outcome.MORE) {
            return outcome;
        }
        outcome = new ShardCatchUpStep(reads, tails, watcher, progress, host.events()).run();
        watcher.countSuccess();
        return outcome == CatchUpFeeder.Outcome.UP_TO_DATE ? tails.join(watcher, progress) : outcome;
    }

    private void terminate(List<Watcher> affected, Exception cause) {
        LOG.error("Closing {} change streams, because a shard cannot be read", affected.size(), cause);
        for (Watcher watcher : affected) {
            host.cutter().terminate(watcher, ErrorCode.INTERNAL, "a shard cannot be read; see the server's log");
        }
    }

    @Override
    public void heartbeat(Watcher watcher) {
        tails.heartbeat(watcher);
    }

    @Override
    public void leave(Watcher watcher) {
        WatchProgress progress = watchers.remove(watcher);
        if (progress != null) {
            tails.leave(watcher, progress);
        }
    }

    @Override
    public void close() {
        ticks.cancel(false);
        mergers.shutdownNow();
        perShard.shutdownNow();
    }
}
