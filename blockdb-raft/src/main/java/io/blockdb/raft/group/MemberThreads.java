package io.blockdb.raft.group;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.DaemonThreads;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the background tasks of one replica, apart from those of Ratis, and stops them together. All replicas of a
 * server share the same thread pools.
 *
 * <p>Threading: thread-safe.
 */
public final class MemberThreads {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);
    private static final long STOP_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * How long a shard may hold a permit for a Raft round. The permit is then released, so that a slow shard, such as
     * one without a leader, does not delay the others.
     */
    private static final long PERMIT_HOLD_MILLIS = 20;

    private static final long PERMIT_WAIT_MILLIS = 50;

    /** The fractional parts of this number's multiples are nearly evenly spaced, however many are taken. */
    private static final double GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

    /** Runs this replica's tasks that may block. Rejects tasks after {@link #stop}. */
    public final Executor workers = this::work;

    private final SharedPools shared;

    @GuardedBy("this")
    private final List<Future<?>> periodicTasks = new ArrayList<>();

    /** The threads that are currently running a task of this replica. */
    @GuardedBy("this")
    private final Set<Thread> runningThreads = new HashSet<>();

    /** The number of unfinished tasks, including those that have not started yet. */
    @GuardedBy("this")
    private int unfinished;

    private volatile boolean stopped;

    /** The thread pools that all replicas of a server share. */
    public static final class SharedPools {
        private static final int CORES = Runtime.getRuntime().availableProcessors();

        /** Decodes and hashes proposals before they are applied. */
        public final ExecutorService decoders =
                Executors.newFixedThreadPool(Math.min(4, CORES), DaemonThreads.named("blockdb-proposals"));

        /** Triggers the scheduled tasks of all replicas. Its tasks must not block. */
        private final ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("blockdb-member"));

        /** An unbounded pool for tasks that may block. */
        public final ExecutorService workers =
                Executors.newCachedThreadPool(DaemonThreads.named("blockdb-member-work"));

        /**
         * The permits that limit concurrent Raft rounds across shards; null if there would be a permit for every shard.
         */
        private final @Nullable Semaphore turns;

        public SharedPools(ShardSettings settings) {
            turns = settings.shards() > settings.turns() ? new Semaphore(settings.turns(), true) : null;
        }

        /** Shuts the pools down. Called after all replicas have stopped. */
        public void stop() {
            workers.shutdownNow();
            timer.shutdownNow();
            decoders.shutdown();
        }
    }

    public MemberThreads(SharedPools shared) {
        this.shared = shared;
    }

    /**
     * Acquires a permit for this shard to start a Raft round, and returns the action that releases it. After 50 ms, the
     * round proceeds without a permit. More concurrent rounds than the CPUs can serve would only shrink the commit
     * groups, and each round costs as much as many writes.
     */
    public Runnable awaitTurn() {
        Semaphore turns = shared.turns;
        try {
            if (turns != null && turns.tryAcquire(PERMIT_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                CompletableFuture<Boolean> ended = new CompletableFuture<>();
                CompletableFuture<?> unused = ended.completeOnTimeout(true, PERMIT_HOLD_MILLIS, TimeUnit.MILLISECONDS)
                        .thenRun(turns::release);
                return () -> ended.complete(true);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return () -> {};
    }

    /** Returns whether this server has more shards than {@linkplain #awaitTurn permits} for concurrent Raft rounds. */
    public boolean takesTurns() {
        return shared.turns != null;
    }

    private synchronized void work(Runnable task) {
        if (stopped) {
            throw new RejectedExecutionException("this replica has stopped");
        }
        shared.workers.execute(() -> {
            synchronized (this) {
                runningThreads.add(Thread.currentThread());
                if (stopped) {
                    Thread.currentThread().interrupt();
                }
            }
            try {
                task.run();
            } finally {
                synchronized (this) {
                    runningThreads.remove(Thread.currentThread());
                    unfinished--;
                    notifyAll();
                }
            }
        });
        unfinished++;
    }

    /**
     * Runs a task on a worker after a delay. The task runs even if this replica has stopped, so that it can complete
     * the futures that callers wait for.
     */
    public void schedule(long nanos, Runnable task) {
        Runnable start = () -> {
            try {
                work(task);
            } catch (RejectedExecutionException hasStopped) {
                CompletableFuture<?> unused = CompletableFuture.runAsync(task);
            }
        };
        if (nanos > 0) {
            CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(start);
        } else {
            start.run();
        }
    }

    /**
     * Repeats a task on the timer thread. All replicas share that thread, so the task must only hand work to a worker.
     */
    private synchronized void every(long millis, Runnable task) {
        long first = firstDelayMillis(millis, periodicTasks.size());
        periodicTasks.add(shared.timer.scheduleWithFixedDelay(() -> run(task), first, millis, TimeUnit.MILLISECONDS));
    }

    /**
     * Returns the delay before the first run of a periodic task, which is at most its interval. The delays of
     * consecutive tasks are spread evenly over the interval. Otherwise all of a replica's tasks would wake their
     * workers together, which occupy the processors for several milliseconds, and delay the writes in flight.
     *
     * @param number how many periodic tasks were scheduled before this one
     */
    static long firstDelayMillis(long intervalMillis, int number) {
        return intervalMillis - (long) (intervalMillis * (number * GOLDEN_RATIO % 1));
    }

    /** Repeats a task on a worker at a fixed interval. A run is skipped while the previous one is still in progress. */
    public void everyInWorker(long millis, Runnable task) {
        AtomicBoolean running = new AtomicBoolean();
        every(millis, () -> {
            if (running.compareAndSet(false, true)) {
                workers.execute(() -> {
                    try {
                        run(task);
                    } finally {
                        running.set(false);
                    }
                });
            }
        });
    }

    /** Runs a task on a worker now, and again {@code pauseMillis} after each run ends. */
    public synchronized void repeat(long pauseMillis, Runnable task) {
        if (!stopped) {
            work(() -> {
                run(task);
                run(() -> {
                    Future<?> unused =
                            shared.timer.schedule(() -> repeat(pauseMillis, task), pauseMillis, TimeUnit.MILLISECONDS);
                });
            });
        }
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.atLevel(stopped ? Level.DEBUG : Level.WARN).setCause(e).log("upkeep of the member failed");
        }
    }

    /** Cancels this replica's periodic tasks, rejects new tasks, and interrupts those that are running. */
    public synchronized void stop() {
        stopped = true;
        periodicTasks.forEach(task -> task.cancel(false));
        runningThreads.forEach(Thread::interrupt);
    }

    /**
     * Waits up to 10 seconds for this replica's tasks to finish. A task may be creating the ledger or the Raft group,
     * and must not continue after the database is closed.
     */
    public synchronized void awaitWorkers() {
        boolean interrupted = false;
        long deadline = System.nanoTime() + STOP_NANOS;
        for (long remainingNanos; unfinished > 0 && (remainingNanos = deadline - System.nanoTime()) > 0; ) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (unfinished > 0) {
            LOG.warn("this member is closed while its background work still runs");
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
