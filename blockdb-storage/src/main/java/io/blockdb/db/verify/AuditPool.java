package io.blockdb.db.verify;

import io.blockdb.ledger.LedgerScanStep;
import io.blockdb.ledger.RawBlock;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread pool that checks blocks and files in parallel, and delivers the results in the order of submission. The
 * number of batches in flight is limited, which bounds the memory.
 *
 * <p>Threading: only one thread may submit work and receive results.
 */
final class AuditPool implements AutoCloseable {
    private final ExecutorService executor;
    private final int waitingMax;
    private final Supplier<BlockAudit> audits;
    private final ConcurrentLinkedQueue<BlockAudit> idle = new ConcurrentLinkedQueue<>();
    private final List<BlockAudit> made = new ArrayList<>();
    private final Deque<Future<List<Result>>> waiting = new ArrayDeque<>();

    /**
     * One item of the ledger scan, with the result of checking it; {@code block} is null if the item is not a block.
     */
    record Result(LedgerScanStep step, @Nullable AuditedBlock block) {}

    /** Receives the results of one batch, on the submitting thread. */
    @FunctionalInterface
    interface ResultConsumer {
        void accept(List<Result> results) throws IOException;
    }

    /**
     * Creates the pool.
     *
     * @param threads the number of threads, at least 1
     * @param inBackground whether the threads get the lowest priority
     * @param audits creates a block checker; called at most once per thread
     */
    @SuppressWarnings("ThreadPriorityCheck") // The priority is only a hint; ReadThrottle limits the speed.
    AuditPool(int threads, boolean inBackground, Supplier<BlockAudit> audits) {
        AtomicInteger number = new AtomicInteger();
        this.executor = Executors.newFixedThreadPool(threads, task -> {
            Thread thread = new Thread(task, "blockdb-verify-" + number.incrementAndGet());
            thread.setDaemon(true);
            thread.setPriority(inBackground ? Thread.MIN_PRIORITY : Thread.NORM_PRIORITY);
            return thread;
        });
        this.waitingMax = 2 * threads + 1;
        this.audits = audits;
    }

    /**
     * Submits a batch for checking. If too many batches are in flight, it first waits for the oldest ones, and passes
     * their results to the consumer.
     */
    void submit(List<LedgerScanStep> steps, ResultConsumer consumer) throws IOException {
        while (waiting.size() >= waitingMax) {
            consumer.accept(get(waiting.remove()));
        }
        waiting.add(executor.submit(() -> check(steps)));
    }

    /** Waits for all submitted batches, and passes their results to the consumer in order. */
    void drain(ResultConsumer consumer) throws IOException {
        while (!waiting.isEmpty()) {
            consumer.accept(get(waiting.remove()));
        }
    }

    private List<Result> check(List<LedgerScanStep> steps) throws IOException {
        BlockAudit audit = idle.poll();
        if (audit == null) {
            audit = audits.get();
            synchronized (made) {
                made.add(audit);
            }
        }
        List<Result> results = new ArrayList<>(steps.size());
        for (LedgerScanStep step : steps) {
            RawBlock raw = step.block();
            results.add(new Result(step, raw == null ? null : audit.check(raw)));
        }
        idle.add(audit);
        return results;
    }

    /** Adds the entry hash sums of all threads to {@code total}, and resets them. No batch may be in flight. */
    void moveSumsTo(EntrySums total) {
        synchronized (made) {
            made.forEach(audit -> audit.sums().moveTo(total));
        }
    }

    /** Receives the result of a task. */
    @FunctionalInterface
    interface Sink<T> {
        void take(T result) throws IOException;
    }

    /** Runs tasks in parallel, and passes their results to the sink in the order of the list. */
    <T> void all(List<Callable<T>> tasks, Sink<T> sink) throws IOException {
        List<Future<T>> futures = new ArrayList<>();
        for (Callable<T> task : tasks) {
            futures.add(executor.submit(task));
        }
        for (Future<T> future : futures) {
            sink.take(get(future));
        }
    }

    private static <T> T get(Future<T> future) throws IOException {
        boolean interrupted = false;
        try {
            for (; ; ) {
                try {
                    return future.get();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof IOException failure) {
                throw failure;
            }
            if (cause instanceof RuntimeException failure) {
                throw failure;
            }
            if (cause instanceof Error failure) {
                throw failure;
            }
            throw new IllegalStateException("a check ended with " + cause, cause);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Interrupts the threads, and waits until they have ended. */
    @Override
    public void close() {
        executor.shutdownNow();
        boolean interrupted = false;
        boolean ended = false;
        while (!ended) {
            try {
                ended = executor.awaitTermination(1, TimeUnit.MINUTES);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
