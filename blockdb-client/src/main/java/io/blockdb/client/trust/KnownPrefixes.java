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
 * The trees that consistency proofs have shown to be prefixes of one newest tree. Answers overtake each other, so many
 * calls compare the same checkpoints. With this they need one proof between them.
 *
 * <p>Threading: any thread.
 */
public final class KnownPrefixes {
    private static final int PREFIXES_MAX = 64;

    /** No valid proof has more hashes. */
    private static final int PATH_MAX = 64;

    /** A call waits this long for the proof that another one fetches. Then it fetches its own. */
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

    /** Runs a comparison that may fetch a proof, if possible after those that run already. */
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

    /** Keeps a proof that came with an answer. It is checked when a comparison needs it. */
    synchronized void offer(ConsistencyProof proof) {
        if (proof.path().size() <= PATH_MAX && !offered.contains(proof)) {
            offered.addFirst(proof);
        }
        if (offered.size() > PREFIXES_MAX) {
            offered.removeLast();
        }
    }

    /** Whether it is proved that {@code newer} continues {@code older}. */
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

    /** Notes a proof that was checked. */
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
