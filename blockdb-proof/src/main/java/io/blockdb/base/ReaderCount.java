package io.blockdb.base;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counts the readers of a resource that is closed when nobody uses it any more. Every reader would write to a single
 * shared counter, and its cache line would move between the processors with each read. So each thread counts in one of
 * several stripes, and only a thread that wants to close the resource adds them up.
 *
 * <p>After {@link #shut} no reader can enter. The thread that shuts, and every reader that leaves later or cannot
 * enter, must call {@link #isOver}. At least one of them gets true; several may. No reader is missed, because a reader
 * writes to its stripe before it reads the flag, and the closing thread writes the flag before it reads the stripes.
 *
 * <p>Threading: any thread; a reader may leave on another thread than it entered on.
 *
 * @hidden
 */
@Internal
public final class ReaderCount {
    private static final int STRIPES = 16;
    /** Distance between stripes in longs: 128 bytes, because a processor may fetch two cache lines at once. */
    private static final int STRIDE = 16;

    private final AtomicLongArray stripes = new AtomicLongArray(STRIPES * STRIDE);
    private volatile boolean shut;

    /** Creates a counter without readers. */
    public ReaderCount() {}

    /** Adds a reader. Returns false, and adds nobody, if this is shut. */
    public boolean enter() {
        int stripe = stripe();
        stripes.getAndIncrement(stripe);
        if (!shut) {
            return true;
        }
        stripes.getAndDecrement(stripe);
        return false;
    }

    /** Removes a reader. */
    public void leave() {
        stripes.getAndDecrement(stripe());
    }

    /** Stops readers from entering. */
    public void shut() {
        shut = true;
    }

    /** Lets readers enter again. The caller must ensure that nobody acts on {@link #isOver} at the same time. */
    public void reopen() {
        shut = false;
    }

    /** Whether this is shut and has no readers. */
    public boolean isOver() {
        return shut && readers() == 0;
    }

    /** Number of readers. Exact only while nobody enters or leaves. */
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
