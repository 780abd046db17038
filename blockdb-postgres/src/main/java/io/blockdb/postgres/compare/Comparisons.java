package io.blockdb.postgres.compare;

import io.blockdb.base.TableName;
import io.blockdb.postgres.changes.Freshness;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the comparisons of the tables <i>in doubt</i>, whose records may differ from PostgreSQL's rows. It first
 * establishes each table's cut-off LSN (its <i>cut</i>), after which the stream's changes of that table are reliable.
 * It then compares one table at a time, between the stream's transactions.
 *
 * <p>Neither publishing a table nor renaming an enum label waits for the transactions that are writing to the table.
 * Their earlier changes are missing from the stream, or have the old label. A table's cut-off is therefore the first
 * WAL marker after these transactions have ended. The code calls such a marker a <i>watermark</i> (see
 * {@link #emitWatermark}).
 *
 * <p>Each step waits until the stream has passed the previous step's marker. The stream therefore has priority, and a
 * comparison never adds more than one step to the replication lag. A locked or halted table delays no other.
 *
 * <p>Threading: not thread-safe.
 */
public final class Comparisons {

    private static final Duration WRITERS_PERIOD = Duration.ofMillis(50);
    private static final Duration BLOCKED_PAUSE = Duration.ofMillis(300);

    /**
     * How long a halted comparison waits before it is retried. This is long, because each attempt may read the whole
     * table in vain. A new cause of doubt or a restart ends the wait.
     */
    private static final Duration HALTED_PAUSE = Duration.ofMinutes(5);

    private final Source source;
    private final MigrationWatcher watcher;
    private final LedgerWriter writer;
    private final HashSecret secret;
    private final FollowProgress progress;
    private final Map<TableName, Job> jobs = new HashMap<>();
    private final Interval writersPeriod = new Interval(WRITERS_PERIOD);
    private final Interval writersWarningPeriod = new Interval(Duration.ofSeconds(2));

    /** The table being compared, which gets the next step, or null. No other table may have a chunk in memory. */
    private @Nullable TableName current;

    /**
     * The LSN of the last WAL marker, which the stream must pass before the next step. 0 if the last step had nothing
     * to do.
     */
    private long markerLsn;

    /**
     * The connector's state when the last WAL marker was emitted. Changes after the marker have at least the columns of
     * this state's table definitions.
     */
    private FollowState stateAtMarker;

    private static final class Job {
        TableRepair repair;

        @Nullable
        Interval pause;

        @Nullable
        FollowException halt;

        Job(TableRepair repair) {
            this.repair = repair;
        }
    }

    public Comparisons(
            Source source, MigrationWatcher watcher, LedgerWriter writer, HashSecret secret, FollowProgress progress) {
        this.source = source;
        this.watcher = watcher;
        this.writer = writer;
        this.secret = secret;
        this.progress = progress;
        stateAtMarker = writer.state();
    }

    /**
     * Commits an empty logical decoding message as a marker in the WAL, and returns an LSN after it. Once the stream
     * reaches that LSN, it has delivered every transaction that was visible before this call, even an asynchronously
     * committed one. Unlike creating a slot, this waits for no open transaction.
     */
    public static long emitWatermark(Source source) throws SQLException {
        source.sql().execute("""
                BEGIN READ WRITE; SET LOCAL synchronous_commit = local;
                SELECT pg_logical_emit_message(true, 'blockdb_watermark', ''); COMMIT""");
        return source.endOfLog();
    }

    /** Returns whether some table in doubt has a comparison that can proceed without an operator. */
    public boolean isBusy() {
        return watcher.doubts().size() > halts().size();
    }

    /** Returns the reason for each comparison that is halted until an operator intervenes. */
    public List<FollowException> halts() {
        return jobs.values().stream()
                .filter(job -> job.repair.isCurrent())
                .map(job -> job.halt)
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Performs the next comparison step, if it is due. Returns whether the step recorded that a table was dropped, so
     * that a new table can now take its name.
     *
     * @param reached the stream's position, which must be between two transactions
     */
    public boolean step(Position reached) throws IOException, SQLException {
        if (watcher.doubts().isEmpty() || reached.lsn() < markerLsn || (markerLsn == 0 && !writersPeriod.isDue())) {
            return false;
        }
        boolean cutIsNext = advanceCuts();
        jobs.values().removeIf(job -> !job.repair.isCurrent());
        if (current == null || !jobs.containsKey(current)) {
            current = watcher.doubts().keySet().stream()
                    .filter(this::isReady)
                    .findFirst()
                    .orElse(null);
        }
        TableRepair.Step step = current == null ? TableRepair.Step.BLOCKED : work(current, reached);
        boolean dropped = current != null && writer.state().table(current).status() == TableState.Status.DROPPED;
        if (step != TableRepair.Step.WORKED) {
            current = null;
        }
        boolean hasMoreWork =
                step != TableRepair.Step.BLOCKED && !watcher.doubts().isEmpty();
        markerLsn = cutIsNext || hasMoreWork ? emitWatermark(source) : 0;
        stateAtMarker = writer.state();
        return dropped;
    }

    /**
     * Establishes the cut-off LSNs of the tables in doubt. A table's cut-off is the first WAL marker after the
     * transactions that were writing to it have ended. This method notes the tables for which the stream has passed
     * that marker, and polls the open transactions of the others. Returns whether a table now lacks only the marker,
     * which the caller must emit before the next call.
     */
    private boolean advanceCuts() throws IOException, SQLException {
        Map<TableName, Freshness> waiting = new TreeMap<>();
        Map<TableName, TableState> settled = new TreeMap<>();
        watcher.doubts().forEach((name, freshness) -> {
            if (!freshness.haveWritersEnded()) {
                waiting.put(name, freshness);
            } else if (!freshness.isPastCut()) {
                freshness.passCut();
                TableState table = writer.state().table(name);
                if (!table.choice().isAll()) {
                    SourceDefinition definition = stateAtMarker.table(name).definition();
                    settled.put(name, table.with(table.choice().settled(definition.numberedColumns())));
                }
            }
        });
        if (!settled.isEmpty()) {
            writer.store(writer.state().with(settled));
        }
        if (waiting.isEmpty()) {
            writersWarningPeriod.restart();
            return false;
        }
        // Find the open writers by their RowExclusiveLock. A transaction holds that lock until its commit is visible to
        // queries, even if it is a prepared transaction.
        List<List<String>> locks = source.sql().run("""
                SELECT relation, virtualtransaction, coalesce('process ' || pid, 'a prepared transaction') FROM pg_locks
                WHERE locktype = 'relation' AND mode = 'RowExclusiveLock' AND granted
                    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())""");
        boolean overdue = writersWarningPeriod.isDue();
        waiting.forEach((name, freshness) -> {
            SourceTable table = watcher.found(name);
            List<List<String>> held = locks.stream()
                    .filter(lock -> table != null && table.members().contains(Long.valueOf(lock.get(0))))
                    .toList();
            freshness.sawWriters(held.stream().map(lock -> lock.get(1)).collect(Collectors.toSet()));
            if (overdue && !freshness.haveWritersEnded()) {
                progress.warn("the comparison of " + name + " waits for an open transaction that has written to it: "
                        + held.stream().map(lock -> lock.get(2)).distinct().collect(Collectors.joining(", ")));
            }
        });
        return waiting.values().stream().anyMatch(Freshness::haveWritersEnded);
    }

    private boolean isReady(TableName name) {
        Job job = jobs.get(name);
        if (job == null) {
            return Objects.requireNonNull(watcher.freshness(name)).isPastCut();
        }
        return job.pause == null || job.pause.isDue();
    }

    private TableRepair.Step work(TableName name, Position reached) throws IOException, SQLException {
        Job job = jobs.computeIfAbsent(name, unused -> new Job(newRepair(name)));
        if (job.halt != null) {
            job.repair = newRepair(name);
            job.halt = null;
        }
        try {
            TableRepair.Step step = job.repair.step(reached);
            if (step == TableRepair.Step.BLOCKED && job.pause != null) {
                progress.warn("the comparison waits for " + name + ", which is locked or being altered");
            }
            job.pause = step == TableRepair.Step.BLOCKED ? new Interval(BLOCKED_PAUSE) : null;
            storeHalt(name, "");
            return step;
        } catch (TableRepair.HaltException halt) {
            FollowException e = halt.refusal;
            SourceTable table = watcher.found(name);
            // Retry soon if the catalog shows the problem, because that is cheap to check again.
            job.pause = new Interval(table != null && table.problem() != null ? Position.CATALOG_PERIOD : HALTED_PAUSE);
            job.halt = e;
            storeHalt(name, e.problem());
            progress.warn("the comparison of " + name + " is halted: " + e.withStatements());
            return TableRepair.Step.BLOCKED;
        }
    }

    private TableRepair newRepair(TableName name) {
        return new TableRepair(source, watcher, writer, secret, progress, name);
    }

    private void storeHalt(TableName name, String problem) throws IOException {
        TableState table = writer.state().table(name);
        Doubt doubt = table.doubt();
        if (doubt != null && !doubt.halt().equals(problem)) {
            writer.store(writer.state().with(name, table.with(doubt.haltedBy(problem))));
        }
    }
}
