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
 * Brings the tables in doubt past their cuts, and then compares one after the other, between the stream's transactions.
 *
 * <p>Neither publishing a table nor renaming a label waits for the transactions that are writing to it. Their earlier
 * changes are missing from the log, or have the old label. So a table's cut is the first watermark after these writers
 * have ended.
 *
 * <p>Each step waits until the stream has passed a watermark. So the stream comes first, and a comparison never adds
 * more than one step to the lag. A table that is locked or halted holds up no other.
 *
 * <p>Threading: one thread at a time.
 */
public final class Comparisons {

    private static final Duration WRITERS_PERIOD = Duration.ofMillis(50);
    private static final Duration BLOCKED_PAUSE = Duration.ofMillis(300);

    /** A halted comparison may have read its whole table in vain. A new cause of doubt or a restart ends the pause. */
    private static final Duration HALTED_PAUSE = Duration.ofMinutes(5);

    private final Source source;
    private final MigrationWatcher watcher;
    private final LedgerWriter writer;
    private final HashSecret secret;
    private final FollowProgress progress;
    private final Map<TableName, Job> jobs = new HashMap<>();
    private final Interval writersPeriod = new Interval(WRITERS_PERIOD);
    private final Interval patience = new Interval(Duration.ofSeconds(2));

    /** The table that has the next step. Only that one may hold a chunk. */
    private @Nullable TableName current;

    /** The last watermark, or 0 if the last step had nothing to do. */
    private long watermark;

    /** The state when it was emitted. Changes after the watermark have at least the columns of these definitions. */
    private FollowState beforeWatermark;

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
        beforeWatermark = writer.state();
    }

    /**
     * Commits a message into the log, and returns an LSN after it. Once the stream is there, it has delivered each
     * transaction that a query could see before, also one that was committed asynchronously. Unlike a new slot, this
     * waits for nobody.
     */
    public static long emitWatermark(Source source) throws SQLException {
        source.sql().execute("""
                BEGIN READ WRITE; SET LOCAL synchronous_commit = local;
                SELECT pg_logical_emit_message(true, 'blockdb_watermark', ''); COMMIT""");
        return source.endOfLog();
    }

    /** Whether a table is in doubt that needs no person. */
    public boolean isBusy() {
        return watcher.doubts().size() > halts().size();
    }

    /** Why comparisons are halted. */
    public List<FollowException> halts() {
        return jobs.values().stream()
                .filter(job -> job.repair.isCurrent())
                .map(job -> job.halt)
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Does the next step if it is due. Returns whether a dropped table is done, so that its name is free.
     *
     * @param reached the position between two transactions
     */
    public boolean step(Position reached) throws IOException, SQLException {
        if (watcher.doubts().isEmpty() || reached.lsn() < watermark || (watermark == 0 && !writersPeriod.isDue())) {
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
        boolean goesOn = step != TableRepair.Step.BLOCKED && !watcher.doubts().isEmpty();
        watermark = cutIsNext || goesOn ? emitWatermark(source) : 0;
        beforeWatermark = writer.state();
        return dropped;
    }

    /** Returns whether a table waits only for a watermark. The caller emits one before it calls this again. */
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
                    SourceDefinition definition = beforeWatermark.table(name).definition();
                    settled.put(name, table.with(table.choice().settled(definition.numberedColumns())));
                }
            }
        });
        if (!settled.isEmpty()) {
            writer.store(writer.state().with(settled));
        }
        if (waiting.isEmpty()) {
            patience.restart();
            return false;
        }
        // A transaction keeps this lock until queries see its commit. A prepared one keeps it too.
        List<List<String>> locks = source.sql().run("""
                SELECT relation, virtualtransaction, coalesce('process ' || pid, 'a prepared transaction') FROM pg_locks
                WHERE locktype = 'relation' AND mode = 'RowExclusiveLock' AND granted
                    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())""");
        boolean overdue = patience.isDue();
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
            // A problem that the catalog shows is cheap to check again, so its pause is short.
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
