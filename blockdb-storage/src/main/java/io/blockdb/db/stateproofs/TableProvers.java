package io.blockdb.db.stateproofs;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Replication;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.SharedScan;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.signing.SigningService;
import io.blockdb.db.signing.SystemTableWriter;
import io.blockdb.db.state.EntryCounter;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.io.FileSystem;
import io.blockdb.memory.Cache;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.proof.evidence.TailedProof;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the proved tables of an open database, and is the entry point for state proofs. Their runs are built
 * asynchronously from the ledger, so they add no work to the write path, and their failures stop only state proofs.
 *
 * <p>Once a second, a background task updates the tables that have changed, in one {@link SharedScan}. It starts when
 * the ledger reaches the feature version for proved tables. If it falls seconds behind, writers get backpressure
 * ({@link Lag}).
 *
 * <p>Threading: thread-safe.
 */
public final class TableProvers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TableProvers.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * The size of the largest run that may stay in memory, in bytes. All in-memory runs of one table total at most
     * about twice that.
     */
    private static final long MEMORY_RUN_BYTES = 4 << 20;

    /**
     * The heap limit, in bytes, for the cached tails of all tables. A tail is a table's entries after its last root
     * ({@link TailProver}).
     */
    private static final long TAILS_BYTES_MAX = 32 << 20;

    /**
     * The number of entries by which the ledger may grow during a background round before the round stops writing roots
     * ({@link RootQuota}).
     */
    private static final long ROOT_LAG_MAX = 1000;

    private final LedgerState state;
    private final EntryCounter counter;
    private final SharedScan<TableProver> scans;
    private final Path directory;
    private final Options options;
    private final SigningService signing;
    private final SystemTableWriter writes;
    private final Permission permission;
    private final @Nullable Replication replication;

    /** The prover of each proved table. Modified only while holding this object's monitor. */
    private final Map<TableName, TableProver> tables = new ConcurrentHashMap<>();

    private final Map<TableProver, TailProver> tails = new ConcurrentHashMap<>();
    private final Cache<TailProver, TailProver.Tail> lastTails;

    /**
     * The background task. It retries without exponential backoff, so that one failing table does not delay the others.
     * It counts as stuck only after an hour, because one merge can take long.
     */
    private final Duty duty = new Duty("proofs", "preparing state proofs", this::round)
            .every(INTERVAL)
            .retryAfter(INTERVAL, INTERVAL)
            .stuckAfter(Duration.ofHours(1))
            .behind("entries", this::entriesBehind)
            .check(State.FAILING, this::falseRoot)
            .stoppedByOwner();

    private final Lag lag;

    private volatile boolean closed;

    /**
     * The ledger sequence (exclusive) up to which {@link #tables} reflects {@code _state}. Empty if the next round must
     * list the tables again: at startup, after a failure, and after a table was found switched off. Only {@link #round}
     * modifies it.
     */
    private volatile OptionalLong listedUntil = OptionalLong.empty();

    /**
     * For each proved table, the sequence of its newest entry in {@code _state} when the tables were last listed. Used
     * only by {@link #round}.
     */
    private Map<TableName, Long> newestStateEntries = Map.of();

    /**
     * Stops a background round from writing further table roots once the ledger has grown far beyond the point that the
     * round aims for. A root must cover the whole current ledger. So each table that writes a root would have to scan
     * the new blocks on its own, instead of in the next shared scan. The round's first root is always allowed.
     */
    private final class RootQuota {
        private final long roundEnd;
        private boolean hasGranted;

        RootQuota(long roundEnd) {
            this.roundEnd = roundEnd;
        }

        boolean tryAcquire() {
            boolean granted = !hasGranted || state.entries() - roundEnd <= ROOT_LAG_MAX;
            hasGranted = true;
            return granted;
        }
    }

    /** Decides whether the background task may write a root to the ledger now. */
    @FunctionalInterface
    public interface Permission {
        boolean mayWriteRoot() throws IOException;
    }

    /**
     * Creates the provers without starting their background task.
     *
     * @param replication null if the database is written only through its engine, in which case it gives no state
     *     proofs
     */
    public TableProvers(
            DataDirectory directory,
            Options options,
            LedgerState state,
            SigningService signing,
            SystemTableWriter writes,
            @Nullable Replication replication,
            Permission permission) {
        this.permission = permission;
        this.state = state;
        this.lastTails = state.ledger().caches().newCache(TAILS_BYTES_MAX);
        this.counter = new EntryCounter(state, EntryCounter.BYTES_PER_CALL);
        this.scans = new SharedScan<>(state.scanner());
        this.directory = directory.index();
        this.options = options;
        this.signing = signing;
        this.writes = writes;
        this.replication = options.readOnly() ? null : replication;
        this.lag = new Lag(state::entries, this::position, this::mergeLagSeconds, duty);
    }

    /**
     * Registers the background task. In a writable database, it starts once the ledger's feature version allows proved
     * tables.
     */
    public void begin() {
        state.duties().add(duty);
        if (replication != null) {
            state.throttle().setSource("proofs", () -> Lag.pressure(lag.seconds()));
            state.publication().addListener(this::startOnceLevelIsReached);
            startOnceLevelIsReached();
        }
    }

    private void startOnceLevelIsReached() {
        if (state.level() >= StateTable.LEVEL) {
            duty.start();
        }
    }

    /**
     * Runs one round of the background task, which advances all proved tables towards the current end of the ledger.
     */
    private StepResult round() throws IOException {
        long roundEnd = state.entries();
        IOException listingFailure = null;
        try {
            listIfChanged(roundEnd);
        } catch (IOException | RuntimeException e) {
            listedUntil = OptionalLong.empty();
            listingFailure = new IOException("the proved tables cannot be listed: " + e.getMessage(), e);
        }
        List<SharedScan.Scan<TableProver>> busy = new ArrayList<>();
        for (TableProver table : tables.values()) {
            table.nextWork(newestStateEntries.getOrDefault(table.table(), Long.MAX_VALUE), roundEnd)
                    .ifPresent(sequence -> busy.add(new SharedScan.Scan<>(table, sequence)));
        }
        RootQuota quota = new RootQuota(roundEnd);
        boolean more = scans.round(busy, roundEnd, (table, until) -> maintain(table, until, roundEnd, quota))
                .moreOrThrow();
        if (listingFailure != null && !more) {
            throw listingFailure;
        }
        return StepResult.moreIf(more);
    }

    private void listIfChanged(long roundEnd) throws IOException {
        OptionalLong known = listedUntil;
        if (known.isEmpty() || state.scanner().next(SystemTables.STATE, known.getAsLong()) < roundEnd) {
            list(known.isEmpty());
            listedUntil = OptionalLong.of(roundEnd);
        }
    }

    private boolean maintain(TableProver table, LedgerPoint until, long roundEnd, RootQuota quota) throws IOException {
        try {
            boolean writesRoots = Objects.requireNonNull(replication).leads() && permission.mayWriteRoot();
            return table.maintain(writesRoots, until, roundEnd, quota::tryAcquire);
        } catch (RefusedException switchedOff) {
            listedUntil = OptionalLong.empty();
            return false;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            throw new IOException("there are no new proofs of table '" + table.table() + "': " + e.getMessage(), e);
        }
    }

    /**
     * Returns the ledger sequence that the slowest table has reached, as a {@link Lag.Position}. An unprocessed
     * {@code _state} entry counts as backlog too, because it may switch on another table.
     */
    private long position() throws IOException {
        if (state.level() < StateTable.LEVEL) {
            return Long.MAX_VALUE;
        }
        long slowest = state.scanner().nextKnown(SystemTables.STATE, listedUntil.orElse(0));
        for (TableProver table : tables.values()) {
            slowest = Math.min(slowest, scans.hasFailed(table) ? Lag.BLOCKED : table.position());
        }
        return slowest;
    }

    private double mergeLagSeconds() {
        double seconds = 0;
        try {
            for (TableProver table : tables.values()) {
                seconds = Math.max(seconds, table.mergeLagSeconds());
            }
        } catch (IOException e) {
            LOG.debug("it is not known how late the merges are", e);
        }
        return seconds;
    }

    /**
     * Returns the number of ledger entries by which the slowest table's runs lag. A read-only database does not open
     * the runs, and reports the lag as unknown.
     */
    private long entriesBehind() throws IOException {
        if (replication == null && state.level() >= StateTable.LEVEL) {
            return Duty.Backlog.UNKNOWN;
        }
        long entries = state.entries();
        long slowest = entries;
        for (TableProver table : tables.values()) {
            slowest = Math.min(slowest, state.scanner().next(table.table(), table.reached()));
        }
        return entries - slowest;
    }

    /**
     * Opens a prover for each table that is currently proved, and deletes the runs of all other tables.
     *
     * @param mayHaveStrayRuns whether to look for run directories of tables that are not open, even if no table was
     *     switched off
     */
    private synchronized void list(boolean mayHaveStrayRuns) throws IOException {
        Map<TableName, Long> found = new HashMap<>();
        try (KeyCursor cursor =
                new ReadView(state, state.entries(), 0, null).cursor(SystemTables.STATE, KeyRange.all())) {
            while (cursor.next()) {
                if (StateTable.parse(cursor.value()).proved()) {
                    found.put(StateTable.table(cursor.key()), cursor.sequence());
                }
            }
        }
        newestStateEntries = found;
        boolean removed = false;
        for (TableName table : List.copyOf(tables.keySet())) {
            if (!found.containsKey(table)) {
                removed = true;
                Objects.requireNonNull(tables.remove(table)).close(false);
            }
        }
        tails.keySet().removeIf(table -> !table.equals(tables.get(table.table())));
        found.keySet().forEach(this::open);
        if (mayHaveStrayRuns || removed) {
            deleteOtherRuns();
        }
    }

    private void deleteOtherRuns() throws IOException {
        Set<String> kept =
                newestStateEntries.keySet().stream().map(RunDirectories::nameOf).collect(Collectors.toSet());
        FileSystem files = options.environment().fileSystem();
        for (String name : files.list(directory)) {
            if (RunDirectories.isName(name) && !kept.contains(name)) {
                RunDirectories.delete(files, directory.resolve(name));
            }
        }
    }

    private synchronized TableProver open(TableName table) {
        if (closed) {
            throw new IllegalStateException("the database is closed");
        }
        return tables.computeIfAbsent(table, name -> {
            RunFiles files = new RunFiles(options.environment().fileSystem(), directory, name);
            RunMerger merger =
                    new RunMerger(files, () -> memoryBytes(options, tables.size()), state::writableBytes, false);
            TableEntryReader reader = new TableEntryReader(state.scanner(), name, merger);
            return new TableProver(state, files, reader, signing, writes, lag, options);
        });
    }

    /**
     * Returns the size of the largest run that may stay in memory, in bytes. It is chosen so that the in-memory runs of
     * all tables total at most about half a memtable.
     */
    static long memoryBytes(Options options, int tables) {
        return Math.min(MEMORY_RUN_BYTES, options.memtableSizeLimit() / 4 / Math.max(1, tables));
    }

    private TableProver proverOf(TableName table) throws IOException {
        TableProver known = tables.get(table);
        if (known != null) {
            return known;
        }
        if (!isProved(table)) {
            throw StateRootChecker.notProved(table);
        }
        if (replication == null) {
            throw new CannotSignException("a state proof needs a new signature, and the database was opened"
                    + " read-only. Open it for writing, or ask its server.");
        }
        return open(table);
    }

    /** Returns whether state proofs are switched on for a table. */
    public boolean isProved(TableName table) throws IOException {
        return StateRootChecker.parse(StateRootChecker.entryOf(state, table)).proved();
    }

    /**
     * Builds a table's runs in the calling thread, and writes a root that covers all writes completed before the call.
     * If the runs are corrupt, it rebuilds them once.
     */
    public void build(TableName table, CopyProgress progress) throws IOException {
        var end = state.published();
        TableProver prover = proverOf(table);
        boolean foundCorrupt = false;
        for (boolean more = true; more; ) {
            try {
                more = prover.build(end.blocks());
            } catch (CorruptRunException e) {
                if (foundCorrupt) {
                    throw e;
                }
                foundCorrupt = true;
            }
            progress.done(more ? Math.min(prover.reached(), end.entries()) : end.entries(), end.entries());
        }
    }

    /**
     * Builds one page of the state proof for a query, waiting for a new root if necessary. If the runs turn out to be
     * corrupt, they are discarded, and one retry rebuilds them.
     *
     * @param beforeReading runs after the wait for a root, and before the page's entries are loaded. It may run twice
     */
    public StateProof prove(StateQuestion question, int limit, Runnable beforeReading) throws IOException {
        long needed = blocksNeeded(question);
        TableProver prover = proverOf(question.table());
        try {
            return prover.prove(question, limit, needed, beforeReading);
        } catch (CorruptRunException e) {
            return prover.prove(question, limit, needed, beforeReading);
        }
    }

    /**
     * Proves the newest revision of a key with the last root and the entries after it (the tail), instead of waiting
     * for a new root. Other queries get a page of one item without a tail.
     *
     * @param known the part of the tail that the client has already verified
     */
    public TailedProof proveWithTail(StateQuestion question, TailedProof.Known known, Runnable beforeReading)
            throws IOException {
        if (question.kind() != StateQuestion.Kind.KEY || question.at().isPresent()) {
            return new TailedProof(prove(question, 1, beforeReading), null);
        }
        long needed = blocksNeeded(question);
        TailProver prover = tails.computeIfAbsent(
                proverOf(question.table()), table -> new TailProver(state, table, signing, lastTails));
        try {
            return prover.prove(question, needed, known, beforeReading);
        } catch (CorruptRunException e) {
            return prover.prove(question, needed, known, beforeReading);
        }
    }

    /**
     * Returns the minimum block count that the proof for a query must cover. Unless the query names one, that is all
     * visible blocks.
     */
    private long blocksNeeded(StateQuestion question) throws IOException {
        long blocks = state.published().blocks();
        long needed = question.at().orElse(question.atLeast() > 0 ? question.atLeast() : blocks);
        if (Math.max(needed, question.atLeast()) > blocks) {
            throw new IllegalArgumentException("there is no state after " + Math.max(needed, question.atLeast())
                    + " blocks: the ledger has " + blocks);
        }
        if (needed < question.atLeast()) {
            throw new IllegalArgumentException(
                    "the state after " + needed + " blocks is older than the " + question.atLeast() + " at least");
        }
        return needed;
    }

    /**
     * Signs another member's checkpoint with this member's key. If it carries a root confirmation or an entry count,
     * that statement is first checked against this member's own data.
     *
     * @throws CannotSignException if this member cannot confirm the statement or the tree
     */
    public Checkpoint cosign(Checkpoint other) throws IOException {
        EntryCount count = EntryCount.in(other);
        if (count != null) {
            counter.requireTrue(other, count);
            return signing.signCount(other, count);
        }
        StateConfirmation confirmation;
        try {
            confirmation = StateConfirmation.of(other);
        } catch (MalformedException plain) {
            return signing.cosign(other.treeSize(), other.root());
        }
        long sequence = confirmation.sequence();
        if (sequence >= state.entries()
                || confirmation.blocks()
                        > Math.min(other.treeSize(), state.published().blocks())) {
            throw new CannotSignException("this member does not have all that '" + confirmation.line() + "' is about");
        }
        var block = state.ledger().bodyOfSequence(sequence);
        EntryLeaf leaf = block.leaf((int) (sequence - block.header().firstSequence()));
        if (!leaf.isOf(SystemTables.STATE)) {
            throw new CannotSignException("entry " + sequence + " is no root");
        }
        proverOf(StateTable.table(leaf.key())).requireTrue(confirmation);
        return signing.cosign(other, confirmation);
    }

    /**
     * Verifies the run files that this database uses, but has not listed in {@code RUNS} yet. {@link StateAudit} reads
     * only that list, and so cannot find them.
     */
    public List<Failure> verifyUnsavedRuns() throws IOException {
        List<Failure> failures = new ArrayList<>();
        for (TableProver table : tables.values()) {
            CorruptRunException corruption = table.checkUnsavedFiles();
            if (corruption != null) {
                failures.add(RunFiles.failure(table.table(), corruption));
            }
        }
        return failures;
    }

    /** Returns a description of some table's root that does not match this node's runs, or null if there is none. */
    private @Nullable String falseRoot() {
        return tables.values().stream()
                .map(TableProver::problem)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
    }

    /**
     * Stops the background task, and saves each table's runs. A failure to save is only logged, because the next open
     * rebuilds what is missing.
     */
    @Override
    public void close() {
        duty.cancel();
        synchronized (this) {
            closed = true;
        }
        tables.values().forEach(TableProver::stop);
        duty.stop();
        tables.forEach((name, table) -> {
            try {
                table.close(true);
            } catch (IOException e) {
                LOG.warn("the runs of proved table '{}' were not saved: {}", name, e.toString());
            }
        });
    }
}
