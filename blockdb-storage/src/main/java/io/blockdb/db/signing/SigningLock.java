package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The lock of a {@link Checkpointer}, which is held while a signer outside the process signs. Only a few requests may
 * wait for a slow signer, because each occupies a thread that a server also needs for writes.
 *
 * <p>Threading: any thread.
 */
final class SigningLock {
    private static final long SLOW_MILLIS = 500;
    private static final int WAITING_MAX = 16;

    private final ReentrantLock lock = new ReentrantLock();
    private final Semaphore places = new Semaphore(WAITING_MAX);
    private final List<ExternalSigner> signers;

    SigningLock(List<ExternalSigner> signers) {
        this.signers = signers;
    }

    /** Waits as long as it takes. */
    void lock() {
        lock.lock();
    }

    /** @throws CannotSignException if a signer is slow, and enough others wait for it */
    void lockForRequest() throws CannotSignException {
        try {
            while (!signers.isEmpty()) {
                if (lock.tryLock(
                        places.availablePermits() == 0 && isCalling() ? 0 : SLOW_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
                if (isCalling()) {
                    waitInPlace();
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

    private void waitInPlace() throws CannotSignException {
        if (!places.tryAcquire()) {
            throw new CannotSignException(
                    "the signer " + signers.get(0) + " is slow, and other requests wait for it already; try again");
        }
        try {
            lock.lock();
        } finally {
            places.release();
        }
    }

    void unlock() {
        lock.unlock();
    }
}
