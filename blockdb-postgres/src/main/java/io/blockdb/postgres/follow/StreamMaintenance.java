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
 * The follower's work between two transactions. It reads the definitions, admits new tables, and compares those in
 * doubt. Each step does only the most urgent of these, so that the stream goes on meanwhile.
 *
 * <p>Threading: one thread at a time.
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
    private final Interval catalog = new Interval(Position.CATALOG_PERIOD);

    /** Whether a name may have a new holder: at the start, after a poll, and once a dropped table is done. */
    private boolean admitting = true;

    /** Whether a comparison has run since the clock was read. */
    private boolean compared;

    /** Whether the clock was read for the last time. */
    private boolean stopped;

    /** @param once whether the work ends when no comparison can go on */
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
     * Returns whether the stream may end.
     *
     * @param stopping whether the follower was asked to stop
     */
    boolean step(Position reached, boolean stopping) throws IOException, SQLException {
        if (stopped) {
            return clock.isRecorded();
        }
        if (stopping || (compared && !comparisons.isBusy())) {
            stopped = stopping;
            compared = false;
            clock.read();
        } else if (catalog.isDue()) {
            poll();
        } else if (admitting) {
            admit();
        } else {
            compared |= comparisons.isBusy();
            admitting = comparisons.step(reached);
            return once && !admitting && !compared && clock.isRecorded() && !comparisons.isBusy();
        }
        return false;
    }

    private void poll() throws IOException, SQLException {
        writer.flush();
        writer.forgetValues();
        FollowSetup.requireRecords(writer);
        watcher.readAll();
        admitting = true;
    }

    private void admit() throws IOException, SQLException {
        writer.flush();
        admitting = false;
        if (admission.admitNew(watcher)) {
            watcher.readAll();
        }
        triggers.run(source, writer.state());
    }
}
