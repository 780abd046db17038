package io.blockdb.segments;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps packing apart from the other work that changes a sealed segment: erasing and thinning. Packing takes long and
 * can wait, so it gives up its segment when one of them comes. Their work on other segments does not wait.
 *
 * <p>Threading: any thread; one at a time packs.
 */
public final class PackingGate {
    private static final long NONE = 0;

    /** The segments that others change or wait for, once for each of them. */
    @GuardedBy("this")
    private final List<Long> wanted = new ArrayList<>();

    @GuardedBy("this")
    private long packing = NONE;

    @GuardedBy("this")
    private @Nullable IOException undecided;

    /** Waits until packing has left a segment, and keeps it out until the result is closed. */
    public synchronized Closeable keepOut(long segment) throws IOException {
        wanted.add(segment);
        boolean interrupted = false;
        while (packing == segment) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        IOException cause = undecided;
        if (cause != null) {
            release(segment);
            throw new IOException(
                    "a segment was replaced, and the sync of its name failed. Open the database again", cause);
        }
        return () -> release(segment);
    }

    private synchronized void release(long segment) {
        wanted.remove(Long.valueOf(segment));
        notifyAll();
    }

    /** Waits until nobody keeps packing out of a segment. */
    public synchronized void awaitFree(long segment) {
        boolean interrupted = false;
        while (wanted.contains(segment)) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Takes a segment for packing until {@link #leave}. Returns false if others have it. */
    public synchronized boolean tryEnter(long segment) {
        if (undecided != null || wanted.contains(segment)) {
            return false;
        }
        packing = segment;
        return true;
    }

    /** Whether somebody waits for the segment that is being packed. */
    public synchronized boolean isWanted() {
        return wanted.contains(packing);
    }

    public synchronized void leave() {
        packing = NONE;
        notifyAll();
    }

    /**
     * Admits nobody any more, because a crash could leave the old or the new file of a segment. Both must stay as they
     * are.
     */
    public synchronized void shut(IOException cause) {
        undecided = cause;
    }
}
