package io.blockdb.db.stateproofs;

import io.blockdb.base.TableName;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Replication;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.signing.SigningService;
import io.blockdb.db.signing.SystemTableWriter;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The proved tables of an open database. They follow the ledger, so a write does nothing for them, and their failures
 * stop only proofs of state. A duty looks at each of them once a second. It starts when the ledger reaches
 * the level that has proved tables.
 *
 * <p>Threading: any thread.
 */
public final class TableProvers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TableProvers.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The largest run that stays in memory. Those of one table have at most about twice as much together. */
    private static final long MEMORY_RUN_BYTES = 4 << 20;

    private final LedgerState state;
    private final Path directory;
    private final Options options;
    private final SigningService signing;
    private final SystemTableWriter writes;
    private final @Nullable Replication replication;

    /** Changed while holding this object. */
    private final Map<TableName, TableProver> tables = new ConcurrentHashMap<>();

    /** A table that fails must not slow down the others, so the pause does not grow. One merge is a long step. */
    private final Duty duty = new Duty("proofs", "preparing proofs of state", this::round)
            .every(INTERVAL)
            .retryAfter(INTERVAL, INTERVAL)
            .stuckAfter(Duration.ofHours(1))
            .behind("entries", this::entriesBehind)
            .check(State.FAILING, this::falseRoot)
            .stoppedByOwner();

    private volatile boolean closed;

    /** The number of entries when the tables were listed. Only for {@link #round}. */
    private long listed = -1;

    /** @param replication null if the database is written through its engine only */
    public TableProvers(
            DataDirectory directory,
            Options options,
            LedgerState state,
            SigningService signing,
            SystemTableWriter writes,
            @Nullable Replication replication) {
        this.state = state;
        this.directory = directory.index();
        this.options = options;
        this.signing = signing;
        this.writes = writes;
        this.replication = options.readOnly() ? null : replication;
    }

    /** Begins the background work. */
    public void begin() {
        state.duties().add(duty);
        if (replication != null) {
            state.publication().addListener(this::published);
            published();
        }
    }

    private void published() {
        if (state.level() >= StateTable.LEVEL) {
            duty.start();
        }
    }

    private StepResult round() throws IOException {
        IOException failure = null;
        try {
            long entries = state.entries();
            if (entries != listed) {
                list();
                listed = entries;
            }
        } catch (IOException | RuntimeException e) {
            failure = new IOException("the proved tables cannot be listed: " + e.getMessage(), e);
        }
        boolean more = false;
        for (Map.Entry<TableName, TableProver> table : tables.entrySet()) {
            try {
                more |= table.getValue()
                        .maintain(Objects.requireNonNull(replication).leads());
            } catch (RefusedException switchedOff) {
                listed = -1;
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                failure = new IOException(
                        "there are no new proofs of table '" + table.getKey() + "': " + e.getMessage(), e);
            }
        }
        // A table that is catching up must not wait for the pause of one that fails.
        if (failure != null && !more) {
            throw failure;
        }
        return StepResult.moreIf(more);
    }

    /** What the runs of the slowest table lack. A reader does not open them. */
    private long entriesBehind() {
        if (replication == null && state.level() >= StateTable.LEVEL) {
            return -1;
        }
        long entries = state.entries();
        return entries
                - tables.values().stream().mapToLong(TableProver::reached).reduce(entries, Math::min);
    }

    /** Opens the tables that are proved now, and deletes the runs of all others. */
    private synchronized void list() throws IOException {
        List<TableName> proved = new ArrayList<>();
        try (KeyCursor cursor =
                new ReadView(state, state.entries(), 0, null).cursor(SystemTables.STATE, KeyRange.all())) {
            while (cursor.next()) {
                if (StateTable.parse(cursor.value()).proved()) {
                    proved.add(StateTable.table(cursor.key()));
                }
            }
        }
        for (TableName table : List.copyOf(tables.keySet())) {
            if (!proved.contains(table)) {
                Objects.requireNonNull(tables.remove(table)).close(false);
            }
        }
        proved.forEach(this::open);
        List<String> kept = proved.stream().map(RunDirectories::nameOf).toList();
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
            RunMerger merger = new RunMerger(files, () -> memoryBytes(options, tables.size()), state::writableBytes);
            TableEntryReader entries = new TableEntryReader(state.ledger(), name, merger);
            return new TableProver(state, files, entries, signing, writes, options);
        });
    }

    /** The runs in memory of all tables take at most about half a memtable. */
    static long memoryBytes(Options options, int tables) {
        return Math.min(MEMORY_RUN_BYTES, options.memtableSizeLimit() / 4 / Math.max(1, tables));
    }

    private TableProver of(TableName table) throws IOException {
        TableProver known = tables.get(table);
        if (known != null) {
            return known;
        }
        if (!isProved(table)) {
            throw TableProver.notProved(table);
        }
        if (replication == null) {
            throw new CannotSignException("a proof of state needs a new signature, and the database was opened"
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
        TableProver prover = of(table);
        boolean damaged = false;
        for (boolean more = true; more; ) {
            try {
                more = prover.build(end.blocks());
            } catch (RunDamagedException e) {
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
        TableProver prover = of(question.table());
        try {
            return prover.prove(question, limit, needed, beforeReading);
        } catch (RunDamagedException e) {
            return prover.prove(question, limit, needed, beforeReading); // The runs are being built again.
        }
    }

    /**
     * As {@code BlockDb.cosign}. A checkpoint with a confirmation gets it only if this database says the same.
     *
     * @throws CannotSignException if it does not
     */
    public Checkpoint cosign(Checkpoint other) throws IOException {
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
        of(StateTable.table(leaf.key())).requireTrue(confirmation);
        return signing.cosign(other, confirmation);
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
