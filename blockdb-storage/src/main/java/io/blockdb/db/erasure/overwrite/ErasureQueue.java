package io.blockdb.db.erasure.overwrite;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.io.SequenceSet;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the pending erasures: the entries of {@code _erasures} whose value may still be on disk. It also tracks the
 * values that are missing from copied blocks, which must stay invisible until their erasures have arrived.
 *
 * <p>Each {@code _erasures} entry is added when it is inserted into the index. At startup, the unfinished erasures in
 * the SSTables are added too. Until that is done, no further erasure counts as complete.
 *
 * <p>Threading: thread-safe.
 */
public final class ErasureQueue {
    /**
     * The maximum number of erasures that are executed together. Each takes about 50 bytes of heap meanwhile. The limit
     * is high because even a small batch rewrites most of a large secondary index, so small batches would fall behind.
     */
    public static final int STEP_MAX =
            (int) Math.min(1 << 18, Runtime.getRuntime().maxMemory() >> 10);

    /**
     * The sequences of the pending {@code _erasures} entries. While the index is being rebuilt, that is all of them.
     */
    @GuardedBy("this")
    private final SequenceSet pending = new SequenceSet();

    /** The pending erasures whose value cannot be located because the ledger is corrupt, each with the reason. */
    @GuardedBy("this")
    private final Map<Long, IOException> unresolvable = new HashMap<>();

    /** The sequences of copied entries that arrived without their value, and whose erasure has not arrived yet. */
    @GuardedBy("this")
    private final SequenceSet unexplained = new SequenceSet();

    /**
     * The start of a range of sequences in which publishing must not stop, or {@link SequenceSet#NONE}. The range
     * covers the unpublished entries that were copied without their value, together with their erasures, which have
     * arrived since. It ends at {@link #explainedTo}. Stopping inside it could show readers such an entry without its
     * erasure.
     */
    @GuardedBy("this")
    private long explainedFrom = SequenceSet.NONE;

    /** The sequence of the newest erasure whose value was missing from a copied block, or -1. */
    @GuardedBy("this")
    private long explainedTo = -1;

    @GuardedBy("this")
    private LongSupplier published = () -> 0;

    @GuardedBy("this")
    private DerivedDataEraser derived = (sequences, pause) -> {};

    /** The watermark in the manifest: every erasure with a lower sequence is complete. */
    @GuardedBy("this")
    private long doneThrough;

    @GuardedBy("this")
    private boolean loaded;

    @GuardedBy("this")
    private @Nullable Throwable stopCause;

    /**
     * The number of times that overwriting has been reported as failing repeatedly. A single failure followed by a
     * success does not count.
     */
    @GuardedBy("this")
    private long failures;

    @GuardedBy("this")
    private @Nullable Throwable failure;

    /** The number of callers that are between {@link #beginGathering} and {@link #endGathering}. */
    @GuardedBy("this")
    private int gatherers;

    /** The number of threads that are blocked in {@link #await}. */
    @GuardedBy("this")
    private int waiters;

    private volatile boolean any;

    /** The sequence of the newest {@code _erasures} entry that was added, or -1. */
    private volatile long newest = -1;

    private volatile boolean hasMissingValues;

    private final ReentrantLock overwriteLock = new ReentrantLock();
    private final List<Runnable> onOverwrite = new CopyOnWriteArrayList<>();
    private volatile Runnable wakeExecutor = () -> {};

    /**
     * Returns the lock that excludes overwriting values. The executor only tries to acquire it, so any other holder
     * must wake the maintenance thread after releasing it.
     */
    public Lock overwriteLock() {
        return overwriteLock;
    }

    /**
     * Adds a listener that is called after values have been overwritten, either by this process or, in read-only mode,
     * by the writing process.
     */
    public void onOverwrite(Runnable listener) {
        onOverwrite.add(listener);
    }

    /**
     * Sets the callback that wakes the executor when erasures that were held back for batching should run. It must not
     * block.
     */
    public void onGathered(Runnable wake) {
        wakeExecutor = wake;
    }

    /**
     * Adds an entry of {@code _erasures} that was inserted into the index.
     *
     * @param sequence the sequence of that entry
     * @param erasedSequence the sequence of the entry whose value it erases
     */
    public synchronized void applied(long sequence, long erasedSequence) {
        any = true;
        newest = Math.max(newest, sequence);
        if (sequence >= doneThrough) {
            pending.add(sequence);
        }
        if (erasedSequence >= 0 && unexplained.remove(erasedSequence)) {
            // This value was never on this disk, so it needs no overwriting. Of all erasures of such values, only the
            // newest stays pending. Completing that one advances the manifest's watermark past all of them.
            if (explainedTo >= 0) {
                pending.remove(explainedTo);
            }
            explainedFrom = Math.min(explainedFrom, erasedSequence);
            explainedTo = Math.max(explainedTo, sequence);
        }
    }

    /** Records that the ledger contained erasures when it was opened, even if none of them is pending. */
    public void known() {
        any = true;
    }

    /** Records that an entry in a copied block arrived without its value. */
    public synchronized void lacks(long sequence) {
        unexplained.add(sequence);
        hasMissingValues = true;
    }

    /** Returns the lowest sequence that was passed to {@link #lacks} and has no erasure yet; -1 if there is none. */
    public synchronized long firstUnexplained() {
        return unexplained.isEmpty() ? -1 : unexplained.next(0);
    }

    /** Stops waiting for the erasures of missing values, so that their entries can be published. */
    public synchronized void forgetUnexplained() {
        unexplained.removeBelow(Long.MAX_VALUE);
    }

    /**
     * Checks whether the entries below sequence {@code entries} may become visible, and if so, records that they do.
     * They may not if they include an entry that was copied without its value, but not that entry's erasure. The check
     * is conservative, and may also reject a safe point that has such entries on both sides. Once all erasures have
     * arrived, it accepts the end of the applied entries.
     *
     * @return false if the entries must stay invisible, in which case nothing has changed
     */
    public boolean tryPublish(long entries) {
        if (!hasMissingValues) {
            return true;
        }
        synchronized (this) {
            if (unexplained.next(0) < entries || (explainedFrom < entries && entries <= explainedTo)) {
                return false;
            }
            if (explainedTo < entries) {
                explainedFrom = SequenceSet.NONE;
            }
            hasMissingValues = !unexplained.isEmpty() || explainedFrom != SequenceSet.NONE;
            return true;
        }
    }

    /**
     * Sets the watermark from the manifest: all erasures below this sequence are complete. The caller then adds the
     * later erasures from the SSTables.
     */
    public void begin(long carriedOutBefore) {
        boolean advanced;
        synchronized (this) {
            advanced = carriedOutBefore > doneThrough;
            doneThrough = carriedOutBefore;
            pending.removeBelow(carriedOutBefore);
        }
        if (advanced) {
            onOverwrite.forEach(Runnable::run);
        }
    }

    /**
     * Removes data that was derived from values, such as secondary index entries, before the values are overwritten.
     */
    @FunctionalInterface
    public interface DerivedDataEraser {
        /**
         * Removes everything that was derived from some values.
         *
         * @param sequences the entries whose values are being erased, in ascending order. All of them exist in the
         *     ledger
         */
        void erase(long[] sequences, Pause pause) throws IOException;
    }

    /**
     * A yield point. A long step of the executor calls it often, with no index lock held, so that its thread can do
     * more urgent work, such as flushing.
     */
    @FunctionalInterface
    public interface Pause {
        /**
         * Runs any urgent work.
         *
         * @throws IOException if the executor's step must be aborted
         */
        void run() throws IOException;
    }

    /**
     * Enables the execution of erasures. Called once all erasures that existed at startup have been added.
     *
     * @param visible supplies the number of entries that are visible to readers
     * @param others removes the data that was derived from the values
     */
    public synchronized void begins(LongSupplier visible, DerivedDataEraser others) {
        loaded = true;
        published = visible;
        derived = others;
    }

    /** Removes the data that was derived from these values, such as secondary index entries. */
    void eraseDerived(long[] sequences, Pause pause) throws IOException {
        assert overwriteLock.isHeldByCurrentThread() : "values are erased while their segment may be copied";
        DerivedDataEraser others;
        synchronized (this) {
            others = derived;
        }
        others.erase(sequences, pause);
    }

    /**
     * Announces that more erasures are about to be committed. Pending erasures are held back until
     * {@link #endGathering}, so that all are executed together, unless a thread waits in {@link #await} or the batch is
     * full.
     */
    public synchronized void beginGathering() {
        gatherers++;
    }

    /** Ends a call of {@link #beginGathering}, and wakes the executor. */
    public synchronized void endGathering() {
        assert gatherers > 0;
        gatherers--;
        wakeExecutor.run();
    }

    /** Returns whether the executor should wait for more erasures before its next step. */
    synchronized boolean isGathering() {
        return gatherers > 0 && waiters == 0 && pending.size() < STEP_MAX;
    }

    /**
     * Returns the sequence of the newest {@code _erasures} entry added since the database was opened; -1 if there is
     * none.
     */
    public long newest() {
        return newest;
    }

    /** Returns whether the ledger contains any erasure, pending or complete. */
    public boolean any() {
        return any;
    }

    /**
     * Returns the sequences of up to {@code countMax} pending erasures that are visible to readers, oldest first. It
     * skips the erasures whose value cannot be located because the ledger is corrupt.
     */
    public synchronized long[] due(int countMax) {
        LongStream.Builder due = LongStream.builder();
        long visible = visible();
        int count = 0;
        for (long next = pending.next(0); next < visible && count < countMax; next = pending.next(next + 1)) {
            if (!unresolvable.containsKey(next)) {
                due.add(next);
                count++;
            }
        }
        return due.build().toArray();
    }

    /** Returns the number of entries that are visible to readers; 0 until {@link #begins} has been called. */
    synchronized long visible() {
        return published.getAsLong();
    }

    /**
     * Records that the values of these erasures are overwritten and synced, and wakes the threads in {@link #await}. An
     * erasure whose value could not be located stays pending. The caller updates the manifest afterwards.
     */
    void markCompleted(long[] erasures) {
        onOverwrite.forEach(Runnable::run);
        synchronized (this) {
            for (long erasure : erasures) {
                if (!unresolvable.containsKey(erasure)) {
                    pending.remove(erasure);
                }
            }
            notifyAll();
        }
    }

    /**
     * Records that an erasure's value cannot be located. The erasure stays pending, and is not retried until the
     * database is reopened.
     */
    synchronized void markUnresolvable(long erasure, IOException reason) {
        unresolvable.put(erasure, reason);
        notifyAll();
    }

    /**
     * Returns why some erasure cannot be executed until the database is reopened, or null if there is no such erasure.
     */
    public synchronized @Nullable String unresolvable() {
        return unresolvable.entrySet().stream()
                .map(each -> "the value that sequence " + each.getKey() + " erases cannot be found: "
                        + each.getValue().getMessage())
                .findAny()
                .orElse(null);
    }

    /**
     * Reports that overwriting values keeps failing. Current waiters get an exception, while the work is still retried.
     */
    public synchronized void failed(Throwable cause) {
        failures++;
        failure = cause;
        notifyAll();
    }

    /**
     * Returns the watermark to store in the manifest: the sequence below which all erasures are complete. The caller
     * guarantees that every entry below {@code entries} is synced.
     */
    public synchronized long doneThrough(long entries) {
        if (!loaded) {
            return doneThrough;
        }
        return Math.max(doneThrough, Math.min(entries, pending.next(0)));
    }

    /** Advances the watermark, after the manifest has recorded that all erasures below this sequence are complete. */
    public synchronized void recorded(long carriedOutBefore) {
        assert pending.next(0) >= carriedOutBefore
                : "the watermark " + carriedOutBefore + " has passed the pending erasure " + pending.next(0);
        doneThrough = Math.max(doneThrough, carriedOutBefore);
    }

    /** Returns whether the erasure with this sequence is pending, so that its value may still be on disk. */
    public synchronized boolean isPending(long erasure) {
        return erasure >= 0 && pending.contains(erasure);
    }

    /** Returns the number of pending erasures. */
    public synchronized long pending() {
        return pending.size();
    }

    /**
     * Records that erasures are no longer executed. Current and future waiters for a pending erasure get an exception
     * with this cause.
     */
    public synchronized void stop(Throwable why) {
        if (stopCause == null) {
            stopCause = why;
        }
        notifyAll();
    }

    /**
     * Waits until the value of the erasure with this sequence is overwritten and synced. An interrupt does not end the
     * wait, and the interrupt flag is preserved.
     *
     * @throws IOException if overwriting is impossible until the database is reopened, or has failed repeatedly and is
     *     being retried
     */
    public void await(long erasure) throws IOException {
        boolean interrupted = false;
        try {
            synchronized (this) {
                long failuresBefore = failures;
                while (isPending(erasure)) {
                    if (failures != failuresBefore) {
                        throw new IOException(
                                "the erasure is recorded at sequence " + erasure
                                        + ", but the value could not be overwritten yet; the database keeps trying: "
                                        + (failure == null ? "" : failure.getMessage())
                                        + (failure instanceof AccessDeniedException ? ": permission denied" : ""),
                                failure);
                    }
                    IOException reason = unresolvable.get(erasure);
                    Throwable why = reason != null ? reason : stopCause;
                    if (why != null) {
                        throw new IOException(
                                "the erasure is recorded at sequence " + erasure
                                        + ", but the value could not be overwritten yet; opening the database again"
                                        + " will retry: " + why.getMessage(),
                                why);
                    }
                    if (isGathering()) {
                        wakeExecutor.run();
                    }
                    waiters++;
                    try {
                        wait();
                    } catch (InterruptedException e) {
                        interrupted = true;
                    } finally {
                        waiters--;
                    }
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
