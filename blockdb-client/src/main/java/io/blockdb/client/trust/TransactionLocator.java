package io.blockdb.client.trust;

import io.blockdb.base.DaemonThreads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the background requests that fetch the bundles of a client's own transactions, so that the next proved read has
 * few left to fetch.
 *
 * <p>No write waits for such a request. A bundle needs a signature from every shard of an earlier transaction, so it is
 * slower than a write, and can be unavailable while writes succeed. If the requests fall far behind, each further write
 * is only delayed by a fixed time, which lets them catch up.
 *
 * <p>Thread-safe.
 */
public final class TransactionLocator {
    /** How many requests may be queued before writes are delayed. */
    static final int QUEUED_MAX = 1000;

    static final int THREADS = 8;

    private static final long DELAY_MILLIS = 100;
    private static final long CLOSE_SECONDS = 5;

    /** The capacity of the client's backlog of transactions bounds the queue. */
    private final ThreadPoolExecutor pool = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named("blockdb-client-bundles"),
            new ThreadPoolExecutor.DiscardPolicy());

    /** Creates a locator, which starts threads only while it has requests. */
    public TransactionLocator() {
        pool.allowCoreThreadTimeOut(true);
    }

    /** Queues a blocking request, and returns a future that completes when the write that caused it may return. */
    public CompletableFuture<?> submit(Runnable request) {
        pool.execute(request);
        return pool.getQueue().size() <= QUEUED_MAX
                ? CompletableFuture.completedFuture(true)
                : CompletableFuture.runAsync(
                        () -> {}, CompletableFuture.delayedExecutor(DELAY_MILLIS, TimeUnit.MILLISECONDS));
    }

    /**
     * Drops the queued requests, and waits briefly for the running ones, because they may write to the checkpoint
     * store. The caller has already aborted their calls.
     */
    public void close() {
        pool.shutdown();
        pool.getQueue().clear();
        try {
            boolean unused = pool.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
