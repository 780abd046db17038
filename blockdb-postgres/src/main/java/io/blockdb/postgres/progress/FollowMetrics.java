package io.blockdb.postgres.progress;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Source;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of a running connector, and the file to which they are written in Prometheus's text format.
 *
 * <p>The connector's main thread writes the file, not a timer. The file therefore goes stale whether the connector
 * hangs or is killed, and one alert detects both.
 */
final class FollowMetrics {

    private static final Duration PERIOD = Duration.ofSeconds(5);

    private final @Nullable Path file;
    private final Interval period = new Interval(PERIOD);

    /** The connector's name, which labels the metrics. Null until PostgreSQL has first responded. */
    private @Nullable ConnectorName name;

    private Source.@Nullable Slot slot;
    private long contactMillis;
    private long endOfLog;
    private long position;

    /**
     * The time, in milliseconds since the epoch, before which all source commits are in the ledger. 0 until streaming
     * has begun.
     */
    private long completeMillis;

    /** A sampled end of the WAL that the ledger has yet to reach. {@link #targetMillis} is when it was sampled. */
    private long targetLsn;

    private long targetMillis;
    private @Nullable FollowState state;
    private int waitingTables;
    private long changes;
    private long marked;
    private boolean written;

    /**
     * Creates the metrics, and checks that their file can be written.
     *
     * @param file the metrics file, or null to write none
     */
    FollowMetrics(@Nullable Path file) {
        this.file = file;
        Path folder = file == null ? null : file.toAbsolutePath().getParent();
        if (file != null && (folder == null || Files.isDirectory(file) || !Files.isWritable(folder))) {
            throw new UsageException(
                    "--metrics-file: expected a file in a directory that this user may write, found " + file);
        }
    }

    /** Notes a response from PostgreSQL, with the current end of its WAL and the state of the replication slot. */
    void sawSource(ConnectorName follower, long end, Source.@Nullable Slot found) {
        name = follower;
        slot = found;
        endOfLog = end;
        contactMillis = System.currentTimeMillis();
        if (targetMillis == 0) {
            targetLsn = end;
            targetMillis = contactMillis;
        }
    }

    /**
     * Notes that the ledger has all commits before an LSN, and updates the replication lag. During a backlog, the lag
     * is measured from the latest recorded commit time. An idle source has no commits, so the end of the WAL is also
     * sampled: once the ledger reaches a sampled LSN, it is complete up to the time of that sample.
     */
    void reached(long lsn, Position stored) {
        state = stored.state();
        position = lsn;
        completeMillis = Math.max(completeMillis, stored.latest() / 1_000);
        if (lsn >= targetLsn) {
            completeMillis = Math.max(completeMillis, lsn >= endOfLog ? contactMillis : targetMillis);
            targetLsn = endOfLog;
            targetMillis = contactMillis;
        }
    }

    /** Returns the replication lag. It keeps growing while the connector cannot work, whatever the cause. */
    long lagSeconds() {
        return Math.max(0, System.currentTimeMillis() - (completeMillis == 0 ? targetMillis : completeMillis)) / 1_000;
    }

    long lagBytes() {
        return Math.max(0, endOfLog - Math.max(position, slot == null ? 0 : slot.confirmed()));
    }

    void waitingTables(int count) {
        waitingTables = count;
    }

    void wrote(int rows) {
        changes += rows;
    }

    long changes() {
        return changes;
    }

    void marked(int rows) {
        marked += rows;
    }

    void writeIfDue() throws IOException {
        if (file != null && (!written || period.isDue())) {
            write();
        }
    }

    /** Writes the metrics file, replacing it atomically so that no scrape sees a partial file. */
    void write() throws IOException {
        if (file == null || name == null) {
            return;
        }
        written = true;
        Lines lines = new Lines(name);
        lines.add(
                "updated_timestamp_seconds", "When the connector wrote this file.", System.currentTimeMillis() / 1_000);
        lines.add("contact_timestamp_seconds", "When PostgreSQL last responded.", contactMillis / 1_000);
        lines.add("lag_seconds", "All source commits older than this many seconds are in the ledger.", lagSeconds());
        lines.add("lag_bytes", "WAL that the connector has not read yet.", lagBytes());
        if (slot != null) {
            lines.add("retained_bytes", "WAL that PostgreSQL retains for the replication slot.", slot.retained());
            Long safe = slot.safe();
            if (safe != null) {
                lines.add("slot_room_bytes", "WAL headroom before PostgreSQL invalidates the slot.", Math.max(0, safe));
            }
        }
        if (state != null) {
            List<TableName> waiting = state.select(table -> table.openDecision() != null
                    || (table.doubt() != null && !table.doubt().halt().isEmpty()));
            lines.add("tables", "Captured tables.", state.followed().size());
            lines.add(
                    "doubted_tables",
                    "Tables awaiting comparison.",
                    state.doubted().size());
            lines.add(
                    "waiting_tables",
                    "Tables that need operator action, including for a new column.",
                    waitingTables + waiting.size());
        }
        lines.add("changes_total", "Rows written since startup.", changes);
        lines.add("marked_changes_total", "Rows written with an attribution mark.", marked);
        AtomicOutputFile.write(file, lines.text().toString().getBytes(UTF_8));
    }

    private record Lines(ConnectorName follower, StringBuilder text) {

        Lines(ConnectorName follower) {
            this(follower, new StringBuilder());
        }

        /** Appends one metric with its HELP and TYPE lines. The connector's name needs no escaping as a label value. */
        void add(String metric, String help, long value) {
            text.append("# HELP %1$s %2$s\n# TYPE %1$s %3$s\n%1$s{follower=\"%4$s\"} %5$s\n"
                    .formatted(
                            "blockdb_follow_" + metric,
                            help,
                            metric.endsWith("_total") ? "counter" : "gauge",
                            follower.text(),
                            value));
        }
    }
}
