package io.blockdb.cli.output;

import java.util.concurrent.TimeUnit;

/**
 * Cooperative cancellation for Ctrl-C in interactive mode, which ends the running command but not the process. A
 * command checks for it wherever it can stop safely: between rows, blocks or batches, and while it waits.
 *
 * <p>Threading: thread-safe.
 */
public final class Cancellation {
    /** Thrown when the user has cancelled the running command. */
    public static final class CancelledException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public CancelledException() {
            super("Interrupted");
        }
    }

    private boolean running;
    private volatile boolean requested;

    /** Marks the start of a command, which can be cancelled from now on. */
    public synchronized void begin() {
        requested = false;
        running = true;
    }

    /** Marks the end of a command, and clears any cancellation request. */
    public synchronized void end() {
        running = false;
        requested = false;
    }

    /** Requests cancellation of the running command. Does nothing if no command is running. */
    public synchronized void request() {
        requested = running;
        notifyAll();
    }

    /** Throws a {@link CancelledException} if the user has cancelled the running command. */
    public void check() {
        if (requested) {
            throw new CancelledException();
        }
    }

    /**
     * Sleeps for a number of nanoseconds.
     *
     * @throws CancelledException as soon as the command is cancelled or the thread is interrupted
     */
    public synchronized void pause(long nanos) {
        long end = System.nanoTime() + nanos;
        for (long remainingNanos = nanos; remainingNanos > 0 && !requested; remainingNanos = end - System.nanoTime()) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, Math.max(remainingNanos, TimeUnit.MILLISECONDS.toNanos(1)));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                requested = true;
            }
        }
        check();
    }
}
