package io.blockdb.db.index;

import io.blockdb.db.duty.Duty;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets one thread run a step on another and wait for it. Each step either runs completely or is cancelled before it
 * begins.
 *
 * <p>Threading: one thread at a time calls {@link #call}, another {@link #runPending}, and any {@link #close}.
 */
final class HandOff {
    private record Pending(Duty.Step step, CompletableFuture<@Nullable Throwable> failure) {}

    private final AtomicReference<@Nullable Pending> pending = new AtomicReference<>();
    private volatile boolean closed;

    /**
     * Waits, even if interrupted, until the other thread has run a step, and throws what it has thrown.
     *
     * @param wake makes the other thread call {@link #runPending}
     * @throws CancellationException if {@link #close} came first
     */
    void call(Duty.Step step, Runnable wake) throws IOException {
        Pending own = new Pending(step, new CompletableFuture<>());
        pending.set(own);
        if (closed) {
            close(); // The closing thread may have missed this step.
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

    /** Runs the waiting step, if there is one. Its failure goes to the thread that waits for it. */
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

    /** Cancels the waiting step and all later ones. */
    void close() {
        closed = true;
        Pending taken = pending.getAndSet(null);
        if (taken != null) {
            taken.failure.complete(new CancellationException());
        }
    }
}
