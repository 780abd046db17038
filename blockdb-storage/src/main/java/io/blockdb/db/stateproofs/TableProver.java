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
 * Serves the state proofs of one proved table: keeps its runs up to date, writes its roots to {@code _state}, and has
 * them confirmed in signed checkpoints. A root is written only if the table has changed, and requests cause at most one
 * per {@link Options#rootPauseMillis}. So queries do not make an idle ledger grow.
 *
 * <p>Threading: thread-safe. One thread at a time updates the runs. Proofs from the cached confirmation do not wait for
 * it.
 */
final class TableProver {
    private static final Logger LOG = LoggerFactory.getLogger(TableProver.class);

    /**
     * The leader writes a new root for a changed table once the ledger has grown by this many entries since the last
     * one.
     */
    private static final long ROOT_ENTRIES = 100_000;

    /**
     * If the runs lag by more ledger entries than this, a request waits for them only if catching up takes just a few
     * seconds.
     */
    private static final long WAITED_ENTRIES_MAX = 500_000;

    private static final long LOCK_TIMEOUT_SECONDS = 10;

    /**
     * The maximum number of attempts by a request to get a sufficiently recent root. An attempt can fail because
     * another member commits an older root first.
     */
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

    /**
     * The sequence of the entry that switched proofs on, while the table has no root yet; afterwards 0. The initial
     * build up to that sequence causes no backpressure.
     */
    private volatile long firstBuildEnd;

    /**
     * Held by a request until the confirmation of the table's root is signed, so that the requests queued behind it can
     * reuse the signature. Lock order: before {@link #lock}.
     */
    private final ReentrantLock confirming = new ReentrantLock(true);

    /** The largest block count that any request has needed so far. */
    private final AtomicLong neededMax = new AtomicLong();

    // The following fields are modified only while holding the lock.
    private final TableRuns runs;
    private final StateRootChecker roots;
    private volatile long rootSeenAt;
    private volatile boolean rootSeen;
    private boolean hasSeenAllRoots;

    /**
     * The cached, signed confirmation of the table's root, from which proofs are served; null if there is none. It
     * holds a reference to its runs. Guarded by this object's monitor.
     */
    private @Nullable PageProver served;

    /** Incremented whenever {@link #served} is replaced or invalidated. Guarded by this object's monitor. */
    private long servingEpoch;

    /**
     * Whether the background task has stopped extending the runs until the table's next root arrives, usually from the
     * leader. The lag of the runs then causes no backpressure.
     */
    private volatile boolean awaitsRoot;

    /**
     * Whether a proof request has failed with a {@link CheckpointPendingException}. The background task then catches up
     * and writes a root, so that the client's retry succeeds.
     */
    private volatile boolean requestWaits;

    /** Whether the background task extends the runs, as decided by {@link #mayAdvance}. */
    private volatile boolean advancing;

    /**
     * Lets background rounds skip this table until it changes. Non-null if, in the last round, the table's newest root
     * matched this node's runs and the table had not changed since that root.
     */
    private volatile @Nullable Idle idle;

    /**
     * The state in which the table was found to need no background work.
     *
     * @param sequence the sequence of the table's newest entry in {@code _state}
     * @param entries the table has no entry between its root and this ledger sequence (exclusive)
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

    /**
     * Runs {@code work}, and then releases {@link #lock}, which the caller has acquired. If the work finds corrupt
     * runs, they are discarded, to be rebuilt later.
     */
    private <T extends @Nullable Object> T unlockAfter(Work<T> work) throws IOException {
        assert lock.isHeldByCurrentThread() : "the runs of " + table + " are used without their lock";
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

    /**
     * Acquires a lock for a request. After a timeout or an interrupt, it fails with an exception that tells the client
     * to retry.
     */
    void lockSoon(ReentrantLock awaited) throws CheckpointPendingException {
        try {
            if (!awaited.tryLock() && !awaited.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw pending();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw pending();
        }
    }

    /**
     * Runs {@code work} under {@link #lock} for a request. Fails with a {@link CheckpointPendingException} if the lock
     * times out, or the runs are too far behind the ledger.
     */
    private <T extends @Nullable Object> T lockedForRequest(Work<T> work) throws IOException {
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

    private void reset(CorruptRunException corruption) throws IOException {
        LOG.warn("the runs of proved table '{}' are built again: {}", table, corruption.getMessage());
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

    /** Checks all new roots against this node's runs, and returns the table's newest entry in {@code _state}. */
    private Revision checkNewRoots() throws IOException {
        return checkNewRoots(Long.MAX_VALUE);
    }

    /**
     * Checks the new roots that cover at most {@code blocks} blocks, and returns the table's newest entry in
     * {@code _state}.
     */
    private Revision checkNewRoots(long blocks) throws IOException {
        Revision entry = entry();
        if (roots.follow(entry, blocks)) {
            serve(null);
            rootSeenAt = clock.nanos();
            // A root that already existed at startup may be old, so it does not start the pause between roots.
            rootSeen = hasSeenAllRoots;
        }
        hasSeenAllRoots |= roots.waitingBlocks() == StateRootChecker.NO_ROOT_WAITS;
        return entry;
    }

    /** Returns whether the newest checked root still describes the table after {@code blocks} blocks. */
    private boolean isCurrent(long blocks) throws IOException {
        return roots.validFor(roots.newestSequence(), blocks) >= blocks;
    }

    private long nanosUntilNextRoot() {
        return rootSeen ? Math.min(pauseNanos, rootSeenAt + pauseNanos - clock.nanos()) : 0;
    }

    /**
     * Commits a root that covers at least {@code blocks} blocks, unless the table has no entries beyond its last root.
     * Losing the race against another member's root is not an error.
     */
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
        Revision unused = checkNewRoots();
    }

    /**
     * Checks the new roots that the runs have already reached, and returns the table's newest entry in {@code _state}.
     */
    private Revision checkReachedRoots() throws IOException {
        Revision entry = checkNewRoots(runs.tip().point().blocks());
        firstBuildEnd = StateRootChecker.parse(entry).root() == null ? entry.sequence() : 0;
        return entry;
    }

    /**
     * Extends the runs towards {@code blocks} blocks, but not beyond the next unchecked root. Returns false if they
     * were there already. Call {@link #checkReachedRoots} first.
     */
    private boolean step(long blocks) throws IOException {
        long stop = Math.min(blocks, roots.waitingBlocks());
        boolean behind = runs.tip().point().blocks() < stop;
        if (behind) {
            // Locate the table's first change after the root now, while that block is still cached.
            boolean unused = isCurrent(stop);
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
     * Returns whether the background task may extend the runs. Runs cannot shrink. So if a root arrives that covers
     * fewer entries than the runs have, it can only be checked by starting from the runs of the previous root. While no
     * root has been checked yet, the runs therefore wait for the next root, unless they are far behind or this node
     * needs to write a root.
     */
    private boolean mayAdvance(Revision entry, boolean writesRoots) throws IOException {
        return roots.newestSequence() >= 0
                || roots.waitingBlocks() != StateRootChecker.NO_ROOT_WAITS
                || requestWaits
                || (writesRoots && isDue(entry))
                || runs.entriesBehind() > ROOT_ENTRIES;
    }

    /**
     * Returns the ledger sequence at which the background scan resumes for this table ({@link TableScanner#next});
     * empty if there is nothing to do. Takes no lock, and reads no block.
     *
     * @param sequence the sequence of the table's newest entry in {@code _state}
     * @param roundEnd the ledger's entry count that the current round aims for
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
     * Does a bounded amount of background work: checks new roots, extends the runs, and writes a root if one is due.
     * Returns whether more work is ready.
     *
     * @param writesRoots whether this node writes the periodic roots, which no request has asked for
     * @param until the point up to which this call reads the ledger
     * @param roundEnd the ledger's entry count that the runs must reach before a root is written
     * @param tryBeginRoot called before a root is written; false defers the root to a later call
     */
    boolean maintain(boolean writesRoots, LedgerPoint until, long roundEnd, BooleanSupplier tryBeginRoot)
            throws IOException {
        return locked(() -> {
            idle = null;
            Revision entry = checkReachedRoots();
            boolean waited = !advancing;
            advancing = mayAdvance(entry, writesRoots);
            awaitsRoot = !advancing;
            if (waited || !advancing) {
                // If the runs may advance, the next round adds this table to the shared scan at the right position.
                return advancing;
            }
            for (long root = roots.waitingBlocks(); step(until.blocks()); root = roots.waitingBlocks()) {
                entry = checkReachedRoots();
                if (runs.tip().point().blocks() < Math.min(root, until.blocks()) || !mayAdvance(entry, writesRoots)) {
                    return true; // The step hit its size limit, or the root that it reached did not match.
                }
            }
            if (until.entries() < roundEnd) {
                return true;
            }
            entry = checkNewRoots();
            if (isCurrent(until.blocks())) {
                requestWaits = false;
                idle = new Idle(entry.sequence(), roundEnd);
            } else if ((requestWaits || (writesRoots && isDue(entry))) && nanosUntilNextRoot() <= 0) {
                // Yield to a request that is waiting for the lock. It will probably write a root itself.
                if (lock.hasQueuedThreads() || !tryBeginRoot.getAsBoolean()) {
                    return true;
                }
                writeRoot(entry, state.published().blocks());
                requestWaits = false;
            }
            return false;
        });
    }

    /**
     * Does a bounded amount of the work towards a root that covers {@code blocks} blocks. Returns false once that root
     * has been proposed or already exists.
     */
    boolean build(long blocks) throws IOException {
        return locked(() -> {
            Revision unused = checkReachedRoots();
            if (step(blocks)) {
                return true;
            }
            Revision entry = checkNewRoots();
            if (!isCurrent(blocks)) {
                writeRoot(entry, state.published().blocks());
            }
            return false;
        });
    }

    TableName table() {
        return table;
    }

    /** Returns the ledger sequence (exclusive) up to which the runs are built. */
    long reached() {
        return runs.reached();
    }

    /**
     * Returns the ledger sequence from which this table's lag is measured ({@link Lag.Position}). It is
     * {@link Lag#BLOCKED} during the initial build, and {@code Long.MAX_VALUE} while the runs wait for a root.
     */
    long position() throws IOException {
        if (awaitsRoot) {
            return Long.MAX_VALUE;
        }
        return state.scanner().nextKnown(table, runs.reached()) < firstBuildEnd ? Lag.BLOCKED : runs.position();
    }

    /** Returns the seconds of work by which this table's large merges lag behind its writers. */
    double mergeLagSeconds() throws IOException {
        return awaitsRoot ? 0 : runs.mergeLagSeconds();
    }

    // ---- Proofs

    /**
     * Builds one page of a state proof, first writing and confirming a new root if necessary.
     *
     * @param needed the minimum block count that the confirmation must cover
     */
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
                // If these runs are no longer served, either another thread has found the corruption, or the next merge
                // will find it.
                if (!isServed(prover)) {
                    throw pending();
                }
                throw e;
            });
        }
    }

    /**
     * Returns a confirmed root for a get whose proof may include a tail, which is the table's entries after that root.
     * The cached confirmation is returned if its tail is cached too, and either no new root may be written yet or
     * another request is already getting a confirmation. Otherwise this call gets a confirmation itself. The caller
     * must release the result's runs.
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

    /** Drops a confirmation from the cache, so that the next request signs a new one. */
    synchronized void forget(PageProver prover) {
        if (isServed(prover)) {
            serve(null);
        }
    }

    private synchronized boolean isServed(PageProver prover) {
        return prover.equals(served);
    }

    /**
     * Returns the cached confirmation if it covers at least {@code needed} blocks, and otherwise null. The caller must
     * release its runs.
     */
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

    /**
     * Caches a confirmation, unless the cache was invalidated while it was being signed: by a newer root, by corruption
     * or by closing.
     */
    private synchronized void serveIfCurrent(PageProver prover, long epoch) {
        if (epoch == servingEpoch) {
            RunSet unused = prover.runSet().retain();
            serve(prover);
        }
    }

    /**
     * Returns a confirmation that covers at least {@code needed} blocks, writing and signing a new root if necessary.
     * The caller must release its runs.
     *
     * @param mayLag whether to return a confirmation of the last root, with fewer blocks, instead of waiting until the
     *     next root is allowed
     */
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
                    : lockedForRequest(() -> attempt(needed, waited, mayLag)).run();
        } finally {
            confirming.unlock();
        }
    }

    /**
     * Runs the part of a confirmation attempt that needs {@link #lock}, and returns the remainder, which the caller
     * runs after unlocking. The remainder may wait for a signer, and so must not block the background task.
     *
     * @param waited the pause that the caller has just completed, or null
     */
    private Work<ConfirmationAttempt> attempt(long needed, @Nullable TooEarly waited, boolean mayLag)
            throws IOException {
        Revision entry = checkNewRoots();
        if (!isCurrent(needed)) {
            long pause = waited != null && waited.rootSequence() == entry.sequence() ? 0 : nanosUntilNextRoot();
            if (pause > 0) {
                return mayLag && isCurrent(1) ? attempt(1, waited, false) : () -> new TooEarly(entry.sequence(), pause);
            }
            // If the runs are far behind, cover only what requests have needed, instead of also waiting for later
            // writes.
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
        assert confirmation.blocks() >= needed : confirmation + " does not cover " + needed + " blocks";
        RunSet runSet = roots.newestRuns().retain();
        long epoch = servingEpoch();
        return () -> new Confirmed(sign(runSet, confirmation, blocks, epoch));
    }

    /**
     * Signs a confirmation, and caches it for later requests. The caller's reference to the runs passes to the result.
     */
    private PageProver sign(RunSet runSet, StateConfirmation confirmation, long blocks, long epoch) throws IOException {
        assert !lock.isHeldByCurrentThread() : "a slow signer would block the background task of " + table;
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
     * Checks a confirmation that another member wants cosigned.
     *
     * @throws CannotSignException unless this node has computed the same root, and the table is unchanged up to the
     *     confirmed block count
     */
    void requireTrue(StateConfirmation confirmation) throws IOException {
        long valid = lockedForRequest(() -> {
            Revision unused = checkNewRoots();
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

    /**
     * Verifies the run files that are in use but not listed in {@code RUNS}. Returns the first corruption found, or
     * null.
     */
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

    /**
     * Returns a description of a root that does not match this node's runs, or null if there is none or a later one
     * matched.
     */
    @Nullable
    String problem() {
        return roots.problem();
    }

    /** Cancels the work in progress, without waiting for it. */
    void stop() {
        merger.stop();
    }

    /**
     * Cancels the work in progress, and releases all runs.
     *
     * @param keep whether to save the runs for the next open. Otherwise their files are deleted
     */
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
