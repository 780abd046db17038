package io.blockdb.db.stateproofs;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.signing.SigningService;
import io.blockdb.db.signing.SystemTableWriter;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.db.stateproofs.ConfirmationAttempt.Confirmed;
import io.blockdb.db.stateproofs.ConfirmationAttempt.TooEarly;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One proved table: writes its roots, confirms them, and answers questions. A root is written only for a table that has
 * changed, and at most once in {@link Options#rootPauseMillis}. So asking does not make an idle ledger grow.
 *
 * <p>Threading: any thread. One at a time builds; proofs from the last confirmation do not wait for it.
 */
final class TableProver {
    private static final Logger LOG = LoggerFactory.getLogger(TableProver.class);

    /** The leader writes a root after this many entries of the ledger. */
    private static final long ROOT_ENTRIES = 100_000;

    /** If the runs lack more entries, a request waits for them only if that takes seconds. */
    private static final long WAITED_ENTRIES_MAX = 500_000;

    private static final long PATIENCE_SECONDS = 10;

    /** How often a request looks for a root that is new enough. Another member's may come before its own. */
    private static final int ATTEMPTS = 8;

    private final LedgerState state;
    private final TableName table;
    private final SigningService signing;
    private final SystemTableWriter writes;
    private final Environment.Clock clock;
    private final long intervalNanos;
    private final long pauseNanos;
    private final RunMerger merger;
    private final ReentrantLock lock = new ReentrantLock(true);

    private final Lag lag;

    /** Until the first root, the sequence at which proofs were switched on; then 0. */
    private volatile long firstBuildEnd;

    /**
     * Held by a request until its confirmation is signed, so that those behind it share that. Taken before the lock.
     */
    private final ReentrantLock confirming = new ReentrantLock(true);

    /** The most blocks that a request has needed. */
    private final AtomicLong neededMax = new AtomicLong();

    // Changed under the lock.
    private final TableRuns runs;
    private final StateRootChecker roots;
    private volatile long rootSeenAt;
    private volatile boolean rootSeen;
    private boolean hasSeenAllRoots;

    /** The last confirmation. It is a user of its runs. Guarded by this object. */
    private @Nullable PageProver served;

    /** Counts the changes of {@link #served}. Guarded by this object. */
    private long servingEpoch;

    /** Whether the runs wait for the root of another member. */
    private volatile boolean awaitsRoot;

    /** Whether a request was sent away because the runs were far behind. */
    private volatile boolean requestWaits;

    /** Whether the background work moves the runs forward. See {@link #mayAdvance}. */
    private volatile boolean advancing;

    /** Set while the newest root is checked and is the table's state. */
    private volatile @Nullable Idle idle;

    /**
     * @param sequence of the table's newest entry in {@code _state}
     * @param entries the table has not changed before this sequence
     */
    private record Idle(long sequence, long entries) {}

    @FunctionalInterface
    private interface Work<T extends @Nullable Object> {
        T run() throws IOException;
    }

    TableProver(
            LedgerState state,
            RunFiles files,
            TableEntryReader reader,
            SigningService signing,
            SystemTableWriter writes,
            Lag lag,
            Options options) {
        this.lag = lag;
        this.state = state;
        this.table = reader.table();
        this.signing = signing;
        this.writes = writes;
        this.clock = options.environment().clock();
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(options.checkpointIntervalMillis());
        this.pauseNanos = TimeUnit.MILLISECONDS.toNanos(options.rootPauseMillis());
        this.merger = reader.merger();
        this.runs = new TableRuns(state, files, reader);
        this.roots = new StateRootChecker(state, table, runs);
        this.rootSeenAt = clock.nanos();
    }

    /** Does work under the lock, which the caller has taken. Damaged runs are built again later. */
    private <T extends @Nullable Object> T unlockAfter(Work<T> work) throws IOException {
        try {
            merger.checkRunning();
            return work.run();
        } catch (CorruptRunException e) {
            reset(e);
            throw e;
        } catch (CancellationException e) {
            throw new CheckpointPendingException(String.valueOf(e.getMessage()));
        } finally {
            lock.unlock();
        }
    }

    private <T extends @Nullable Object> T locked(Work<T> work) throws IOException {
        lock.lock();
        return unlockAfter(work);
    }

    void lockSoon(ReentrantLock awaited) throws CheckpointPendingException {
        try {
            if (!awaited.tryLock() && !awaited.tryLock(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                throw pending();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw pending();
        }
    }

    /** As {@link #locked}, for a request, which must not wait for long. */
    private <T extends @Nullable Object> T soon(Work<T> work) throws IOException {
        lockSoon(lock);
        return unlockAfter(() -> {
            if (runs.entriesBehind() > WAITED_ENTRIES_MAX && !lag.measureWhetherShort()) {
                throw pending();
            }
            return work.run();
        });
    }

    private CheckpointPendingException pending() {
        requestWaits = true;
        return new CheckpointPendingException("the proofs of table '" + table + "' are being prepared: "
                + runs.reached() + " of the ledger's " + state.entries() + " entries are read. Try again later.");
    }

    private void reset(CorruptRunException damage) throws IOException {
        LOG.warn("the runs of proved table '{}' are built again: {}", table, damage.getMessage());
        idle = null;
        serve(null);
        roots.clear();
        runs.reset();
    }

    // ---- Roots

    Revision entry() throws IOException {
        Revision entry = StateRootChecker.entryOf(state, table);
        if (entry == null || !StateRootChecker.parse(entry).proved()) {
            throw StateRootChecker.notProved(table);
        }
        return entry;
    }

    /** Checks the new roots, and returns the table's newest entry in {@code _state}. */
    private Revision follow() throws IOException {
        return follow(Long.MAX_VALUE);
    }

    /** As {@link #follow()}, for the roots of at most this many blocks. */
    private Revision follow(long blocks) throws IOException {
        Revision entry = entry();
        if (roots.follow(entry, blocks)) {
            serve(null);
            rootSeenAt = clock.nanos();
            rootSeen = hasSeenAllRoots; // A root that was there at the open may be old.
        }
        hasSeenAllRoots |= roots.waitingBlocks() == StateRootChecker.NO_ROOT_WAITS;
        return entry;
    }

    /** Whether the newest true root is the table's state after this many blocks. */
    private boolean isCurrent(long blocks) throws IOException {
        return roots.validFor(roots.newestSequence(), blocks) >= blocks;
    }

    private long nanosUntilNextRoot() {
        return rootSeen ? Math.min(pauseNanos, rootSeenAt + pauseNanos - clock.nanos()) : 0;
    }

    /** Writes a root of at least this many blocks, unless another member writes one first. */
    private void writeRoot(Revision entry, long blocks) throws IOException {
        RunSet runSet = runs.reach(blocks);
        StateRoot previous = StateRootChecker.parse(entry).root();
        if (previous != null && previous.entries() >= runSet.entries()) {
            String problem = roots.problem();
            if (problem != null) {
                throw new CannotSignException(problem);
            }
            return;
        }
        byte[] layout = new ReadView(state, state.entries(), 0, null).get(SystemTables.SHARDS, ShardsTable.key());
        StateTable.Place place = StateTable.Place.of(layout, state.ledgerId());
        StateRoot root =
                new StateRoot(runSet.point().blocks(), runSet.entries(), place.shard(), place.shards(), runSet.root());
        try {
            writes.commit(List.of(new Operation.AddRoot(table, root)));
        } catch (RefusedException e) {
            LOG.debug("a root or a switch of table '{}' came first: {}", table, e.getMessage());
        }
        Revision unused = follow();
    }

    /** Checks the roots that the runs have reached, and returns the table's newest entry in {@code _state}. */
    private Revision followReached() throws IOException {
        Revision entry = follow(runs.tip().point().blocks());
        firstBuildEnd = StateRootChecker.parse(entry).root() == null ? entry.sequence() : 0;
        return entry;
    }

    /**
     * Moves the runs towards this many blocks, but no further than the next root. Returns whether they were not there
     * yet. Call {@link #followReached} first.
     */
    private boolean step(long blocks) throws IOException {
        long stop = Math.min(blocks, roots.waitingBlocks());
        boolean behind = runs.tip().point().blocks() < stop;
        if (behind) {
            boolean unused = isCurrent(stop); // Finds the first change since the root while its block is in the cache.
            runs.step(stop);
        }
        return behind;
    }

    private boolean isDue(Revision entry) throws IOException {
        return StateRootChecker.parse(entry).root() == null
                || state.entries() - entry.sequence() >= ROOT_ENTRIES
                || (intervalNanos > 0 && clock.nanos() - rootSeenAt >= intervalNanos);
    }

    /**
     * Whether the runs may follow the ledger. They are never split, so a root that arrives after they have passed it is
     * computed from the runs of the root before. Without those, they wait for the next root unless they are far behind.
     */
    private boolean mayAdvance(Revision entry, boolean writesRoots) throws IOException {
        return roots.newestSequence() >= 0
                || roots.waitingBlocks() != StateRootChecker.NO_ROOT_WAITS
                || requestWaits
                || (writesRoots && isDue(entry))
                || runs.entriesBehind() > ROOT_ENTRIES;
    }

    /**
     * Where the background work continues, as {@link TableScanner#next}; empty if there is nothing to do. It takes no
     * lock, and reads no file.
     *
     * @param sequence of the table's newest entry in {@code _state}
     * @param roundEnd the number of entries that the work is about
     */
    OptionalLong nextWork(long sequence, long roundEnd) throws IOException {
        Idle since = idle;
        boolean quiet = since != null
                && since.sequence >= sequence
                && !requestWaits
                && state.scanner().next(table, since.entries) >= roundEnd;
        return quiet
                ? OptionalLong.empty()
                : OptionalLong.of(advancing ? state.scanner().next(table, runs.reached()) : roundEnd);
    }

    /**
     * Does a part of the background work, and returns whether there is more at once.
     *
     * @param writesRoots whether this database writes the roots that nobody asks for
     * @param until how far this call reads the ledger
     * @param roundEnd how many entries the runs must have passed before a root is written
     * @param tryBeginRoot is called before a root is written; false puts that off until the next call
     */
    boolean maintain(boolean writesRoots, LedgerPoint until, long roundEnd, BooleanSupplier tryBeginRoot)
            throws IOException {
        return locked(() -> {
            idle = null;
            Revision entry = followReached();
            boolean waited = !advancing;
            advancing = mayAdvance(entry, writesRoots);
            awaitsRoot = !advancing;
            if (waited || !advancing) {
                return advancing; // The next round gives it its place in the shared scan.
            }
            for (long root = roots.waitingBlocks(); step(until.blocks()); root = roots.waitingBlocks()) {
                entry = followReached();
                if (runs.tip().point().blocks() < Math.min(root, until.blocks()) || !mayAdvance(entry, writesRoots)) {
                    return true; // The step was long, or its root cannot be used.
                }
            }
            if (until.entries() < roundEnd) {
                return true;
            }
            entry = follow();
            if (isCurrent(until.blocks())) {
                requestWaits = false;
                idle = new Idle(entry.sequence(), roundEnd);
            } else if ((requestWaits || (writesRoots && isDue(entry))) && nanosUntilNextRoot() <= 0) {
                // A request that waits for the lock goes first. It probably writes a root itself.
                if (lock.hasQueuedThreads() || !tryBeginRoot.getAsBoolean()) {
                    return true;
                }
                writeRoot(entry, state.published().blocks());
                requestWaits = false;
            }
            return false;
        });
    }

    /** Does a part of the work for a root that covers this many blocks. Returns whether there is more. */
    boolean build(long blocks) throws IOException {
        return locked(() -> {
            Revision unused = followReached();
            if (step(blocks)) {
                return true;
            }
            Revision entry = follow();
            if (!isCurrent(blocks)) {
                writeRoot(entry, state.published().blocks());
            }
            return false;
        });
    }

    TableName table() {
        return table;
    }

    /** As {@link TableRuns#reached}. */
    long reached() {
        return runs.reached();
    }

    /** As a {@link Lag.Position}. */
    long position() throws IOException {
        if (awaitsRoot) {
            return Long.MAX_VALUE;
        }
        return state.scanner().nextKnown(table, runs.reached()) < firstBuildEnd ? Lag.BLOCKED : runs.position();
    }

    /** As {@link MergeProgress#lateSeconds}. */
    double mergeLagSeconds() throws IOException {
        return awaitsRoot ? 0 : runs.mergeLagSeconds();
    }

    // ---- Proofs

    /** @param needed the proof must confirm at least this many blocks */
    StateProof prove(StateQuestion question, int limit, long needed, Runnable beforeReading) throws IOException {
        PageProver prover = confirmed(needed, false);
        try {
            return page(prover, question, limit, beforeReading);
        } finally {
            prover.runSet().release();
        }
    }

    StateProof page(PageProver prover, StateQuestion question, int limit, Runnable beforeReading) throws IOException {
        try {
            beforeReading.run();
            return prover.prove(question, limit, signing.entries());
        } catch (CorruptRunException e) {
            return locked(() -> {
                if (!isServed(prover)) {
                    throw pending(); // Somebody else has met the damage, or a merge will.
                }
                throw e;
            });
        }
    }

    /**
     * The last confirmation if it has a tail, unless this request must write the next root. The caller releases its
     * runs.
     */
    PageProver lastOrNext(long needed, Predicate<PageProver> hasTail) throws IOException {
        PageProver last = nanosUntilNextRoot() > 0 || confirming.isLocked() ? served(1) : null;
        if (last != null) {
            if (hasTail.test(last)) {
                return last;
            }
            last.runSet().release();
        }
        return confirmed(needed, true);
    }

    /** Makes the next request sign a new confirmation. */
    synchronized void forget(PageProver prover) {
        if (isServed(prover)) {
            serve(null);
        }
    }

    private synchronized boolean isServed(PageProver prover) {
        return prover.equals(served);
    }

    /** The last confirmation if it is new enough. The caller releases its runs. */
    private synchronized @Nullable PageProver served(long needed) {
        if (served == null || served.blocks() < needed) {
            return null;
        }
        RunSet unused = served.runSet().retain();
        return served;
    }

    private synchronized void serve(@Nullable PageProver next) {
        if (served != null) {
            served.runSet().release();
        }
        served = next;
        servingEpoch++;
    }

    private synchronized long servingEpoch() {
        return servingEpoch;
    }

    /** Serves a confirmation, unless a newer root, damage or the close has come while it was signed. */
    private synchronized void serveIfCurrent(PageProver prover, long epoch) {
        if (epoch == servingEpoch) {
            RunSet unused = prover.runSet().retain();
            serve(prover);
        }
    }

    /** @param mayLag whether the last root will do if the next one is not due yet. The caller releases the runs */
    PageProver confirmed(long needed, boolean mayLag) throws IOException {
        PageProver prover = served(needed);
        TooEarly pause = null;
        for (int i = 0; prover == null; i++) {
            if (i == ATTEMPTS) {
                throw pending();
            }
            if (pause != null) {
                pause.await();
            }
            ConfirmationAttempt attempt = attemptInTurn(needed, pause, mayLag);
            prover = attempt instanceof Confirmed confirmed ? confirmed.prover() : null;
            pause = attempt instanceof TooEarly tooEarly ? tooEarly : null;
        }
        return prover;
    }

    private ConfirmationAttempt attemptInTurn(long needed, @Nullable TooEarly waited, boolean mayLag)
            throws IOException {
        neededMax.accumulateAndGet(needed, Math::max);
        lockSoon(confirming);
        try {
            PageProver shared = served(needed);
            return shared != null
                    ? new Confirmed(shared)
                    : soon(() -> attempt(needed, waited, mayLag)).run();
        } finally {
            confirming.unlock();
        }
    }

    /**
     * Does the part of an attempt that needs {@link #lock}, and returns the rest. That may wait for a signer, which
     * must not hold up the background work.
     *
     * @param waited the pause that the caller has just made, if any
     */
    private Work<ConfirmationAttempt> attempt(long needed, @Nullable TooEarly waited, boolean mayLag)
            throws IOException {
        Revision entry = follow();
        if (!isCurrent(needed)) {
            long pause = waited != null && waited.rootSequence() == entry.sequence() ? 0 : nanosUntilNextRoot();
            if (pause > 0) {
                return mayLag && isCurrent(1) ? attempt(1, waited, false) : () -> new TooEarly(entry.sequence(), pause);
            }
            // Under heavy load, the request does not also wait for what was written after it came.
            writeRoot(
                    entry,
                    runs.entriesBehind() > RunMerger.LARGE
                            ? neededMax.get()
                            : state.published().blocks());
            if (!isCurrent(needed)) {
                return ConfirmationAttempt.Overtaken::new;
            }
        }
        PageProver known = served(needed);
        if (known != null) {
            return () -> new Confirmed(known);
        }
        long sequence = roots.newestSequence();
        long blocks = state.published().blocks();
        StateConfirmation confirmation = new StateConfirmation(sequence, roots.validFor(sequence, blocks));
        RunSet runSet = roots.newestRuns().retain();
        long epoch = servingEpoch();
        return () -> new Confirmed(sign(runSet, confirmation, blocks, epoch));
    }

    /** Signs a confirmation, and keeps it for later requests. The caller's use of the runs passes to the result. */
    private PageProver sign(RunSet runSet, StateConfirmation confirmation, long blocks, long epoch) throws IOException {
        try {
            Checkpoint signed = signing.confirm(confirmation, blocks);
            PageProver prover = new PageProver(
                    runSet, signing.receipt(confirmation.sequence(), signed), signed, confirmation.blocks());
            serveIfCurrent(prover, epoch);
            return prover;
        } catch (IOException | RuntimeException | Error e) {
            runSet.release();
            throw e;
        }
    }

    /**
     * Checks what another member confirms.
     *
     * @throws CannotSignException unless this database has computed the same root, and the table has not changed
     */
    void requireTrue(StateConfirmation confirmation) throws IOException {
        long valid = soon(() -> {
            Revision unused = follow();
            return roots.validFor(confirmation.sequence(), confirmation.blocks());
        });
        if (valid < confirmation.blocks()) {
            String problem = roots.problem();
            throw new CannotSignException("the root at sequence " + confirmation.sequence() + " is not confirmed: "
                    + (valid >= 0
                            ? "table '" + table + "' has changed in block " + valid
                            : problem != null ? problem : "this member has not computed it"));
        }
    }

    /** Checks the run files that are in use but not listed in {@code RUNS}. Returns the first corruption, or null. */
    @Nullable
    CorruptRunException checkUnsavedFiles() throws IOException {
        List<SortedRun> unsaved;
        lock.lock();
        try {
            unsaved = runs.retainUnsavedFiles(roots.newestSequence() < 0 ? null : roots.newestRuns());
        } finally {
            lock.unlock();
        }
        try {
            for (SortedRun run : unsaved) {
                RunReader.check(run, offset -> {});
            }
            return null;
        } catch (CorruptRunException e) {
            return e;
        } finally {
            unsaved.forEach(SortedRun::release);
        }
    }

    /** As {@link StateRootChecker#problem}. */
    @Nullable
    String problem() {
        return roots.problem();
    }

    /** Makes the work that is under way end soon. */
    void stop() {
        merger.stop();
    }

    /** As {@link TableRuns#close}. */
    void close(boolean keep) throws IOException {
        stop();
        lock.lock();
        try {
            runs.close(keep);
        } finally {
            serve(null);
            roots.clear();
            lock.unlock();
        }
    }
}
