package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.postgres.SqlSession;
import io.blockdb.service.Moment;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Compares every row with its record at one LSN, whether or not the follower runs. It writes nothing. */
record FollowCheck(Source source, RemoteDatabase server, FollowProgress progress) {

    /** Long enough for a running follower to notice a changed table. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** @param named the tables to compare; empty for all */
    CheckReport run(Set<TableName> named) throws IOException, SQLException {
        for (Interval patience = new Interval(PATIENCE); ; progress.pause(500)) {
            boolean last = patience.isDue();
            Position position = position(LedgerTables.fixedMoment(server));
            List<TableName> followed = position.state().followed();
            requireFollowed(named, followed);
            source.requireHistory(source.identity(), position);
            source.requireSlot(source.name().inSource(), Long.MAX_VALUE);
            new Publication(source).requireSame(position.state());
            List<SourceTable> tables = new SourceCatalog(source).read(named.isEmpty() ? followed : named);
            if (!last && !position.state().awaitingComparison(tables).isEmpty() && source.isFollowerRunning()) {
                progress.warnOnce("waiting for the follower to compare a table");
                continue;
            }
            CheckReport report = attempt(tables);
            if (report != null) {
                awaitFollower(report);
                return report;
            } else if (last) {
                throw new IOException(
                        "nothing was checked, because a table is locked or being altered. Try again later");
            }
        }
    }

    /** Waits for the changes that were taken from the log, as long as a follower makes progress. */
    private void awaitFollower(CheckReport report) throws IOException, SQLException {
        Interval patience = new Interval(PATIENCE);
        for (Position seen = null; report.isBehind(); progress.pause(100)) {
            boolean running = source.isFollowerRunning();
            Position position = position(server.now());
            report.ledgerReached(position);
            if (!running || (position.equals(seen) && patience.isDue())) {
                return;
            } else if (!position.equals(seen)) {
                patience.restart();
            }
            seen = position;
        }
    }

    static void requireFollowed(Set<TableName> named, Collection<TableName> followed) {
        for (TableName name : named) {
            if (!followed.contains(name)) {
                throw new UsageException(name + " is not followed; the follower has " + followed);
            }
        }
    }

    private Position position(Moment moment) throws IOException {
        Position position = Position.read(moment, source.name().position());
        if (position == null || position.lsn() == 0) {
            throw new UsageException(
                    "no follower with the name '" + source.name().text() + "' has begun to copy into this ledger");
        }
        return position;
    }

    /** The order matters: the slot's copy is not after the ledger's position, which is not after the snapshot. */
    private @Nullable CheckReport attempt(List<SourceTable> tables) throws IOException, SQLException {
        try (SqlSession replication = source.connectForReplication()) {
            String slot = Source.temporarySlotName();
            replication.execute("SELECT pg_copy_logical_replication_slot('"
                    + source.name().inSource() + "', '" + slot + "', true)");
            Moment moment = LedgerTables.fixedMoment(server);
            Position position = position(moment);
            long slotLsn = source.requireSlot(slot, position.lsn());
            try (SourceSnapshot snapshot = new SourceSnapshot(source, false, progress)) {
                if (!snapshot.lock(tables)) {
                    return null;
                }
                LedgerOverlay overlay = new LedgerOverlay(server, moment);
                TransactionAssembler assembler =
                        new TransactionAssembler(source, tables, overlay, position, slotLsn, snapshot.lsn());
                try (ChangeStream stream = new ChangeStream(replication, slot, source.name())) {
                    while (!assembler.isDone()) {
                        LogMessage message = stream.poll(100);
                        if (message != null) {
                            assembler.accept(message);
                        }
                        progress.showBacklog(overlay.changes());
                    }
                }
                FollowState state = assembler.position().state();
                CheckReport report =
                        new CheckReport(state, tables, snapshot.lsn(), overlay, source.isFollowerRunning());
                for (SourceTable table : tables) {
                    new TableComparison(source, snapshot, overlay, progress)
                            .run(
                                    table,
                                    state.table(table.name()).events(),
                                    (outcome, key, value, stored) -> report.add(outcome, key));
                }
                // The lock does not keep a partition from being attached.
                return new SourceCatalog(source).isCurrent(tables) ? report : null;
            }
        }
    }
}
