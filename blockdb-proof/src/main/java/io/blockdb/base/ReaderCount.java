package io.blockdb.base;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A striped reference count for a resource that is closed once its last reader leaves. A single shared counter would
 * bounce its cache line between processors on every read. Each thread therefore counts in one of several stripes, and
 * only a thread that wants to close the resource sums them.
 *
 * <p>After {@link #shut}, no reader can enter. The thread that calls it must then call {@link #isOver}, and so must
 * every reader that leaves later or fails to enter. At least one of them gets true, and several may. No reader is
 * missed, because a reader writes its stripe before reading the flag, and the closing thread writes the flag before
 * reading the stripes.
 *
 * <p>Threading: thread-safe. A reader may leave on a different thread from the one it entered on.
 *
 * @hidden
 */
@Internal
public final class ReaderCount {
    private static final int STRIPES = 16;
    /**
     * The distance between stripes, in longs. It equals 128 bytes to avoid false sharing, because a processor may fetch
     * two cache lines at once.
     */
    private static final int STRIDE = 16;

    private final AtomicLongArray stripes = new AtomicLongArray(STRIPES * STRIDE);
    private volatile boolean shut;

    /** Creates a counter without readers. */
    public ReaderCount() {}

    /** Registers a reader. Returns false, without registering it, if {@link #shut} has been called. */
    public boolean enter() {
        int stripe = stripe();
        stripes.getAndIncrement(stripe);
        if (!shut) {
            return true;
        }
        stripes.getAndDecrement(stripe);
        return false;
    }

    /** Unregisters a reader that has entered successfully. */
    public void leave() {
        stripes.getAndDecrement(stripe());
    }

    /** Prevents new readers from entering. Existing readers are not affected. */
    public void shut() {
        shut = true;
    }

    /** Lets readers enter again. The caller must ensure that nobody acts on {@link #isOver} at the same time. */
    public void reopen() {
        shut = false;
    }

    /** Returns whether the count is shut and all readers have left, so that the resource can be closed. */
    public boolean isOver() {
        return shut && readers() == 0;
    }

    /** Returns the number of readers. The result is exact only while no reader enters or leaves. */
    public long readers() {
        long sum = 0;
        for (int i = 0; i < STRIPES; i++) {
            sum += stripes.get(i * STRIDE);
        }
        return sum;
    }

    private static int stripe() {
        return ((int) Thread.currentThread().getId() & (STRIPES - 1)) * STRIDE;
    }
}
