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
 * The background work on the index: flushes full memtables, carries out erasures, repairs the ledger tree, and
 * commits the results of the {@link CompactionWorker}. It alone writes the manifest.
 *
 * <ol>
 * <li>Flushing comes first. A memtable becomes an SSTable of level 0, table by table and key by key.
 * <li>The ledger is synced up to the newest flushed entry before the manifest records that the index contains it.
 * <li>The manifest is replaced. Then readers get the new version, and files that only older versions use are deleted
 *   after their last reader. That is done here, also if the reader ends later.
 * </ol>
 *
 * <p>Work that fails is retried as a whole ({@link Duty}), with new files. Nothing reads a file whose write or sync
 * failed. If writing a manifest fails, the next manifest replaces it. The files that only the failed manifest names are
 * kept until then. Only two failures end the work and make the database read-only: a failure of the ledger, and a
 * damaged SSTable. After the latter, the next open rebuilds the index from the ledger.
 *
 * <p>Threading: one step at a time on the threads that it is given; {@link #stop} and {@link #start} from any thread.
 */
public final class IndexMaintenance {
    /** The most bytes of the ledger that an open must index again after a clean close. */
    private static final long REPLAY_MAX = 1 << 20;

    /** The first pause after a failure. Writers may be waiting, and a disk is often back at once. */
    private static final Duration FIRST_PAUSE = Duration.ofMillis(10);

    /** The longest pause of work that others may be waiting for. */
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
    private final Duty mending;

    private volatile boolean stopping;
    private final AtomicLong flushes = new AtomicLong();

    /** Changed by the maintenance thread; after {@link #stop}, by the thread that closes. */
    private volatile IndexVersion version;

    /** Greater than every file number used so far, including those of failed attempts. */
    @GuardedBy("this")
    private long nextFileNumber;

    /** SSTables that are named by a manifest whose write failed. That manifest may be on the disk nevertheless. */
    private final Set<Long> doubtful = new HashSet<>();

    /** The end of the entries whose erasures were carried out and are not in the manifest yet; -1 if there are none. */
    private long erasedThrough = -1;

    /** @param shared has threads that run the work of several databases; null if this one gets two of its own */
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
        this.eraser = new ErasureExecutor(ledger, index.erasures(), this::pauseErasing);
        this.shared = shared;
        this.flushing = duty("flush", "flushing the index", this::flushStep)
                .behind("memtables", () -> index.state().frozen().size())
                .awaitedWhen(() -> index.writeStalls().isFlushRequested() || fromCompactor.hasPending())
                .whenFailing(index.writeStalls()::flushFailed);
        this.erasing = duty("erasure", "overwriting erased values", () -> StepResult.moreIf(eraseSome()))
                .behind("values", index.erasures()::pending)
                .check(State.STOPPED, index.erasures()::unresolvable)
                .whenFailing(index.erasures()::failed);
        this.mending = duty("ledger_tree", "building the ledger tree again", () -> StepResult.moreIf(repairTree()))
                .check(State.OVERDUE, () -> options.readOnly() ? null : treeProblem());
        this.compactor = new CompactionWorker(fileSystem, directory, options, index, new ManifestOwner());
        compactor.duty().check(State.STOPPED, this::endReason);
    }

    /** These duties end last, because writers wait for them. */
    private Duty duty(String name, String work, Duty.Step step) {
        return new Duty(name, work, () -> guarded(step))
                .retryAfter(FIRST_PAUSE, AWAITED_PAUSE_MAX)
                .check(State.STOPPED, this::endReason)
                .stoppedByOwner();
    }

    private List<Duty> duties() {
        return List.of(flushing, erasing, mending, compactor.duty());
    }

    /** Lists the duties. They are off until {@link #start}, so a read-only database can show what waits for them. */
    public void listIn(Duties list) {
        duties().forEach(list::add);
    }

    public void start() {
        Duty.start("maintenance", shared == null ? null : shared.threads(), List.of(flushing, erasing, mending));
        Duty.start("compaction", shared == null ? null : shared.compactionThreads(), List.of(compactor.duty()));
        index.onWork(this::wake);
        index.sstables().deleteInBackground(flushing::wake);
        index.erasures().onGathered(erasing::wake);
        ledger.tree().onRepairNeeded(mending::wake);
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
     * Stops compacting and flushing, and waits for the end of the current step.
     *
     * @throws IOException if the index is damaged and the manifest could not be replaced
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
     * Writes a manifest without files, so that the next open rebuilds the index. It still records how far the ledger
     * was synced.
     */
    private void discardIndex() throws IOException {
        if (!version.files().isEmpty()) {
            version = version.givenUp();
            Manifest.write(fileSystem, directory, version);
        }
    }

    /** Takes a step, and ends all work after a failure that must not be retried. */
    private StepResult guarded(Duty.Step step) throws IOException {
        try {
            IOException damage = index.damage();
            if (damage != null) {
                discardIndex();
                throw damage;
            }
        } catch (IOException | RuntimeException | Error e) {
            end(e);
            throw e;
        }
        try {
            return step.run();
        } catch (IOException | OutOfMemoryError e) {
            boolean shown = index.state().tables().version() == version;
            if (ledger.failure() != null || !shown) {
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

    /** Commits a finished compaction first: that is quick, and lets the worker begin the next one during the flush. */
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
            tree.repair(ledger::head, index.commitLock(), this::pauseRepair);
            LOG.info("the ledger tree was rebuilt");
        } catch (CancellationException e) {
            LOG.debug("rebuilding the ledger tree was cancelled because the database is being closed");
        }
        return true;
    }

    /** Called during a repair of the ledger tree. Flushes waiting memtables first, so that writers need not wait. */
    private boolean pauseRepair() {
        flushMeanwhile();
        while (erasing.attempt()) {
            // A repair may take long, and values should be erased soon.
        }
        return stopping;
    }

    /**
     * Called between the values and files of a step of erasures. It throws if the manifest must not change any more.
     */
    private void pauseErasing() throws IOException {
        erasing.progress();
        flushMeanwhile();
        if (index.failure() != null) {
            throw new IOException(endReason(), index.failure());
        }
    }

    private void flushMeanwhile() {
        mending.progress();
        while (flushing.attempt()) {
            // One memtable after the other.
        }
    }

    private synchronized long newFileNumber() {
        nextFileNumber = Math.max(nextFileNumber, version.nextFileNumber());
        return nextFileNumber++;
    }

    /** Flushes all waiting memtables. Only this caller may be working on the index. */
    private void flushAll() throws IOException {
        while (flushOldest()) {
            // One after the other.
        }
    }

    /**
     * Stops, and leaves little work for the next open.
     *
     * @param engineFailed whether the memtable may contain only a part of a block of the ledger. It is not flushed then
     * @throws IOException as {@link #stop} and {@link #flushBeforeClose()}
     */
    public void close(boolean engineFailed) throws IOException {
        stop();
        if (!engineFailed) {
            flushBeforeClose();
        }
    }

    /**
     * Carries out pending erasures, and flushes enough that the next open has little to do. Only this caller may be
     * working on the index. If something fails, the next open does it from the ledger.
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
            // Some more.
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

    /** The version that records the erasures carried out so far, if every entry below {@code entries} is synced. */
    private IndexVersion afterErasures(IndexVersion before, long entries) throws IOException {
        long through = index.erasures().doneThrough(entries);
        return through > before.erasuresDoneThrough()
                ? before.afterErasures(ledger.ledgerId(), Ledger.GENESIS, through)
                : before;
    }

    private void flush(IndexState.FrozenMemtable frozen) throws IOException {
        long begin = timings.now();
        if (version.number() == 0) {
            // Write a manifest first, so that SSTables without a manifest always mean that the manifest was lost.
            commit(IndexVersion.begun(), null);
        }
        // Both come before the SSTable, so that their failure leaves none behind.
        ledger.sync();
        assert ledger.syncedBlocks() >= frozen.reached().blocks() : "the index would outlive its blocks";
        index.tableSpans().save(ledger, frozen.reached());
        long number = newFileNumber();
        ExpiryIndex known = version.expiries();
        ExpiryIndex expiries = known == null ? new ExpiryIndex() : known.copy();
        SstableSummary summary = MemtableWriter.write(frozen.memtable(), fileSystem, root, number, expiries);
        IndexVersion flushed =
                version.afterFlush(List.of(CompactionJob.info(summary, 0)), ledger.ledgerId(), frozen.reached());
        // The next open then need not search the flushed entries for pending erasures.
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
        doubtful.addAll(added);
        fileSystem.syncDirectory(directory);
        Manifest.write(fileSystem, directory, next);
        version = next;
        index.install(version, flushed);
        compactor.reportBacklog();
        compactor.duty().wake();
        index.sstables().deleteUnused();
        doubtful.removeAll(added);
        doubtful.forEach(index.sstables()::deleteFile);
        doubtful.clear();
    }

    private static Set<Long> fileNumbers(IndexVersion version) {
        return version.files().stream().map(SstableInfo::fileNumber).collect(Collectors.toCollection(HashSet::new));
    }

    public long flushes() {
        return flushes.get();
    }

    /** Bytes of a version's SSTables that wait to be compacted. Any thread. */
    public long compactionDebt(IndexVersion of) {
        return compactor.debt(of);
    }

    public long compactions() {
        return compactor.compactions();
    }
}
