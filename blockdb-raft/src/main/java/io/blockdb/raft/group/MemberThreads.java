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
 * The background work of one replica, besides that of Ratis. All replicas of a server use the same threads.
 *
 * <p>Threading: any thread.
 */
public final class MemberThreads {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);
    private static final long STOP_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A shard whose round takes longer, such as one without a leader, does not hold up the others. */
    private static final long TURN_MILLIS = 20;

    private static final long TURN_WAIT_MILLIS = 50;

    /** Runs what may take long. */
    public final Executor workers = this::work;

    private final SharedPools shared;

    @GuardedBy("this")
    private final List<Future<?>> repeated = new ArrayList<>();

    /** The threads that work for this replica now. */
    @GuardedBy("this")
    private final Set<Thread> working = new HashSet<>();

    /** Also counts the tasks whose thread has not begun yet. */
    @GuardedBy("this")
    private int unfinished;

    private volatile boolean stopped;

    /** The threads of a server. */
    public static final class SharedPools {
        private static final int CORES = Runtime.getRuntime().availableProcessors();

        /** Reads and hashes proposals before they are applied. */
        public final ExecutorService decoders =
                Executors.newFixedThreadPool(Math.min(4, CORES), DaemonThreads.named("blockdb-proposals"));

        /** Runs what is due at a time, and must not wait. */
        private final ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("blockdb-member"));

        /** Runs what may wait. */
        public final ExecutorService workers =
                Executors.newCachedThreadPool(DaemonThreads.named("blockdb-member-work"));

        /** Null if there is a turn for each shard. */
        private final @Nullable Semaphore turns;

        public SharedPools(ShardSettings settings) {
            turns = settings.shards() > settings.turns() ? new Semaphore(settings.turns(), true) : null;
        }

        /** Called after the replicas have stopped. */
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
     * Waits until this shard may begin a round of Raft, and returns what ends its turn. More rounds at once than the
     * processors can serve would only make the groups smaller, and each round costs as much as many writes.
     */
    public Runnable awaitTurn() {
        Semaphore turns = shared.turns;
        try {
            if (turns != null && turns.tryAcquire(TURN_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                CompletableFuture<Boolean> ended = new CompletableFuture<>();
                CompletableFuture<?> unused = ended.completeOnTimeout(true, TURN_MILLIS, TimeUnit.MILLISECONDS)
                        .thenRun(turns::release);
                return () -> ended.complete(true);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return () -> {};
    }

    /** Whether this server has more shards than {@linkplain #awaitTurn turns}. */
    public boolean takesTurns() {
        return shared.turns != null;
    }

    private synchronized void work(Runnable task) {
        if (stopped) {
            throw new RejectedExecutionException("this replica has stopped");
        }
        shared.workers.execute(() -> {
            synchronized (this) {
                working.add(Thread.currentThread());
                if (stopped) {
                    Thread.currentThread().interrupt();
                }
            }
            try {
                task.run();
            } finally {
                synchronized (this) {
                    working.remove(Thread.currentThread());
                    unfinished--;
                    notifyAll();
                }
            }
        });
        unfinished++;
    }

    /**
     * Runs a task in a worker after some time. It runs even if this replica has stopped, so that it can answer those
     * who wait.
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

    /** The timer serves all replicas, so it only hands tasks to workers. */
    private synchronized void every(long millis, Runnable task) {
        repeated.add(shared.timer.scheduleWithFixedDelay(() -> run(task), millis, millis, TimeUnit.MILLISECONDS));
    }

    /** Repeats a task. A turn is left out while the one before still runs. */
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

    /** Runs a task now, and again after each pause. */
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

    /** Starts nothing new, and interrupts what waits. */
    public synchronized void stop() {
        stopped = true;
        repeated.forEach(task -> task.cancel(false));
        working.forEach(Thread::interrupt);
    }

    /** A worker may be creating this member's ledger or group, and must not go on after the database is closed. */
    public synchronized void awaitWorkers() {
        boolean interrupted = false;
        long end = System.nanoTime() + STOP_NANOS;
        for (long left; unfinished > 0 && (left = end - System.nanoTime()) > 0; ) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, left);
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
