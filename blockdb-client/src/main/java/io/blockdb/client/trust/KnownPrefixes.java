package io.blockdb.client.trust;

import io.blockdb.base.Hash;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A cache of verified consistency proofs for one ledger: it holds the trees that are proved to be prefixes of the most
 * recently verified tree. Responses to concurrent calls arrive out of order, so many calls compare the same
 * checkpoints. With this cache they share one proof.
 *
 * <p>Threading: thread-safe.
 */
public final class KnownPrefixes {
    private static final int PREFIXES_MAX = 64;

    /** The maximum number of hashes in an offered proof. No valid consistency proof is longer. */
    private static final int PATH_MAX = 64;

    /** How long a call waits for another call's fetch of a proof before it fetches its own. */
    private static final long WAIT_MILLIS = 100;

    private final ReentrantLock fetching = new ReentrantLock();
    private final Deque<Tree> prefixes = new ArrayDeque<>();
    private final Deque<ConsistencyProof> offered = new ArrayDeque<>();
    private @Nullable Tree newest;

    private record Tree(long size, Hash root) {
        Tree(Checkpoint checkpoint) {
            this(checkpoint.treeSize(), checkpoint.root());
        }
    }

    /**
     * Runs a checkpoint comparison that may fetch a consistency proof. It first waits for the comparisons in progress,
     * so that it can reuse the proofs that they fetch. If the wait exceeds {@link #WAIT_MILLIS} or is interrupted, the
     * comparison runs concurrently instead.
     */
    public void inTurn(Runnable comparison) {
        boolean locked = false;
        try {
            locked = fetching.tryLock(WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        try {
            comparison.run();
        } finally {
            if (locked) {
                fetching.unlock();
            }
        }
    }

    /**
     * Caches an unverified consistency proof that came with a response. {@link #contains} verifies it when a comparison
     * needs it.
     */
    synchronized void offer(ConsistencyProof proof) {
        if (proof.path().size() <= PATH_MAX && !offered.contains(proof)) {
            offered.addFirst(proof);
        }
        if (offered.size() > PREFIXES_MAX) {
            offered.removeLast();
        }
    }

    /** Returns whether a cached or offered proof shows that {@code newer} extends {@code older}. */
    public synchronized boolean contains(Checkpoint older, Checkpoint newer) {
        if (new Tree(newer).equals(newest) && prefixes.contains(new Tree(older))) {
            return true;
        }
        for (ConsistencyProof proof : offered) {
            if (proof.oldSize() == older.treeSize()
                    && proof.newSize() == newer.treeSize()
                    && older.origin().equals(newer.origin())
                    && proof.proves(older.root(), newer.root())) {
                add(older, newer);
                return true;
            }
        }
        return false;
    }

    /**
     * Records that {@code newer} extends {@code older}, which the caller has verified. Drops the cached prefixes unless
     * one of the two checkpoints has the most recently verified tree.
     */
    public synchronized void add(Checkpoint older, Checkpoint newer) {
        if (!new Tree(older).equals(newest) && !new Tree(newer).equals(newest)) {
            prefixes.clear();
        }
        newest = new Tree(newer);
        prefixes.addFirst(new Tree(older));
        if (prefixes.size() > PREFIXES_MAX) {
            prefixes.removeLast();
        }
    }
}
