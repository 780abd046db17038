package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.raft.calls.NotServedException;
import io.blockdb.server.feed.WatchRefusedException.Reason;
import io.blockdb.service.ErrorCode;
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
 * Feeds the watchers of a cluster with shards. One thread follows each watched shard, and passes its new entries to the
 * {@link Tails}. A watcher that is behind gets {@link MergedSlice}s until the tails take it over. Every read names its
 * position and goes to any replica, so nothing here notices that a shard moves.
 */
final class ShardFeeder implements Feeder {
    private static final Logger LOG = LoggerFactory.getLogger(ShardFeeder.class);

    private static final long TICK_MILLIS = 100;
    private static final long PAUSE_MILLIS = 500;
    /** Watchers are cut if a shard answers this many reads in a row with an error. */
    private static final int FAILURES_MAX = 20;

    private static final int PAGE_BYTES = 256 << 10;
    /** A page may hold one very large entry, so only this many shards are read at once. */
    private static final int PAGES_AT_ONCE = 4;

    private final ShardSources sources;
    /** A shard without a majority can be read, but no watch can start in it. */
    private final FailFast starts;

    private final FailFast reads;
    private final Host host;
    private final Tails tails;
    private final Map<Watcher, Progress> watchers = new ConcurrentHashMap<>();
    private final Semaphore pages = new Semaphore(PAGES_AT_ONCE, true);
    private final ExecutorService perShard = Executors.newCachedThreadPool(Feed.daemons("feed-shard-"));
    /** They wait for other members. The workers of the feed must not, because they renew rights. */
    private final ScheduledThreadPoolExecutor mergers;

    private final ScheduledFuture<?> ticks;

    ShardFeeder(ShardSources sources, FeedLimits limits, Host host) {
        this.sources = sources;
        this.starts = new FailFast(sources);
        this.reads = new FailFast(sources);
        this.host = host;
        this.tails = new Tails(limits.bytes() / 2 / sources.count(), host);
        this.mergers = Feed.pool("feed-merge-", 2 * limits.workers());
        this.ticks =
                host.workers().scheduleWithFixedDelay(host.tick(), TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public Consumer<Watcher> open(WatchRequest request) throws WatchRefusedException, IOException {
        boolean all = request.shard() == WatchRequest.ALL_SHARDS;
        List<Integer> shards = all ? IntStream.range(0, sources.count()).boxed().toList() : List.of(request.shard());
        List<LedgerId> ledgers = new ArrayList<>();
        for (int shard : shards) {
            ledgers.add(sources.ledger(shard));
        }
        List<Long> wanted = Progress.wanted(request, ledgers);
        Progress progress = start(IntStream.range(0, shards.size())
                .mapToObj(i -> lane(shards.get(i), ledgers.get(i), wanted.get(i)))
                .toList());
        progress.check(request, wanted);
        return watcher -> begin(watcher, progress);
    }

    private Callable<Progress.Lane> lane(int shard, LedgerId ledger, long sequence) {
        return () -> new Progress.Lane(shard, ledger, starts.call(shard, source -> source.start(sequence)));
    }

    /** Asks all shards at once. */
    private Progress start(List<Callable<Progress.Lane>> questions) throws WatchRefusedException, IOException {
        try {
            List<Progress.Lane> lanes = new ArrayList<>();
            for (Future<Progress.Lane> answer : perShard.invokeAll(questions)) {
                lanes.add(answer.get());
            }
            return new Progress(lanes);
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

    private void begin(Watcher watcher, Progress progress) {
        watchers.put(watcher, progress);
        watcher.open(progress.id());
        for (Progress.Lane lane : progress.lanes()) {
            try {
                if (tails.watch(lane)) {
                    perShard.execute(() -> follow(lane.shard));
                }
            } catch (RejectedExecutionException stopping) {
                watcher.abort();
            }
        }
    }

    /** Reads the new entries of a shard for as long as somebody watches it. */
    private void follow(int shard) {
        int failures = 0;
        for (Position end; !perShard.isShutdown() && (end = tails.endOrDrop(shard)) != null; ) {
            try {
                readOn(shard, end);
                failures = 0;
            } catch (IOException | RuntimeException e) {
                LOG.debug("The feed cannot follow shard {}, trying again", shard, e);
                if (!(e instanceof NotServedException) && ++failures % FAILURES_MAX == 0) {
                    cut(tails.liveIn(shard), e);
                }
                LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
            }
        }
    }

    private void readOn(int shard, Position end) throws IOException {
        if (sources.call(shard, source -> source.await(end.next())) <= end.next()) {
            return;
        }
        ShardSource.Query query = new ShardSource.Query(end, end.next() + 1, null, PAGE_BYTES, true);
        pages.acquireUninterruptibly();
        try {
            tails.publish(
                    shard, sources.call(shard, source -> source.read(query)).entries());
        } finally {
            pages.release();
        }
    }

    @Override
    public void feed(Watcher watcher) {
        later(watcher, 0);
    }

    private void later(Watcher watcher, long millis) {
        try {
            ScheduledFuture<?> unused = mergers.schedule(() -> turn(watcher), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException stopping) {
            watcher.abort();
        }
    }

    private void turn(Watcher watcher) {
        Progress progress = watchers.get(watcher);
        if (progress == null) {
            return;
        }
        try {
            CatchUp.Outcome outcome = catchUp(watcher, progress);
            watcher.send();
            if (outcome == CatchUp.Outcome.MORE) {
                later(watcher, 0);
            } else if (outcome == CatchUp.Outcome.FULL && !watcher.tellWhenSent()) {
                later(watcher, CatchUp.RETRY_MILLIS);
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("Reading for a watcher failed", e);
            watcher.send();
            if (e instanceof NotServedException || watcher.countFailure() < FAILURES_MAX) {
                later(watcher, PAUSE_MILLIS);
            } else {
                cut(List.of(watcher), e);
            }
        }
    }

    private CatchUp.Outcome catchUp(Watcher watcher, Progress progress) throws IOException {
        CatchUp.Outcome outcome = tails.join(watcher, progress);
        if (outcome != CatchUp.Outcome.MORE) {
            return outcome;
        }
        outcome = new MergedSlice(reads, tails, watcher, progress, host.events()).run();
        watcher.countSuccess();
        return outcome == CatchUp.Outcome.UP_TO_DATE ? tails.join(watcher, progress) : outcome;
    }

    private void cut(List<Watcher> starved, Exception cause) {
        LOG.error("{} watchers are cut, because a shard cannot be read", starved.size(), cause);
        for (Watcher watcher : starved) {
            host.cutter().cut(watcher, ErrorCode.INTERNAL, "a shard cannot be read; see the server's log");
        }
    }

    @Override
    public void heartbeat(Watcher watcher) {
        tails.heartbeat(watcher);
    }

    @Override
    public void leave(Watcher watcher) {
        Progress progress = watchers.remove(watcher);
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
