package io.blockdb.postgres.follow;

import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.compare.Comparisons;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.setup.FollowSetup;
import io.blockdb.postgres.setup.TableAdmission;
import io.blockdb.postgres.setup.TriggerMaintenance;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Source;
import java.io.IOException;
import java.sql.SQLException;

/**
 * The connector's work between two transactions: it rereads table definitions, adds new tables, and compares the tables
 * in doubt. Each step does only the most urgent of these, so that replication is not held up.
 *
 * <p>Threading: not thread-safe.
 */
final class StreamMaintenance {

    private final Source source;
    private final LedgerWriter writer;
    private final MigrationWatcher watcher;
    private final Comparisons comparisons;
    private final SourceClock clock;
    private final TableAdmission admission;
    private final TriggerMaintenance triggers;
    private final boolean once;
    private final Interval catalogPeriod = new Interval(Position.CATALOG_PERIOD);

    /**
     * Whether the next step must look for new tables: at startup, after each catalog poll, and once a dropped table has
     * released its name.
     */
    private boolean admissionDue = true;

    /**
     * Whether a table comparison has run since this class last began a watermark. A new watermark follows once all
     * comparisons have ended.
     */
    private boolean compared;

    /** Whether a stop was requested, and the final watermark has been begun. */
    private boolean stopped;

    /**
     * Creates the maintenance for one replication stream.
     *
     * @param once whether to finish when no comparison can make progress ({@code --once})
     */
    StreamMaintenance(
            Source source,
            LedgerWriter writer,
            MigrationWatcher watcher,
            Comparisons comparisons,
            SourceClock clock,
            TableAdmission admission,
            TriggerMaintenance triggers,
            boolean once) {
        this.source = source;
        this.writer = writer;
        this.watcher = watcher;
        this.comparisons = comparisons;
        this.clock = clock;
        this.admission = admission;
        this.triggers = triggers;
        this.once = once;
    }

    /**
     * Performs the most urgent maintenance task, and returns whether the stream may end.
     *
     * @param stopping whether the connector was asked to stop
     */
    boolean step(Position reached, boolean stopping) throws IOException, SQLException {
        if (stopped) {
            return clock.isRecorded();
        }
        if (stopping || (compared && !comparisons.isBusy())) {
            stopped = stopping;
            compared = false;
            clock.read();
        } else if (catalogPeriod.isDue()) {
            pollCatalog();
        } else if (admissionDue) {
            admit();
        } else {
            compared |= comparisons.isBusy();
            admissionDue = comparisons.step(reached);
            return once && !admissionDue && !compared && clock.isRecorded() && !comparisons.isBusy();
        }
        return false;
    }

    private void pollCatalog() throws IOException, SQLException {
        writer.flush();
        writer.forgetValues();
        FollowSetup.requireRecords(writer);
        watcher.readAll();
        admissionDue = true;
    }

    private void admit() throws IOException, SQLException {
        writer.flush();
        admissionDue = false;
        if (admission.admitNew(watcher)) {
            watcher.readAll();
        }
        triggers.run(source, writer.state());
    }
}
