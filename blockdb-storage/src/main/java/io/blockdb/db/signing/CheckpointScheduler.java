package io.blockdb.db.signing;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Signs a checkpoint at an interval, if there are new writes. A failure is logged once until its reason changes. It
 * does not affect writes.
 *
 * <p>Threading: uses its own thread.
 */
final class CheckpointScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointScheduler.class);

    private final Checkpointer checkpointer;
    private final long intervalNanos;
    private final Thread thread;

    /** Why the last checkpoint was not signed, or null. */
    private volatile @Nullable String refusal;

    private volatile boolean stopping;

    CheckpointScheduler(Checkpointer checkpointer, long intervalMillis) {
        this.checkpointer = checkpointer;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
        this.thread = new Thread(this::run, "blockdb-checkpoint");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        while (!stopping) {
            LockSupport.parkNanos(this, intervalNanos);
            if (!stopping) {
                sign();
            }
        }
    }

    private void sign() {
        try {
            checkpointer.checkpointUnless(() -> stopping);
            refusal = null;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(refusal)) {
                LOG.warn("no checkpoint was signed: {}", reason, e instanceof IOException ? null : e);
                refusal = reason;
            }
        }
    }

    /** Why the last checkpoint was not signed, or null. */
    @Nullable
    String refusal() {
        return refusal;
    }

    /** Makes the thread sign now, without waiting for it. */
    void wake() {
        LockSupport.unpark(thread);
    }

    /** Ends the thread and waits for it. It stops after the current slice. */
    void stop() throws InterruptedException {
        stopping = true;
        LockSupport.unpark(thread);
        thread.join();
    }
}
