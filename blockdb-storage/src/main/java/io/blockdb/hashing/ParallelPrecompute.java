package io.blockdb.hashing;

import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Uses a second core to help hash or compress the operations of a large batch. The calling thread processes them from
 * the front, and a thread of the common fork-join pool from the back, until the two meet. The caller never waits: it
 * computes any result that the helper has not finished.
 *
 * <p>Threading: one thread creates, uses and closes an instance.
 */
public final class ParallelPrecompute<T> implements AutoCloseable {

    /**
     * The minimum batch size in bytes for which a helper is started. Processing a smaller batch takes hardly longer
     * than waking a thread.
     */
    private static final int BYTES_MIN = 128 << 10;

    private static final boolean HAS_SECOND_CORE = Runtime.getRuntime().availableProcessors() > 1;

    private final IntFunction<@Nullable T> compute;
    private final AtomicReferenceArray<@Nullable T> results;
    private final ForkJoinTask<?> task = ForkJoinTask.adapt(this::run);
    private volatile boolean met;

    private ParallelPrecompute(int operations, IntFunction<@Nullable T> compute) {
        this.compute = compute;
        this.results = new AtomicReferenceArray<>(operations);
    }

    /**
     * Starts the helper task. Returns null instead if the batch is too small, or the machine has only one core.
     *
     * @param compute computes the result for the operation with a given index
     */
    public static <T> @Nullable ParallelPrecompute<T> start(
            int operations, long bytes, IntFunction<@Nullable T> compute) {
        if (bytes < BYTES_MIN || operations < 2 || !HAS_SECOND_CORE) {
            return null;
        }
        ParallelPrecompute<T> precompute = new ParallelPrecompute<>(operations, compute);
        ForkJoinTask<?> unused = precompute.task.fork();
        return precompute;
    }

    /**
     * Computes results from the last operation backwards, until the calling thread reaches a finished result. An
     * exception just ends this task, because the calling thread gets the same exception when it computes that operation
     * itself.
     */
    private void run() {
        for (int i = results.length() - 1; i > 0 && !met; i--) {
            results.setRelease(i, compute.apply(i));
        }
    }

    /**
     * Returns the helper's result for an operation, or null if the caller must compute it. Call this in ascending
     * order: the first result that is found stops the helper.
     */
    public @Nullable T made(int operation) {
        T result = results.getAcquire(operation);
        if (result != null && !met) {
            met = true;
        }
        return result;
    }

    /** Stops the helper, and withdraws its task from the pool if it has not started yet. */
    @Override
    public void close() {
        met = true;
        task.tryUnfork();
    }
}
