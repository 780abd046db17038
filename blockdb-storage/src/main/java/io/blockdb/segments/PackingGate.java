package io.blockdb.segments;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Provides mutual exclusion, per segment, between compression ("packing") and the other work that modifies a sealed
 * segment: erasure and space reclamation. Compression is slow and not urgent, so it polls {@link #isWanted}, and aborts
 * when the other work needs the same segment. Work on other segments never waits.
 *
 * <p>Threading: thread-safe. Only one thread at a time may compress.
 */
public final class PackingGate {
    private static final long NONE = 0;

    /** The numbers of the segments that erasure or space reclamation holds or awaits, with one element per caller. */
    @GuardedBy("this")
    private final List<Long> wanted = new ArrayList<>();

    @GuardedBy("this")
    private long packing = NONE;

    @GuardedBy("this")
    private @Nullable IOException renameSyncFailure;

    /**
     * Waits until a segment is not being compressed, and keeps it from being compressed until the returned handle is
     * closed.
     *
     * @throws IOException if the gate has been {@link #shut}
     */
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
        IOException cause = renameSyncFailure;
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

    /** Waits until no erasure or space reclamation holds or awaits the segment. */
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

    /**
     * Reserves a segment for compression until {@link #leave}. Returns false if an erasure or space reclamation holds
     * or awaits it, or if the gate has been {@link #shut}.
     */
    public synchronized boolean tryEnter(long segment) {
        if (renameSyncFailure != null || wanted.contains(segment)) {
            return false;
        }
        packing = segment;
        return true;
    }

    /** Returns whether an erasure or space reclamation is waiting for the segment that is being compressed. */
    public synchronized boolean isWanted() {
        return wanted.contains(packing);
    }

    public synchronized void leave() {
        packing = NONE;
        notifyAll();
    }

    /**
     * Rejects all further compression, erasure and space reclamation, after the rename of a segment could not be
     * synced. A crash could then leave either the old or the new file, so neither may be modified.
     */
    public synchronized void shut(IOException cause) {
        renameSyncFailure = cause;
    }
}
