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
 * The proved tables of an open database. They follow the ledger, so a write does nothing for them, and their failures
 * stop only proofs of state. Once a second, a duty moves those that have changed forward in one {@link SharedScan}. It
 * starts when the ledger reaches the level that has proved tables. Writers are slowed if it falls seconds behind
 * ({@link Lag}).
 *
 * <p>Threading: any thread.
 */
public final class TableProvers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TableProvers.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The largest run that stays in memory. Those of one table have at most about twice as much together. */
    private static final long MEMORY_RUN_BYTES = 4 << 20;

    /** The limit of the cached tails of all tables. */
    private static final long TAILS_BYTES_MAX = 32 << 20;

    /** See {@link RootQuota}. */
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

    /** Changed while holding this object. */
    private final Map<TableName, TableProver> tables = new ConcurrentHashMap<>();

    private final Map<TableProver, TailProver> tails = new ConcurrentHashMap<>();
    private final Cache<TailProver, TailProver.Tail> lastTails;

    /** A table that fails must not slow down the others, so the pause does not grow. One merge is a long step. */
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
     * {@link #tables} reflects the entries of {@code _state} before this sequence. Empty while the next round must list
     * the tables again: at the start, after a failure, and after a table was found switched off. Only {@link #round}
     * changes it.
     */
    private volatile OptionalLong listedUntil = OptionalLong.empty();

    /**
     * For each proved table, the sequence of its newest entry in {@code _state} at the last listing. Only for
     * {@link #round}.
     */
    private Map<TableName, Long> newestStateEntries = Map.of();

    /**
     * Lets a round write roots until the ledger has grown far beyond the round's end. A root covers the present, so
     * each table would then read the new part by itself. The first root always passes.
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

    /** Tells whether the ledger may get a root now. */
    @FunctionalInterface
    public interface Permission {
        boolean mayWriteRoot() throws IOException;
    }

    /** @param replication null if the database is written through its engine only */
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

    /** Begins the background work. */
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

    /** Moves the tables towards the entries that the ledger has now. */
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

    /** How far the slowest table is, as a {@link Lag.Position}. An entry that may switch a table on is work, too. */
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

    /** What the runs of the slowest table lack. A reader does not open them. */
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
     * Opens the tables that are proved now, and deletes the runs of all others.
     *
     * @param mayHaveStrayRuns whether there may be runs of tables that are not open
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

    /** The runs in memory of all tables take at most about half a memtable. */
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

    /** As {@code ProvedTables.isProved}. */
    public boolean isProved(TableName table) throws IOException {
        return StateRootChecker.parse(StateRootChecker.entryOf(state, table)).proved();
    }

    /** As {@code ProvedTables.build}. */
    public void build(TableName table, CopyProgress progress) throws IOException {
        var end = state.published();
        TableProver prover = proverOf(table);
        boolean damaged = false;
        for (boolean more = true; more; ) {
            try {
                more = prover.build(end.blocks());
            } catch (CorruptRunException e) {
                if (damaged) {
                    throw e;
                }
                damaged = true;
            }
            progress.done(more ? Math.min(prover.reached(), end.entries()) : end.entries(), end.entries());
        }
    }

    /** As {@code ProvedTables.prove}. */
    public StateProof prove(StateQuestion question, int limit, Runnable beforeReading) throws IOException {
        long needed = blocksNeeded(question);
        TableProver prover = proverOf(question.table());
        try {
            return prover.prove(question, limit, needed, beforeReading);
        } catch (CorruptRunException e) {
            return prover.prove(question, limit, needed, beforeReading); // The runs are being built again.
        }
    }

    /** As {@code ProvedTables.proveWithTail}. */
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

    /** The number of blocks that the answer must cover. */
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
     * As {@code BlockDb.cosign}. A checkpoint with a confirmation or a count gets it only if this database says the
     * same.
     *
     * @throws CannotSignException if it does not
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
     * Verifies the run files that this database uses, but has not listed in {@code RUNS} yet. Only the writer knows
     * them, so {@link StateAudit} cannot find them.
     */
    public List<Failure> verifyUnsavedRuns() throws IOException {
        List<Failure> failures = new ArrayList<>();
        for (TableProver table : tables.values()) {
            CorruptRunException damage = table.checkUnsavedFiles();
            if (damage != null) {
                failures.add(RunFiles.failure(table.table(), damage));
            }
        }
        return failures;
    }

    /** Describes a false root, or returns null. */
    private @Nullable String falseRoot() {
        return tables.values().stream()
                .map(TableProver::problem)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
    }

    /** Ends the background work and saves the runs. A failure only makes the next open read more. */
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
