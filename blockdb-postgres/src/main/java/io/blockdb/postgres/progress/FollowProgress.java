package io.blockdb.postgres.progress;

import io.blockdb.base.TableName;
import io.blockdb.postgres.Reporter;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connector's output to its user: the status line, notes, rate-limited warnings and metrics. It also monitors how
 * much WAL the replication slot retains.
 */
public final class FollowProgress implements AutoCloseable {

    private static final long RETAINED_BYTES_HARMLESS = 1L << 30;

    private final Reporter reporter;
    private final FollowMetrics metrics;
    private final Interval slotPeriod = new Interval(Duration.ofSeconds(1));
    private final Interval warningPeriod = new Interval(Duration.ofMinutes(1));
    private final Set<String> warnedOnce = new HashSet<>();
    private final Set<String> warnedLately = new HashSet<>();
    private String retention = "";
    private boolean upToDate;

    /**
     * Whether the command is streaming and confirming LSNs. Only then could PostgreSQL treat the connector as a
     * synchronous standby, and make commits wait for it.
     */
    private boolean streaming;

    public interface Condition {
        boolean holds() throws SQLException;
    }

    /**
     * Creates the output of one command.
     *
     * @param metricsFile the file for Prometheus metrics, or null for none
     */
    public FollowProgress(Reporter reporter, @Nullable Path metricsFile) {
        metrics = new FollowMetrics(metricsFile);
        this.reporter = reporter;
    }

    public void wrote(int rows) {
        metrics.wrote(rows);
        heartbeat();
    }

    /** Counts rows that were written with an attribution mark, such as "may include a migration". */
    public void marked(int rows) {
        metrics.marked(rows);
    }

    /**
     * Checks for cancellation, and rewrites the metrics file if it is due. A failure to write the file is only a
     * warning, because it must not stop the recording.
     */
    private void heartbeat() {
        reporter.checkCancelled();
        try {
            metrics.writeIfDue();
        } catch (IOException e) {
            warn("metrics", "cannot write the metrics: " + reporter.describe(e));
        }
    }

    public long written() {
        return metrics.changes();
    }

    public void showBacklog(long changes) {
        if (reporter.isStatusDue()) {
            reporter.showStatus(CountFormat.format(changes, "change") + " read that the ledger lacks");
        }
    }

    public void showComparing(Source source, TableName table, long done, long estimate) throws SQLException {
        if (isDue(source)) {
            String rows = CountFormat.format(done, "row") + " of " + Text.printable(table.toString());
            if (done < estimate) {
                reporter.showStatus(done, estimate, rows);
            } else {
                reporter.showStatus(rows);
            }
        }
    }

    /** Sets the number of tables that should be captured but cannot be added yet, for the metrics. */
    public void waitingTables(int count) {
        metrics.waitingTables(count);
    }

    /**
     * Updates the status line and the lag metrics while streaming.
     *
     * @param lsn the LSN that the stream has reached
     * @param recognised whether the stream is known to continue the history that the ledger has
     * @param stored the position stored in the ledger. Nothing is queued, so the stream is ahead of it only by WAL
     *     without captured changes
     * @param backlogEnd the LSN at which the connector counts as up to date
     */
    public void showStreaming(Source source, long lsn, boolean recognised, Position stored, long backlogEnd)
            throws SQLException {
        streaming = true;
        if (!upToDate && recognised && lsn >= backlogEnd) {
            upToDate = true;
            note("the ledger is up to date, and follows new changes");
        }
        if (recognised) {
            metrics.reached(lsn, stored);
        }
        if (isDue(source)) {
            reporter.showStatus("lag " + metrics.lagSeconds() + " s (" + Sizes.format(metrics.lagBytes()) + "), "
                    + CountFormat.format(written(), "change") + retention);
        }
    }

    private boolean isDue(Source source) throws SQLException {
        if (slotPeriod.isDue()) {
            watchSlot(source);
            if (streaming) {
                source.requireAsynchronous();
            }
        }
        return reporter.isStatusDue();
    }

    /**
     * Queries the replication slot for the metrics, and warns if the slot retains too much WAL. The query also fails if
     * PostgreSQL is shutting down. That ends the stream, for which the shutdown would otherwise wait.
     */
    public void watchSlot(Source source) throws SQLException {
        Source.Slot slot = source.slot();
        metrics.sawSource(source.name(), source.endOfLog(), slot);
        heartbeat();
        if (slot == null || slot.lost()) {
            return;
        }
        Long safe = slot.safe();
        String left = safe == null ? "" : Sizes.format(Math.max(0, safe));
        retention = ", WAL kept " + Sizes.format(slot.retained()) + (safe == null ? "" : ", room for " + left);
        if (safe == null) {
            warnOnce("max_slot_wal_keep_size is unlimited, so PostgreSQL's disk can fill up while the"
                    + " connector is stopped");
        }
        if (slot.retained() > (safe == null ? RETAINED_BYTES_HARMLESS : safe)) {
            warn(
                    "slot",
                    "the slot keeps " + Sizes.format(slot.retained()) + " of WAL"
                            + (safe == null ? "" : ", and PostgreSQL gives it up after " + left + " more")
                            + ". Let the connector catch up, end long transactions, or run follow with --remove");
        }
    }

    /**
     * Waits until no connection uses the replication slot. PostgreSQL releases a slot shortly after its connection has
     * ended.
     */
    public void awaitSlot(Source source, boolean briefly) throws SQLException {
        await(
                () -> {
                    Source.Slot slot = source.slot();
                    return slot == null || !slot.active();
                },
                briefly,
                "another connection uses the slot " + source.name().inSource());
    }

    /**
     * Polls with exponential backoff until a condition holds.
     *
     * @param briefly whether to fail after ten seconds, instead of warning and waiting indefinitely
     * @param reason what is being waited for, for the warning or error message
     */
    public void await(Condition condition, boolean briefly, String reason) throws SQLException {
        Interval timeout = new Interval(Duration.ofSeconds(briefly ? 10 : 1));
        for (long millis = 5; !condition.holds(); millis = Math.min(2 * millis, 500)) {
            if (timeout.isDue()) {
                if (briefly) {
                    throw new SQLException(reason + ". Stop it first");
                }
                warnOnce("waiting, because " + reason);
            }
            pause(millis);
        }
    }

    public void failed(String message) {
        upToDate = false;
        warn("trying again after a failure: " + message);
    }

    /**
     * Warns about the keys noted in a transaction record. For each kind of note, it names only the first key of each
     * table.
     */
    public void warnOf(Notes notes) {
        notes.keys().forEach((kind, keys) -> {
            Set<TableName> tables = new HashSet<>();
            for (RowKey key : keys) {
                if (tables.add(key.table())) {
                    warn(kind + " " + key.table(), key + ": " + kind.meaning);
                }
            }
        });
    }

    /**
     * Warns about previously recorded columns that a table's next column selection excludes.
     *
     * @param named the columns of the command's {@code --exclude}, which need no warning
     */
    public void warnOfLostColumns(TableState former, SourceTable table, ColumnChoice next, Set<String> named) {
        List<String> lost = former.columnsLostIn(table, next).stream()
                // Warn anyway if the name was already excluded. The --exclude option may then be an old one, meant for
                // another column that used to have this name.
                .filter(name -> !named.contains(name)
                        || former.choice().excluded().names().contains(name))
                .toList();
        if (!lost.isEmpty()) {
            warnOnce("the columns " + lost + " of " + table.name()
                    + " are left out from now on, but may have been recorded so far, perhaps under other"
                    + " names. To record them, start the connector with all wanted columns in --columns, and"
                    + " without these in --exclude");
        }
    }

    public void warn(String message) {
        warn(message, message);
    }

    /** Prints a warning, at most once a minute for each topic. */
    private void warn(String topic, String message) {
        if (warningPeriod.isDue()) {
            warnedLately.clear();
        }
        if (warnedLately.add(topic)) {
            reporter.warning(message);
        }
    }

    public void warnOnce(String message) {
        if (warnedOnce.add(message)) {
            warn(message);
        }
    }

    public String describe(IOException failure) {
        return reporter.describe(failure);
    }

    public void note(String message) {
        reporter.note(message);
    }

    /**
     * Sleeps for the given time, and throws if the user cancels the command. It also keeps the metrics file up to date.
     */
    public void pause(long millis) {
        heartbeat();
        reporter.pause(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    @Override
    public void close() {
        try {
            metrics.write();
        } catch (IOException e) {
            warn("metrics", "cannot write the metrics: " + reporter.describe(e));
        }
    }
}
