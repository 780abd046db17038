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
 * The erasures that are recorded but not carried out yet: entries of {@code _erasures} whose value is, or may be, still
 * on the disk. Also tracks values that are missing in blocks from another copy and that no entry erases yet.
 *
 * <p>Every insert into the index adds to it. When the database is opened, the erasures in the SSTables are added. Until
 * that is done, no further erasure counts as carried out.
 *
 * <p>Threading: any thread.
 */
public final class ErasureQueue {
    /**
     * The most erasures that are carried out together. Each takes about 50 bytes of the heap meanwhile. A large index
     * of fields is rewritten almost whole for any step, so small steps would fall behind.
     */
    public static final int STEP_MAX =
            (int) Math.min(1 << 18, Runtime.getRuntime().maxMemory() >> 10);

    /** Sequences of entries in {@code _erasures}. While the index is rebuilt, these are all that the ledger has. */
    @GuardedBy("this")
    private final SequenceSet pending = new SequenceSet();

    /** Pending erasures whose value cannot be found, because the ledger is damaged there. */
    @GuardedBy("this")
    private final Map<Long, IOException> stuck = new HashMap<>();

    /** The entries that came without their value, and that no entry erases yet. */
    @GuardedBy("this")
    private final SequenceSet unexplained = new SequenceSet();

    /**
     * The first unpublished entry that came without its value and whose erasure has come since, or {@link
     * SequenceSet#NONE}. One span from here to {@link #explainedTo} stands for all such pairs, however many there are.
     */
    @GuardedBy("this")
    private long explainedFrom = SequenceSet.NONE;

    /** The newest erasure of a value that did not come. */
    @GuardedBy("this")
    private long explainedTo = -1;

    @GuardedBy("this")
    private LongSupplier published = () -> 0;

    @GuardedBy("this")
    private DerivedDataEraser derived = (sequences, pause) -> {};

    /** Every entry of {@code _erasures} with a lower sequence was carried out. */
    @GuardedBy("this")
    private long doneThrough;

    @GuardedBy("this")
    private boolean loaded;

    @GuardedBy("this")
    private @Nullable Throwable over;

    /**
     * Number of repeated failures to overwrite values. A single failure that is followed by a success does not count.
     */
    @GuardedBy("this")
    private long failures;

    @GuardedBy("this")
    private @Nullable Throwable failure;

    /** The number of callers between {@link #beginGathering} and {@link #endGathering}. */
    @GuardedBy("this")
    private int gatherers;

    /** The number of threads that wait in {@link #await}. */
    @GuardedBy("this")
    private int waiters;

    private volatile boolean any;

    /** The newest entry of {@code _erasures} that was added. */
    private volatile long newest = -1;

    private volatile boolean hasLacking;

    private final Lock overwriteLock = new ReentrantLock();
    private final List<Runnable> onOverwrite = new CopyOnWriteArrayList<>();
    private volatile Runnable wakeExecutor = () -> {};

    /** Whoever holds it keeps values from being overwritten, and wakes the maintenance afterwards. */
    public Lock overwriteLock() {
        return overwriteLock;
    }

    /**
     * Adds a listener that is called after values were overwritten, in this process or by the writer that it follows.
     */
    public void onOverwrite(Runnable listener) {
        onOverwrite.add(listener);
    }

    /** Sets what is called when erasures that were gathered should be carried out. It must not block. */
    public void onGathered(Runnable wake) {
        wakeExecutor = wake;
    }

    /** Adds an entry of {@code _erasures}. */
    public synchronized void applied(long sequence, long erasedSequence) {
        any = true;
        newest = Math.max(newest, sequence);
        if (sequence >= doneThrough) {
            pending.add(sequence);
        }
        if (erasedSequence >= 0 && unexplained.remove(erasedSequence)) {
            // Such a value was never on this disk. Only the newest of these erasures stays pending, so that a step
            // records them all.
            if (explainedTo >= 0) {
                pending.remove(explainedTo);
            }
            explainedFrom = Math.min(explainedFrom, erasedSequence);
            explainedTo = Math.max(explainedTo, sequence);
        }
    }

    /** Called if the database contains erasures that were carried out before it was opened. */
    public void known() {
        any = true;
    }

    /** Records that an entry of a received block has no value. */
    public synchronized void lacks(long sequence) {
        unexplained.add(sequence);
        hasLacking = true;
    }

    /**
     * Records that the caller publishes the entries below {@code entries}, if it may. It may not while one of them has
     * no value and none of them erases it. A point between two such pairs may be refused too, but never the end of what
     * was applied.
     *
     * @return false if the entries must stay invisible. Nothing has changed then
     */
    public boolean tryPublish(long entries) {
        if (!hasLacking) {
            return true;
        }
        synchronized (this) {
            if (unexplained.next(0) < entries || (explainedFrom < entries && entries <= explainedTo)) {
                return false;
            }
            if (explainedTo < entries) {
                explainedFrom = SequenceSet.NONE;
            }
            hasLacking = !unexplained.isEmpty() || explainedFrom != SequenceSet.NONE;
            return true;
        }
    }

    /**
     * Sets the sequence before which all erasures were carried out, according to the manifest. The erasures in the
     * SSTables are added next.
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

    /** Removes what was derived from values, before the ledger forgets them. */
    @FunctionalInterface
    public interface DerivedDataEraser {
        /** @param sequences of the entries whose values are erased, ascending. The ledger has them all */
        void erase(long[] sequences, Pause pause) throws IOException;
    }

    /** What a long step calls often, and with no index locked, so that its thread can do more urgent work. */
    @FunctionalInterface
    public interface Pause {
        /** @throws IOException if the step must end */
        void run() throws IOException;
    }

    /**
     * Called when all erasures that existed at opening were added. From now on they are carried out.
     *
     * @param visible returns the number of entries that readers see
     * @param others what else has parts of the values
     */
    public synchronized void begins(LongSupplier visible, DerivedDataEraser others) {
        loaded = true;
        published = visible;
        derived = others;
    }

    /** Removes what was derived from values. */
    void eraseDerived(long[] sequences, Pause pause) throws IOException {
        DerivedDataEraser others;
        synchronized (this) {
            others = derived;
        }
        others.erase(sequences, pause);
    }

    /** Says that more erasures follow at once. Those that are pending wait for them, unless a thread waits for one. */
    public synchronized void beginGathering() {
        gatherers++;
    }

    /** Ends {@link #beginGathering}. */
    public synchronized void endGathering() {
        assert gatherers > 0;
        gatherers--;
        wakeExecutor.run();
    }

    /** Whether the next step should wait for more erasures. */
    synchronized boolean isGathering() {
        return gatherers > 0 && waiters == 0 && pending.size() < STEP_MAX;
    }

    /** Sequence of the newest entry of {@code _erasures} since the database was opened; -1 if there is none. */
    public long newest() {
        return newest;
    }

    /** Whether any erasure was ever applied. */
    public boolean any() {
        return any;
    }

    /** Erasures that readers see and that can be carried out, oldest first. */
    public synchronized long[] due(int countMax) {
        LongStream.Builder due = LongStream.builder();
        long visible = visible();
        int count = 0;
        for (long next = pending.next(0); next < visible && count < countMax; next = pending.next(next + 1)) {
            if (!stuck.containsKey(next)) {
                due.add(next);
                count++;
            }
        }
        return due.build().toArray();
    }

    /** The number of entries that readers see; 0 until erasures are carried out. */
    synchronized long visible() {
        return published.getAsLong();
    }

    /** These erasures were carried out and synced, except the unresolvable ones. The manifest records that next. */
    void markCompleted(long[] erasures) {
        onOverwrite.forEach(Runnable::run);
        synchronized (this) {
            for (long erasure : erasures) {
                if (!stuck.containsKey(erasure)) {
                    pending.remove(erasure);
                }
            }
            notifyAll();
        }
    }

    /** The value of an erasure cannot be found. The erasure stays pending until the database is opened again. */
    synchronized void markUnresolvable(long erasure, IOException reason) {
        stuck.put(erasure, reason);
        notifyAll();
    }

    /** Why some erasure stays pending until the database is opened again, or null. */
    public synchronized @Nullable String unresolvable() {
        return stuck.entrySet().stream()
                .map(each -> "the value that sequence " + each.getKey() + " erases cannot be found: "
                        + each.getValue().getMessage())
                .findAny()
                .orElse(null);
    }

    /** Overwriting values keeps failing. Notifies those who wait; the work is retried. */
    public synchronized void failed(Throwable cause) {
        failures++;
        failure = cause;
        notifyAll();
    }

    /** The sequence before which all erasures are carried out, if every entry below {@code entries} is synced. */
    public synchronized long doneThrough(long entries) {
        if (!loaded) {
            return doneThrough;
        }
        return Math.max(doneThrough, Math.min(entries, pending.next(0)));
    }

    /** The manifest now records that the erasures before a sequence were carried out. */
    public synchronized void recorded(long carriedOutBefore) {
        doneThrough = Math.max(doneThrough, carriedOutBefore);
    }

    /** Whether an erasure is, or may be, not carried out yet. */
    public synchronized boolean isPending(long erasure) {
        return erasure >= 0 && pending.contains(erasure);
    }

    /** Number of erasures that are not carried out yet. */
    public synchronized long pending() {
        return pending.size();
    }

    /** Erasures are no longer carried out. Notifies those who wait, with the reason. */
    public synchronized void stop(Throwable why) {
        if (over == null) {
            over = why;
        }
        notifyAll();
    }

    /**
     * Waits until an erasure is carried out.
     *
     * @throws IOException if that is impossible while the database is open, or has failed repeatedly and is being
     *     retried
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
                    IOException reason = stuck.get(erasure);
                    Throwable why = reason != null ? reason : over;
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
