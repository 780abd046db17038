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
 * Threads that check blocks and files independently of each other. Results are returned in the order of submission. The
 * number of waiting batches is limited, which bounds the memory.
 *
 * <p>Threading: used by one thread.
 */
final class AuditPool implements AutoCloseable {
    private final ExecutorService executor;
    private final int waitingMax;
    private final Supplier<BlockAudit> audits;
    private final ConcurrentLinkedQueue<BlockAudit> idle = new ConcurrentLinkedQueue<>();
    private final List<BlockAudit> made = new ArrayList<>();
    private final Deque<Future<List<Result>>> waiting = new ArrayDeque<>();

    /** A step, and the result of its check if it is a block. */
    record Result(LedgerScanStep step, @Nullable AuditedBlock block) {}

    /** Receives results. */
    @FunctionalInterface
    interface ResultConsumer {
        void accept(List<Result> results) throws IOException;
    }

    /**
     * @param threads number of threads, at least 1
     * @param audits creates the object that checks blocks; called once for each thread
     */
    @SuppressWarnings("ThreadPriorityCheck") // The priority is only a hint; Pace limits the speed.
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

    /** Submits a batch. If too many batches wait, returns the results of older ones first. */
    void submit(List<LedgerScanStep> steps, ResultConsumer consumer) throws IOException {
        while (waiting.size() >= waitingMax) {
            consumer.accept(get(waiting.remove()));
        }
        waiting.add(executor.submit(() -> check(steps)));
    }

    /** Returns the results of all submitted batches. */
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

    /** Moves the sums of all threads to a total. No batch may be waiting. */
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

    /** Runs tasks in parallel and returns their results in order. */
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

    /** Ends the threads and cancels their work. */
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
