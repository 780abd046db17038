package io.blockdb.db.index;

import io.blockdb.db.duty.Duty;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A synchronous hand-off: lets one thread run a task on another thread and wait for it. The compaction thread uses it
 * to have the maintenance thread write the manifest. Each task either runs to its end or is cancelled before it begins.
 *
 * <p>Threading: one thread at a time calls {@link #call}, another calls {@link #runPending}, and any thread may call
 * {@link #close}.
 */
final class HandOff {
    private record Pending(Duty.Step step, CompletableFuture<@Nullable Throwable> failure) {}

    private final AtomicReference<@Nullable Pending> pending = new AtomicReference<>();
    private volatile boolean closed;

    /**
     * Waits uninterruptibly until the other thread has run a task, and rethrows any failure of the task.
     *
     * @param wake makes the other thread call {@link #runPending}
     * @throws CancellationException if {@link #close} was called before the task began
     */
    void call(Duty.Step step, Runnable wake) throws IOException {
        Pending own = new Pending(step, new CompletableFuture<>());
        pending.set(own);
        if (closed) {
            close(); // The closing thread may have missed this task, so cancel it here.
        } else {
            wake.run();
        }
        Throwable failure = own.failure.join();
        if (failure instanceof IOException e) {
            throw e;
        }
        if (failure instanceof RuntimeException e) {
            throw e;
        }
        if (failure instanceof Error e) {
            throw e;
        }
    }

    boolean hasPending() {
        return pending.get() != null;
    }

    /** Runs the pending task, if there is one. A failure is rethrown in the thread that waits in {@link #call}. */
    void runPending() {
        Pending taken = pending.getAndSet(null);
        if (taken != null) {
            try {
                taken.step.run();
                taken.failure.complete(null);
            } catch (IOException | RuntimeException | Error e) {
                taken.failure.complete(e);
            }
        }
    }

    /** Cancels the pending task and all later ones. */
    void close() {
        closed = true;
        Pending taken = pending.getAndSet(null);
        if (taken != null) {
            taken.failure.complete(new CancellationException());
        }
    }
}
