package io.blockdb.db.state;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Timings;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.WriteThrottle;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.rules.OpenParts;
import io.blockdb.db.rules.ScannedErasures;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.io.LockLostException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.segments.SegmentCreationException;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * The shared state of an open database: its ledger and index, the positions up to which proposals are applied, synced
 * and published (visible to readers), and any failure that has stopped writes.
 *
 * <p>Threading: thread-safe. The commit lock serialises changes and publications.
 */
public final class LedgerState implements OpenLedger {
    private final Ledger ledger;
    private final LsmIndex index;
    private final TableCatalog catalog;
    private final DowngradeWarning downgradeWarning;
    private final TableScanner scanner;
    private final OpenParts openParts;
    private final boolean readOnly;
    private final Timings timings;
    private final Lock commitLock;

    private final VisibilityTracker publication;
    private final Duties duties = new Duties();
    private final WriteThrottle throttle = new WriteThrottle();

    /** The ledger's feature version. Modified under {@link #commitLock}. */
    private volatile int level;

    private volatile Runnable levelListener = () -> {};

    /** Serialises ledger fsyncs, so that {@link #syncedPosition} never decreases. */
    private final Object syncLock = new Object();

    private final @Nullable CorruptionException corruption;

    private volatile @Nullable LedgerId ledgerId;
    private volatile Position appliedPosition;
    private volatile Position syncedPosition;
    private volatile @Nullable Throwable failure;
    private volatile boolean stopped;

    /** Catches up with the writing process if the database is open read-only. Null if it is open for writing. */
    private volatile @Nullable Refresher refresher;

    /** An action that runs under the commit lock, and may append a block. */
    @FunctionalInterface
    public interface Change<T> {
        T run() throws IOException;
    }

    /** Brings a read-only database up to date with the blocks that another process has written. */
    @FunctionalInterface
    public interface Refresher {
        /** Reads the newly written blocks, and returns whether there were any new entries. */
        boolean refresh() throws IOException;
    }

    /**
     * Creates the state of a database that has just been opened.
     *
     * @param level the ledger's feature version
     * @param visibleEnd the end of the last block that readers see, or null if there is none
     * @param corruption the corruption at which the readable ledger ends; null if it is intact or open for writing
     */
    public LedgerState(
            Ledger ledger,
            LsmIndex index,
            TableCatalog catalog,
            int level,
            @Nullable LedgerId ledgerId,
            boolean readOnly,
            Timings timings,
            @Nullable LedgerPoint visibleEnd,
            @Nullable CorruptionException corruption) {
        this.ledger = ledger;
        this.index = index;
        this.commitLock = index.commitLock();
        this.catalog = catalog;
        this.scanner = new TableScanner(ledger, index, readOnly);
        this.openParts = new OpenParts(index, ledger);
        this.level = level;
        this.downgradeWarning = new DowngradeWarning(ledger, index.compression());
        this.ledgerId = ledgerId;
        this.readOnly = readOnly;
        this.timings = timings;
        LedgerPoint head = ledger.head();
        this.appliedPosition = head == null ? Position.NONE : head.position();
        this.syncedPosition = appliedPosition;
        this.publication = new VisibilityTracker(index, visibleEnd);
        this.corruption = corruption;
        throttle.setSource("compaction", index::pressure);
    }

    @Override
    public Ledger ledger() {
        return ledger;
    }

    @Override
    public LsmIndex index() {
        return index;
    }

    /** Returns the scanner that reads the entries of a single table in ledger order. */
    public TableScanner scanner() {
        return scanner;
    }

    public OpenParts openParts() {
        return openParts;
    }

    public TableCatalog catalog() {
        return catalog;
    }

    /** Returns the database's background tasks. */
    public Duties duties() {
        return duties;
    }

    /** Returns the throttle that applies backpressure to writers while background tasks are behind. */
    public WriteThrottle throttle() {
        return throttle;
    }

    public Timings timings() {
        return timings;
    }

    /** Returns the ledger's feature version. */
    public int level() {
        return level;
    }

    /** Returns the ledger's id, or null if the ledger has no block yet. */
    public @Nullable LedgerId ledgerId() {
        return ledgerId;
    }

    /** Returns the end of the last applied block, or null if the ledger has no block yet. */
    public @Nullable LedgerPoint head() {
        return ledger.head();
    }

    /**
     * Returns the consensus log position of the last applied proposal. Directly after opening, this is the position of
     * the last proposal that added a block.
     */
    public Position appliedPosition() {
        return appliedPosition;
    }

    /** Returns the consensus log position up to which the effects of all proposals are synced to disk. */
    public Position syncedPosition() {
        return syncedPosition;
    }

    // ---- Writing

    /**
     * Runs a change under the commit lock, after waiting for any write stall of the index to end. An unchecked
     * exception makes the database read-only until it is reopened. So does an I/O error, unless the ledger was left
     * unchanged.
     *
     * @throws ReadOnlyException if the database accepts no writes; nothing was changed
     */
    public <T> T change(Change<T> change) throws IOException {
        index.writeStalls().await();
        LedgerPoint before = null;
        commitLock.lock();
        try {
            before = ledger.head();
            checkWritable();
            return change.run();
        } catch (DiskFullException | ReadOnlyException e) {
            throw e;
        } catch (SegmentCreationException e) {
            throw new ReadOnlyException(
                    "the database accepts no writes now; each write tries again: " + e.getMessage(), e);
        } catch (IOException e) {
            failUnlessUnchanged(before, e);
            throw e;
        } catch (RuntimeException | Error e) {
            fail(e);
            throw e;
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Makes the database read-only after an I/O error, unless the ledger is unharmed and still ends at {@code before}.
     * An append that wrote nothing thus leaves the database usable.
     */
    public void failUnlessUnchanged(@Nullable LedgerPoint before, IOException cause) {
        if (ledger.failure() != null || !Objects.equals(before, ledger.head())) {
            fail(cause);
        }
    }

    public DowngradeWarning downgradeWarning() {
        return downgradeWarning;
    }

    /** Records the ledger id and feature version after a block was appended. The caller must hold the commit lock. */
    public void appended(LedgerId id, int newLevel) {
        assert index.isCommitter();
        assert ledgerId == null || id.equals(ledgerId) : id + " in ledger " + ledgerId;
        int before = level;
        ledgerId = id;
        level = newLevel;
        if (newLevel != before) {
            downgradeWarning.raised(before, newLevel);
            levelListener.run();
        }
    }

    /** Sets the listener that runs, under the commit lock, after the feature version has risen. It must not block. */
    public void onLevel(Runnable listener) {
        levelListener = listener;
    }

    /**
     * Records that a proposal was applied: its block is in the ledger and the index, or it added nothing. The caller
     * must hold the commit lock.
     */
    public void applied(Position position) {
        assert index.isCommitter();
        appliedPosition = position;
        publication.add(position, ledger.head());
    }

    @Override
    public void sync() throws IOException {
        long begin = timings.now();
        synchronized (syncLock) {
            Position position = appliedPosition;
            try {
                ledger.sync();
            } catch (IOException | RuntimeException | Error e) {
                fail(e);
                throw e;
            }
            syncedPosition = position;
        }
        timings.record(Timings.Stage.SYNC, begin);
    }

    // ---- Visibility to readers

    /**
     * Makes all applied proposals up to and including a consensus log position visible to readers.
     *
     * @throws IllegalArgumentException if no applied, unpublished proposal has that position
     */
    public void publish(Position position) {
        commitLock.lock();
        try {
            publication.publish(position);
        } finally {
            commitLock.unlock();
        }
    }

    /** Makes all applied proposals visible to readers. */
    public void publishAll() {
        commitLock.lock();
        try {
            publication.publishAll(ledger.head());
        } finally {
            commitLock.unlock();
        }
    }

    public VisibilityTracker publication() {
        return publication;
    }

    /** Returns how many entries and blocks are visible to readers. */
    public VisibilityTracker.PublishedState published() {
        return publication.published();
    }

    @Override
    public long entries() {
        return published().entries();
    }

    @Override
    public boolean isCopying() {
        return publication.isHeld();
    }

    /** Sets the refresher with which a read-only database catches up with the writing process. */
    public void follow(Refresher source) {
        refresher = source;
    }

    @Override
    public boolean refresh() throws IOException {
        Refresher current = refresher;
        return current != null && current.refresh();
    }

    /**
     * Makes the blocks that another process has written visible to the readers of a read-only database, up to
     * {@code head}. The index must already contain them.
     */
    public void publishFollowed(LedgerPoint head, int newLevel) throws IOException {
        commitLock.lock();
        try {
            ledgerId = ledger.ledgerId();
            level = newLevel;
            appliedPosition = head.position();
            syncedPosition = head.position();
            publication.publishAll(head);
        } finally {
            commitLock.unlock();
        }
    }

    @Override
    public LedgerCursor blocksFrom(long height) throws IOException {
        return ledger.blocksFrom(ledger.pointAt(height), erasedValues());
    }

    @Override
    public ErasedValues erasedValues() {
        if (!index.isReadable()) {
            return new ScannedErasures(ledger);
        }
        ErasedValues known = sequence -> index.erasures().any() && erasedBy(sequence, Long.MAX_VALUE) >= 0;
        Refresher current = refresher;
        return current == null ? known : new FollowedErasures(current, known);
    }

    @Override
    public boolean isErased(long sequence) throws IOException {
        return erasedBy(sequence, entries() - 1) >= 0;
    }

    /**
     * Returns the sequence of the erasure of the value at {@code sequence}, or -1 if there is none. Erasures with a
     * sequence above {@code maxSequence} are ignored.
     */
    public long erasedBy(long sequence, long maxSequence) throws IOException {
        IndexHit hit = index.get(SystemTables.ERASURES, SystemTables.erasureKey(sequence), maxSequence);
        return hit == null ? -1 : hit.sequence();
    }

    // ---- Failures

    @Override
    public @Nullable CorruptionException damage() {
        return corruption;
    }

    @Override
    public void requireWhole() throws CorruptionException {
        CorruptionException found = corruption;
        if (found != null) {
            throw unreadable(found);
        }
    }

    /** Returns the exception for a read whose result may depend on entries at or after the ledger's corruption. */
    static CorruptionException unreadable(CorruptionException corruption) {
        return corruption.toldAs(
                "the ledger is damaged here, and the answer may be after the damage: " + corruption.reason());
    }

    /** Returns whether the whole ledger is readable, because no corruption was found when it was opened. */
    public boolean isWhole() {
        return corruption == null;
    }

    /**
     * Returns how many more bytes can be written before writes throw {@link DiskFullException}; 0 if they already do.
     */
    public long writableBytes() throws IOException {
        return ledger.writableBytes(index.unflushedBytes());
    }

    /**
     * Records a failure, after which the database accepts no writes until it is reopened. Only the first failure is
     * kept.
     */
    public void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
    }

    @Override
    public boolean hasFailed() {
        return failure != null;
    }

    /**
     * Returns the failure of the ledger or the index that has made the database read-only until it is reopened, or null
     * if there is none.
     */
    public @Nullable Throwable writeFailure() {
        Throwable cause = failure;
        return cause != null ? cause : index.failure();
    }

    /**
     * Describes a problem in the background tasks for flushes, compaction, erasure, the Merkle tree or state proofs.
     * Returns null if there is none.
     */
    public @Nullable String maintenanceProblem() {
        return duties.problemOf(Set.of("flush", "erasure", "ledger_tree", "compaction", "proofs"));
    }

    /**
     * Rejects all further proposals, because the database is being closed. Waits for any proposal that is being
     * applied.
     */
    public void stop() {
        stopped = true;
        index.stopWaiting();
        commitLock.lock();
        try {
            publication.stop();
        } finally {
            commitLock.unlock();
        }
    }

    @Override
    public void checkWritable() throws ReadOnlyException {
        if (readOnly) {
            throw new ReadOnlyException("the database was opened read-only", null);
        }
        if (stopped) {
            throw new ReadOnlyException("the database was closed", null);
        }
        Throwable cause = writeFailure();
        if (cause instanceof LockLostException) {
            throw new ReadOnlyException(String.valueOf(cause.getMessage()), cause);
        }
        if (cause != null) {
            throw new ReadOnlyException(
                    "the database accepts no more writes because one failed: " + cause.getMessage()
                            + "; close it and open it again",
                    cause);
        }
    }

    /**
     * The erased values as seen by a read-only database. The writing process may have erased more values than
     * {@code known} reports. Refreshing the database reveals those erasures.
     */
    private record FollowedErasures(Refresher refresher, ErasedValues known) implements ErasedValues {
        @Override
        public boolean isErased(long sequence) throws IOException {
            return known.isErased(sequence);
        }

        @Override
        public boolean mayBeBehind() {
            return true;
        }

        @Override
        public boolean isErasedByNow(long sequence) throws IOException {
            refresher.refresh();
            return known.isErased(sequence);
        }
    }
}
