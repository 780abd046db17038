package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The lock of a {@link Checkpointer}, with load shedding. It is held during calls to an external signer, which may
 * hang. Only a few requests may queue behind a slow signer, because each blocks a thread that the server also needs for
 * writes.
 *
 * <p>Threading: thread-safe.
 */
final class SigningLock {
    private static final long SLOW_MILLIS = 500;
    private static final int WAITING_MAX = 16;

    private final ReentrantLock lock = new ReentrantLock();
    private final Semaphore waitPermits = new Semaphore(WAITING_MAX);
    private final List<ExternalSigner> signers;

    SigningLock(List<ExternalSigner> signers) {
        this.signers = signers;
    }

    /** Acquires the lock without a timeout, and without counting against the limit on waiting requests. */
    void lock() {
        lock.lock();
    }

    /**
     * Acquires the lock for a client request.
     *
     * @throws CannotSignException if a call to an external signer is in progress, and {@link #WAITING_MAX} requests are
     *     already queued behind it after waiting {@link #SLOW_MILLIS}
     */
    void lockForRequest() throws CannotSignException {
        try {
            while (!signers.isEmpty()) {
                if (lock.tryLock(
                        waitPermits.availablePermits() == 0 && isCalling() ? 0 : SLOW_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
                if (isCalling()) {
                    waitWithPermit();
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        lock.lock();
    }

    private boolean isCalling() {
        return signers.stream().anyMatch(ExternalSigner::isCalled);
    }

    private void waitWithPermit() throws CannotSignException {
        if (!waitPermits.tryAcquire()) {
            throw new CannotSignException(
                    "the signer " + signers.get(0) + " is slow, and other requests wait for it already; try again");
        }
        try {
            lock.lock();
        } finally {
            waitPermits.release();
        }
    }

    boolean isHeldByCurrentThread() {
        return lock.isHeldByCurrentThread();
    }

    void unlock() {
        lock.unlock();
    }
}
