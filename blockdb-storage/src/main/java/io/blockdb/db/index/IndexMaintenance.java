package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.LedgerPoint;
import io.blockdb.compaction.CompactionJob;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.db.Options;
import io.blockdb.db.Timings;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.erasure.overwrite.ErasureExecutor;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerTree;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableCoder;
import io.blockdb.sstable.SstableSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks of the primary index: they flush frozen memtables, overwrite erased values, repair the ledger's
 * Merkle tree, and commit the results of the {@link CompactionWorker}. While the database is open, only this class
 * writes the manifest. Flushing has priority, and takes these steps:
 *
 * <ol>
 *   <li>The ledger is synced, so that the manifest never covers blocks that a crash could lose.
 *   <li>The oldest frozen memtable is written as a level-0 SSTable.
 *   <li>The manifest is replaced, and readers switch to the new version. Files that only older versions use are deleted
 *       after their last reader, also on the maintenance thread.
 * </ol>
 *
 * <p>A failed task is retried as a whole ({@link Duty}), with new files. Nothing reads a file whose write or fsync
 * failed. If writing a manifest fails, the next manifest replaces it, and the files that only the failed one lists are
 * kept until then. A ledger failure, a corrupt SSTable or an unexpected unchecked exception stops the tasks, and makes
 * the database read-only. After a corrupt SSTable, the next open rebuilds the index from the ledger.
 *
 * <p>Threading: the three tasks of this class run one step at a time on the maintenance thread. Any thread may call
 * {@link #start} and {@link #stop}.
 */
public final class IndexMaintenance {
    /** The maximum number of ledger bytes that a clean close leaves unflushed, for the next open to replay. */
    private static final long REPLAY_MAX = 1 << 20;

    /**
     * The first retry delay after a failure. It is short, because writers may be stalled and a disk error is often
     * transient.
     */
    private static final Duration FIRST_PAUSE = Duration.ofMillis(10);

    /** The longest retry delay of the tasks that writers may be waiting for. */
    private static final Duration AWAITED_PAUSE_MAX = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(IndexMaintenance.class);

    private final FileSystem fileSystem;
    private final Path root;
    private final Path directory;
    private final LsmIndex index;
    private final Ledger ledger;
    private final Timings timings;
    private final ErasureExecutor eraser;
    private final CompactionWorker compactor;
    private final HandOff fromCompactor = new HandOff();
    private final @Nullable SharedResources shared;

    private final Duty flushing;
    private final Duty erasing;
    private final Duty treeRepair;

    private volatile boolean stopping;
    private final AtomicLong flushes = new AtomicLong();

    /**
     * The version in the last manifest that was written. The maintenance thread changes it or, after {@link #stop}, the
     * closing thread.
     */
    private volatile IndexVersion version;

    /** The next SSTable number: greater than every number used so far, including those of failed attempts. */
    @GuardedBy("this")
    private long nextFileNumber;

    /**
     * The numbers of the new SSTables in a manifest whose write failed. That manifest may have reached the disk, so
     * they are kept until the next one is written.
     */
    private final Set<Long> inDoubtFiles = new HashSet<>();

    /** The sequence below which all erasure entries have been carried out; -1 once the manifest records that. */
    private long erasedThrough = -1;

    /**
     * Creates the tasks without starting them.
     *
     * @param shared the thread pools that several databases share; null if this database gets two threads of its own
     */
    public IndexMaintenance(
            @Nullable SharedResources shared,
            FileSystem fileSystem,
            DataDirectory directory,
            Options options,
            LsmIndex index,
            Ledger ledger,
            IndexVersion version) {
        this.fileSystem = fileSystem;
        this.root = directory.root();
        this.directory = directory.index();
        this.index = index;
        this.ledger = ledger;
        this.version = version;
        this.timings = options.timings();
        this.eraser = new ErasureExecutor(ledger, index.erasures(), this::yieldDuringErasure);
        this.shared = shared;
        this.flushing = duty("flush", "flushing the index", this::flushStep)
                .behind("memtables", () -> index.state().frozen().size())
                .awaitedWhen(() -> index.writeStalls().isFlushRequested() || fromCompactor.hasPending())
                .whenFailing(index.writeStalls()::flushFailed);
        this.erasing = duty("erasure", "overwriting erased values", () -> StepResult.moreIf(eraseSome()))
                .behind("values", index.erasures()::pending)
                .check(State.STOPPED, index.erasures()::unresolvable)
                .whenFailing(index.erasures()::failed);
        this.treeRepair = duty("ledger_tree", "building the ledger tree again", () -> StepResult.moreIf(repairTree()))
                .check(State.OVERDUE, () -> options.readOnly() ? null : treeProblem());
        this.compactor = new CompactionWorker(fileSystem, directory, options, index, new ManifestOwner());
        compactor.duty().check(State.STOPPED, this::endReason);
    }

    /**
     * Creates a maintenance task. At a close it is stopped after the database's other tasks, because writers may be
     * waiting for it.
     */
    private Duty duty(String name, String work, Duty.Step step) {
        return new Duty(name, work, () -> guarded(step))
                .retryAfter(FIRST_PAUSE, AWAITED_PAUSE_MAX)
                .check(State.STOPPED, this::endReason)
                .stoppedByOwner();
    }

    private List<Duty> duties() {
        return List.of(flushing, erasing, treeRepair, compactor.duty());
    }

    /**
     * Registers the background tasks for health reports. They are off until {@link #start}, so a read-only database can
     * still show their backlog.
     */
    public void listIn(Duties list) {
        duties().forEach(list::add);
    }

    public void start() {
        IndexCompression.warnBeforeConversion(version);
        Duty.start("maintenance", shared == null ? null : shared.threads(), List.of(flushing, erasing, treeRepair));
        Duty.start("compaction", shared == null ? null : shared.compactionThreads(), List.of(compactor.duty()));
        index.onWork(this::wake);
        index.sstables().deleteInBackground(flushing::wake);
        index.erasures().onGathered(erasing::wake);
        ledger.tree().onRepairNeeded(treeRepair::wake);
        wake();
    }

    private void wake() {
        flushing.wake();
        compactor.duty().wake();
    }

    private void cancel() {
        stopping = true;
        duties().forEach(Duty::cancel);
        fromCompactor.close();
    }

    private final class ManifestOwner implements CompactionWorker.Owner {
        @Override
        public long newFileNumber() {
            return IndexMaintenance.this.newFileNumber();
        }

        @Override
        public void apply(UnaryOperator<IndexVersion> change) throws IOException {
            Duty.Step step = () -> {
                IndexVersion next = change.apply(version);
                if (next != version) {
                    commit(next, null);
                }
                return StepResult.DONE;
            };
            fromCompactor.call(() -> guarded(step), flushing::wake);
        }

        @Override
        public void end(Throwable cause) {
            IndexMaintenance.this.end(cause);
        }
    }

    /**
     * Stops all maintenance and compaction, and waits for the running steps to end.
     *
     * @throws IOException if the index is corrupt and the manifest could not be replaced
     */
    public void stop() throws IOException {
        cancel();
        flushing.stop();
        compactor.duty().stop();
        index.sstables().deleteUnused();
        if (index.damage() != null) {
            discardIndex();
        }
    }

    /**
     * Writes a manifest without SSTables, so that the next open rebuilds the index. That manifest still records how far
     * the ledger was synced.
     */
    private void discardIndex() throws IOException {
        if (!version.files().isEmpty()) {
            version = version.givenUp();
            Manifest.write(fileSystem, directory, version);
        }
    }

    /** Runs one step of a task, and stops all tasks after a failure that must not be retried. */
    private StepResult guarded(Duty.Step step) throws IOException {
        try {
            IOException corruption = index.damage();
            if (corruption != null) {
                discardIndex();
                throw corruption;
            }
        } catch (IOException | RuntimeException | Error e) {
            end(e);
            throw e;
        }
        try {
            return step.run();
        } catch (IOException | OutOfMemoryError e) {
            boolean installed = index.state().tables().version() == version;
            if (ledger.failure() != null || !installed) {
                end(e);
            }
            throw e;
        } catch (RuntimeException | Error e) {
            end(e);
            throw e;
        }
    }

    private void end(Throwable cause) {
        if (index.damage() != null) {
            LOG.error(
                    "the index is damaged; the next open rebuilds it, and until then there are no more writes: {}",
                    cause.getMessage());
        } else if (!stopping) {
            LOG.error("the background work has ended; the database accepts no more writes", cause);
        }
        index.fail(cause);
        cancel();
    }

    private @Nullable String endReason() {
        Throwable cause = index.failure();
        return cause == null ? null : "the database must be opened again: " + cause.getMessage();
    }

    private @Nullable String treeProblem() {
        IOException cause = ledger.tree().failure();
        return cause == null ? null : "there are no proofs until the ledger tree is rebuilt: " + cause.getMessage();
    }

    /**
     * Commits a finished compaction, if there is one, and then flushes one memtable. The commit is quick, and lets the
     * next compaction run during the flush.
     */
    private StepResult flushStep() throws IOException {
        fromCompactor.runPending();
        return StepResult.moreIf(index.failure() == null && flushOldest());
    }

    private boolean flushOldest() throws IOException {
        index.sstables().deleteUnused();
        index.writeStalls().flushBegins();
        IndexState.FrozenMemtable oldest = index.state().oldest();
        if (oldest != null) {
            flush(oldest);
        }
        return oldest != null;
    }

    private boolean repairTree() throws IOException {
        LedgerTree tree = ledger.tree();
        if (!tree.needsRepair()) {
            return false;
        }
        try {
            tree.repair(ledger::head, index.commitLock(), this::yieldDuringRepair);
            LOG.info("the ledger tree was rebuilt");
        } catch (CancellationException e) {
            LOG.debug("rebuilding the ledger tree was cancelled because the database is being closed");
        }
        return true;
    }

    /**
     * Runs pending flushes and erasures in the middle of a Merkle tree repair, so that writers do not stall. Returns
     * whether the repair must be cancelled.
     */
    private boolean yieldDuringRepair() {
        flushMeanwhile();
        while (erasing.attempt()) {
            // A repair may take long, and must not delay erasures.
        }
        return stopping;
    }

    /**
     * Runs pending flushes between the values and files of an erasure step. Throws if the index has failed, because the
     * manifest must not change any more then.
     */
    private void yieldDuringErasure() throws IOException {
        erasing.progress();
        flushMeanwhile();
        if (index.failure() != null) {
            throw new IOException(endReason(), index.failure());
        }
    }

    private void flushMeanwhile() {
        treeRepair.progress();
        while (flushing.attempt()) {
            // Each attempt flushes one memtable.
        }
    }

    private synchronized long newFileNumber() {
        nextFileNumber = Math.max(nextFileNumber, version.nextFileNumber());
        return nextFileNumber++;
    }

    /** Flushes all frozen memtables. The background tasks must have stopped. */
    private void flushAll() throws IOException {
        while (flushOldest()) {
            // Each call flushes one memtable.
        }
    }

    /**
     * Stops the background tasks, and flushes enough that the next open has little to replay.
     *
     * @param engineFailed whether a write has failed, so that the memtable may hold only part of a block. Nothing is
     *     flushed then
     * @throws IOException if the ledger failed, or if the index is corrupt and the manifest could not be replaced
     */
    public void close(boolean engineFailed) throws IOException {
        stop();
        if (!engineFailed) {
            flushBeforeClose();
        }
    }

    /**
     * Carries out the pending erasures, and flushes enough that the next open has little to replay. The background
     * tasks must have stopped. If this fails, the next open redoes the work from the ledger.
     *
     * @throws IOException if the ledger failed
     */
    void flushBeforeClose() throws IOException {
        LedgerPoint head = ledger.head();
        if (head == null || index.failure() != null || index.damage() != null) {
            return;
        }
        try {
            flushBeforeClose(head);
        } catch (IOException e) {
            if (ledger.failure() != null) {
                throw e;
            }
            LOG.warn("the index was not flushed at close, so the next open reads more of the ledger: {}", e.toString());
        }
    }

    private void flushBeforeClose(LedgerPoint head) throws IOException {
        flushAll();
        while (eraseSome()) {
            // Each call carries out one round of erasures.
        }
        LedgerPoint reached = version.reached();
        LedgerPoint from = reached == null ? Ledger.GENESIS : reached;
        boolean near = from.place().segment() == head.place().segment()
                && head.place().offset() - from.place().offset() <= REPLAY_MAX;
        if (!near) {
            index.freeze(head);
            flushAll();
        }
    }

    private boolean eraseSome() throws IOException {
        erasedThrough = Math.max(erasedThrough, eraser.step());
        if (erasedThrough < 0) {
            return false;
        }
        IndexVersion next = afterErasures(version, erasedThrough);
        if (next != version) {
            commit(next, null);
            index.erasures().recorded(next.erasuresDoneThrough());
        }
        erasedThrough = -1;
        return true;
    }

    /**
     * Returns a version that records the erasures carried out so far, or {@code before} if there is nothing new. All
     * entries below the sequence {@code entries} must be synced.
     */
    private IndexVersion afterErasures(IndexVersion before, long entries) throws IOException {
        long through = index.erasures().doneThrough(entries);
        return through > before.erasuresDoneThrough()
                ? before.afterErasures(ledger.ledgerId(), Ledger.GENESIS, through)
                : before;
    }

    private void flush(IndexState.FrozenMemtable frozen) throws IOException {
        long begin = timings.now();
        if (!version.allowsCodedSstables()) {
            // Write a manifest first. So SSTables without a manifest always mean that the manifest was lost, and an
            // older release rebuilds the index instead of finding SSTables that it would call corrupt.
            commit((version.number() == 0 ? IndexVersion.begun() : version).allowingCodedSstables(), null);
        }
        // Sync the ledger and save the tables' sequence ranges first, so that a failure leaves no orphaned SSTable.
        ledger.sync();
        assert ledger.syncedBlocks() >= frozen.reached().blocks() : "the index would outlive its blocks";
        index.tableSpans().save(ledger, frozen.reached());
        long number = newFileNumber();
        ExpiryIndex known = version.expiries();
        ExpiryIndex expiries = known == null ? new ExpiryIndex() : known.copy();
        SstableCoder coder = index.compression().newCoder(frozen.memtable().entryCount());
        SstableSummary summary = MemtableWriter.write(frozen.memtable(), fileSystem, root, number, coder, expiries);
        assert summary.entries() == frozen.memtable().entryCount() : "a flush has lost or repeated entries";
        assert summary.largestSequence() < frozen.reached().entries() : "a memtable has an entry after its last block";
        IndexVersion flushed =
                version.afterFlush(List.of(CompactionJob.info(summary, 0)), ledger.ledgerId(), frozen.reached());
        // Record the finished erasures too, so that the next open need not search the flushed entries for pending ones.
        IndexVersion next = afterErasures(flushed, frozen.reached().entries());
        commit(known == null ? next : next.withExpiries(expiries), frozen);
        index.erasures().recorded(next.erasuresDoneThrough());
        ledger.recordTree(frozen.reached());
        flushes.incrementAndGet();
        timings.record(Timings.Stage.FLUSH, begin);
    }

    private void commit(IndexVersion next, IndexState.@Nullable FrozenMemtable flushed) throws IOException {
        Set<Long> added = fileNumbers(next);
        added.removeAll(fileNumbers(version));
        inDoubtFiles.addAll(added);
        fileSystem.syncDirectory(directory);
        Manifest.write(fileSystem, directory, next);
        if (next.allowsCodedSstables()) {
            index.compression().noteConversion(version);
        }
        version = next;
        index.install(version, flushed);
        compactor.reportBacklog();
        compactor.duty().wake();
        index.sstables().deleteUnused();
        inDoubtFiles.removeAll(added);
        inDoubtFiles.forEach(index.sstables()::deleteFile);
        inDoubtFiles.clear();
    }

    private static Set<Long> fileNumbers(IndexVersion version) {
        return version.files().stream().map(SstableInfo::fileNumber).collect(Collectors.toCollection(HashSet::new));
    }

    public long flushes() {
        return flushes.get();
    }

    /**
     * Returns the compaction debt of a version: the SSTable bytes that wait to be compacted. Any thread may call this.
     */
    public long compactionDebt(IndexVersion version) {
        return compactor.debt(version);
    }

    public long compactions() {
        return compactor.compactions();
    }
}
