package io.blockdb.postgres.follow;

import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.compare.Comparisons;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Source;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Records the watermark: the source time up to which the ledger has every change. The newest commit time cannot serve
 * for that, because the source may be idle, or a table may have left the publication. So once a minute this class reads
 * the source's clock, then checks all tables in the catalog, and then emits a WAL marker. The time is recorded once the
 * stream has passed that marker.
 *
 * <p>Threading: not thread-safe.
 */
final class SourceClock {

    private static final Duration PERIOD = Duration.ofMinutes(1);

    private final Source source;
    private final MigrationWatcher watcher;
    private final LedgerWriter writer;
    private final Interval period = new Interval(PERIOD);
    private long pendingMicros;

    /** The LSN that the stream must reach before the pending watermark is recorded; 0 if no watermark is pending. */
    private long markerLsn;

    SourceClock(Source source, MigrationWatcher watcher, LedgerWriter writer) {
        this.source = source;
        this.watcher = watcher;
        this.writer = writer;
    }

    /**
     * Begins a new watermark: reads the source's clock and all table definitions, and emits a WAL marker. Returns an
     * LSN after all earlier commits.
     */
    long read() throws IOException, SQLException {
        writer.flush();
        pendingMicros = Long.parseLong(source.sql().value("SELECT (extract(epoch FROM now()) * 1000000)::int8"));
        watcher.readAll();
        markerLsn = Comparisons.emitWatermark(source);
        period.restart();
        return markerLsn;
    }

    boolean isRecorded() {
        return markerLsn == 0;
    }

    /**
     * Records the pending watermark once the stream has passed its marker, or begins the next one when it is due.
     *
     * @param reached the stream's position, which must be between two transactions
     */
    void step(Position reached) throws IOException, SQLException {
        if (isRecorded()) {
            if (period.isDue()) {
                read();
            }
        } else if (reached.lsn() >= markerLsn) {
            // Draining the slot for --remove continues past gaps without recording them. A watermark would then wrongly
            // claim that no change is missing.
            if (watcher.gaps().isEmpty()) {
                writer.storeReached(reached, pendingMicros);
            }
            markerLsn = 0;
        }
    }
}
