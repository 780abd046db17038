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
 * Records up to which time of the source the ledger has every change. The newest commit cannot tell: the source may be
 * idle, or a table may have left the publication. So this reads the source's time, then checks all tables, and then
 * emits a watermark. The time counts once the stream has passed that watermark.
 *
 * <p>Threading: one thread at a time.
 */
final class SourceClock {

    private static final Duration PERIOD = Duration.ofMinutes(1);

    private final Source source;
    private final MigrationWatcher watcher;
    private final LedgerWriter writer;
    private final Interval period = new Interval(PERIOD);
    private long micros;

    /** 0 once the time is recorded. */
    private long watermark;

    SourceClock(Source source, MigrationWatcher watcher, LedgerWriter writer) {
        this.source = source;
        this.watcher = watcher;
        this.writer = writer;
    }

    /** Reads the present time and all definitions. Returns an LSN after all earlier commits. */
    long read() throws IOException, SQLException {
        writer.flush();
        micros = Long.parseLong(source.sql().value("SELECT (extract(epoch FROM now()) * 1000000)::int8"));
        watcher.readAll();
        watermark = Comparisons.emitWatermark(source);
        period.restart();
        return watermark;
    }

    boolean isRecorded() {
        return watermark == 0;
    }

    /** @param reached the position between two transactions */
    void step(Position reached) throws IOException, SQLException {
        if (isRecorded()) {
            if (period.isDue()) {
                read();
            }
        } else if (reached.lsn() >= watermark) {
            // A removal goes on beyond a gap that it does not record.
            if (watcher.gaps().isEmpty()) {
                writer.storeReached(reached, micros);
            }
            watermark = 0;
        }
    }
}
