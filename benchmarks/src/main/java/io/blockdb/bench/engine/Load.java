package io.blockdb.bench.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.HdrHistogram.Histogram;

/**
 * Runs an operation many times in one or more threads, and measures each. As in db_bench, the time of an operation
 * starts at the end of the previous one. So it includes creating the key and the value, which is the same for every
 * engine.
 */
final class Load {
    private static final int DIGITS = 3;

    private Load() {}

    /** The operation to measure. */
    @FunctionalInterface
    interface Operation {
        /**
         * Runs the operation once.
         *
         * @param i number of the operation, from 0
         * @return number of entries written or read
         */
        long run(long i) throws Exception;
    }

    /** Creates the operation for one thread. */
    @FunctionalInterface
    interface OperationSource {
        Operation of(int thread);
    }

    /**
     * The result of a run.
     *
     * @param nanos from the start of the first thread to the end of the last
     * @param latencies times of the operations, in nanoseconds
     */
    record Result(long operations, long entries, long nanos, Histogram latencies) {
        double seconds() {
            return nanos / 1e9;
        }
    }

    /**
     * Runs operations up to a number or a time limit.
     *
     * @param operations number of operations of all threads together
     */
    static Result run(int threads, long operations, double secondsMax, OperationSource source) throws Exception {
        return run(threads, operations, secondsMax, new AtomicBoolean(), source);
    }

    /** Like {@link #run(int, long, double, OperationSource)}, but also ends when {@code stopped} becomes true. */
    static Result run(int threads, long operations, double secondsMax, AtomicBoolean stopped, OperationSource source)
            throws Exception {
        if (threads == 1) {
            return loop(0, 1, operations, secondsMax, stopped, source.of(0));
        }
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        try {
            CountDownLatch ready = new CountDownLatch(threads);
            List<Future<Result>> futures = new ArrayList<>();
            for (int thread = 0; thread < threads; thread++) {
                int number = thread;
                Operation operation = source.of(thread);
                Callable<Result> task = () -> {
                    ready.countDown();
                    ready.await();
                    return loop(number, threads, operations, secondsMax, stopped, operation);
                };
                futures.add(executor.submit(task));
            }
            ready.await();
            long begun = System.nanoTime();
            long done = 0;
            long entries = 0;
            Histogram latencies = new Histogram(DIGITS);
            for (Future<Result> future : futures) {
                Result part = future.get();
                done += part.operations;
                entries += part.entries;
                latencies.add(part.latencies);
            }
            return new Result(done, entries, System.nanoTime() - begun, latencies);
        } finally {
            executor.shutdownNow();
        }
    }

    private static Result loop(
            int first, int step, long operations, double secondsMax, AtomicBoolean stopped, Operation operation)
            throws Exception {
        Histogram latencies = new Histogram(DIGITS);
        long done = 0;
        long entries = 0;
        long begun = System.nanoTime();
        long end = begun + (long) (secondsMax * 1e9);
        long last = begun;
        for (long i = first; i < operations && last - end < 0 && !stopped.getPlain(); i += step) {
            entries += operation.run(i);
            long now = System.nanoTime();
            latencies.recordValue(now - last);
            last = now;
            done++;
        }
        return new Result(done, entries, last - begun, latencies);
    }
}
