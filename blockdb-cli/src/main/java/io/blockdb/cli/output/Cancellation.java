package io.blockdb.cli.output;

import java.util.concurrent.TimeUnit;

/**
 * Ctrl-C in a session: ends the running command, not the process. A command checks for it where it can stop safely:
 * between rows, blocks or batches, and while it waits.
 *
 * <p>Threading: {@link #request} may be called from any thread, and commands may check from several.
 */
public final class Cancellation {
    /** The command was cancelled by its user. */
    public static final class CancelledException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public CancelledException() {
            super("Interrupted");
        }
    }

    private boolean running;
    private volatile boolean requested;

    /** Called when a command begins. */
    public synchronized void begin() {
        requested = false;
        running = true;
    }

    /** Called when the command has ended, cancelled or not. */
    public synchronized void end() {
        running = false;
        requested = false;
    }

    /** Asks the running command to end. Does nothing if no command is running. */
    public synchronized void request() {
        requested = running;
        notifyAll();
    }

    /**
     * Returns normally unless the command was cancelled.
     *
     * @throws CancelledException if it was
     */
    public void check() {
        if (requested) {
            throw new CancelledException();
        }
    }

    /**
     * Waits for a number of nanoseconds.
     *
     * @throws CancelledException as soon as the command is cancelled
     */
    public synchronized void pause(long nanos) {
        long end = System.nanoTime() + nanos;
        for (long left = nanos; left > 0 && !requested; left = end - System.nanoTime()) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, Math.max(left, TimeUnit.MILLISECONDS.toNanos(1)));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                requested = true;
            }
        }
        check();
    }
}
