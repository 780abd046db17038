package io.blockdb.postgres.check;

import io.blockdb.base.TableName;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.changes.KeySet;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.changes.TransactionAssembler;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.compare.TableComparison;
import io.blockdb.postgres.ledger.LedgerOverlay;
import io.blockdb.postgres.ledger.LedgerTables;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.records.Takeover;
import io.blockdb.postgres.rows.Cell;
import io.blockdb.postgres.rows.ChangeStream;
import io.blockdb.postgres.rows.ChunkReader;
import io.blockdb.postgres.setup.SchemaTables;
import io.blockdb.postgres.setup.SourceSnapshot;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares every row with its record at one LSN, whether or not the follower runs. It writes nothing, and locks a table
 * only for one chunk at a time.
 */
public record FollowCheck(Source source, LedgerServer server, HashSecret secret, FollowProgress progress) {

    /** Long enough for a running follower to notice a changed table. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** @param named the tables to compare; empty for all */
    public CheckReport run(Set<TableName> named) throws IOException, SQLException {
        for (Interval patience = new Interval(PATIENCE); ; progress.pause(500)) {
            boolean last = patience.isDue();
            StoreSnapshot moment = LedgerTables.fixedMoment(server);
            Position position = position(moment);
            source.requireHistory(source.identity(), position.state().identity(), position.lsn());
            source.requireSlot(source.name().inSource(), Long.MAX_VALUE);
            new Publication(source).requireSame(position.state().publication());
            LedgerOverlay overlay = overlay(moment, position);
            MigrationWatcher watcher = new MigrationWatcher(source, overlay, progress, false);
            watcher.readAll();
            List<TableName> wanted =
                    named.isEmpty() ? overlay.state().followed() : findFollowed(source, overlay.state(), named);
            boolean pending = overlay.state().select(FollowCheck::isBeingCompared).stream()
                    .anyMatch(wanted::contains);
            if (!last && pending && source.isFollowerRunning()) {
                progress.warnOnce("waiting for the connector to compare a table");
                continue;
            }
            CheckReport report = attempt(wanted);
            if (report != null) {
                awaitFollower(report);
                return report;
            } else if (last) {
                throw new IOException(
                        "nothing was checked, because a table is locked or being altered. Try again later");
            }
        }
    }

    private static boolean isBeingCompared(TableState table) {
        return table.doubt() != null && table.doubt().halt().isEmpty();
    }

    private LedgerOverlay overlay(StoreSnapshot moment, Position position) throws IOException, SQLException {
        FollowState state = position.state();
        state.followed().forEach(name -> state.table(name).choice().requireSecret(secret, name));
        return new LedgerOverlay(
                server, moment, state.legacy() ? position.with(Takeover.convert(source, state)) : position);
    }

    /** Waits for the changes that were taken from the log, as long as a follower makes progress. */
    private void awaitFollower(CheckReport report) throws IOException, SQLException {
        Interval patience = new Interval(PATIENCE);
        for (Position seen = null; report.isBehind(); progress.pause(100)) {
            boolean running = source.isFollowerRunning();
            Position position = position(LedgerTables.fixedMoment(server));
            report.ledgerReached(position);
            if (!running || (position.equals(seen) && patience.isDue())) {
                return;
            } else if (!position.equals(seen)) {
                patience.restart();
            }
            seen = position;
        }
    }

    /** The ledger's names of tables that a user has named, perhaps by a new name that the follower has not seen yet. */
    public static List<TableName> findFollowed(Source source, FollowState state, Collection<TableName> named)
            throws SQLException {
        Map<String, Long> oids = new SourceCatalog(source)
                .resolve(named.stream().map(TableName::toString).toList());
        Set<TableName> found = new TreeSet<>();
        for (TableName given : named) {
            Long oid = oids.get(given.toString());
            found.add(Optional.ofNullable(state.find(given))
                    .or(() -> state.followed().stream()
                            .filter(name -> oid != null && state.table(name).oid() == oid)
                            .findFirst())
                    .orElseThrow(() ->
                            new UsageException(given + " is not captured; the connector has " + state.followed())));
        }
        return List.copyOf(found);
    }

    private Position position(StoreSnapshot moment) throws IOException {
        Position position = Position.read(moment, source.name().position());
        if (position == null || position.lsn() == 0) {
            throw new UsageException(
                    "no connector with the name '" + source.name().text() + "' has begun to copy into this ledger");
        }
        return position;
    }

    /** The order matters: the slot's copy is not after the ledger's position, which is not after the snapshot. */
    private @Nullable CheckReport attempt(List<TableName> wanted) throws IOException, SQLException {
        try (SqlSession replication = source.connectForReplication()) {
            String slot = Source.temporarySlotName();
            replication.execute("SELECT pg_copy_logical_replication_slot('"
                    + source.name().inSource() + "', '" + slot + "', true)");
            StoreSnapshot moment = LedgerTables.fixedMoment(server);
            Position position = position(moment);
            long slotLsn = source.requireSlot(slot, position.lsn());
            LedgerOverlay overlay = overlay(moment, position);
            MigrationWatcher watcher = new MigrationWatcher(source, overlay, progress, false);
            watcher.readAll();
            // These definitions are from before the snapshot.
            // If they still hold after the last chunk, the snapshot has them too.
            Map<TableName, SourceTable> tables = new TreeMap<>();
            for (TableName name : overlay.state().followed()) {
                SourceTable table = watcher.found(name);
                if (table != null && wanted.contains(name)) {
                    if (table.problem() != null) {
                        throw table.problem();
                    }
                    requireShowableKey(name, table.definition(), overlay.state().table(name));
                    tables.put(name, table);
                }
            }
            try (SourceSnapshot snapshot = new SourceSnapshot(source, progress)) {
                TransactionAssembler assembler =
                        new TransactionAssembler(source, watcher, overlay, secret, slotLsn, snapshot.lsn());
                try (assembler;
                        ChangeStream stream = new ChangeStream(replication, slot, source.name())) {
                    while (!assembler.isDone()) {
                        assembler.advance(stream, 100);
                        progress.showBacklog(overlay.changes());
                    }
                }
                List<Long> withTrigger = new ArrayList<>(overlay.state().oidsWithTrigger());
                withTrigger.retainAll(Set.copyOf(overlay.state().oids(wanted)));
                CheckReport report = new CheckReport(
                        tables,
                        watcher.gaps(),
                        snapshot.lsn(),
                        overlay,
                        source.isFollowerRunning(),
                        new SchemaTables(source).survey(overlay.state()),
                        new AuthorTrigger(source).problems(withTrigger));
                for (Map.Entry<TableName, SourceTable> table : tables.entrySet()) {
                    if (!compare(table.getKey(), table.getValue(), snapshot, overlay, report)) {
                        return null;
                    }
                }
                return report;
            }
        }
    }

    /** The check would send such keys to BlockDB, and print them. */
    private void requireShowableKey(TableName name, SourceDefinition definition, TableState known) {
        if (known.choice()
                .forRows(definition.numberedColumns(), definition.key(), secret)
                .exposesKey()) {
            throw FollowException.refusal(
                    "the key " + definition.key() + " of " + name + " has a column that is left out",
                    "Check the other tables with --table");
        }
    }

    /**
     * Returns false if the table was migrated meanwhile, or stays locked. A rewritten one looks empty to the snapshot.
     */
    private boolean compare(
            TableName name, SourceTable table, SourceSnapshot snapshot, LedgerOverlay overlay, CheckReport report)
            throws IOException, SQLException {
        TableState state = overlay.state().table(name);
        TableComparison comparison = new TableComparison(overlay, name, state.events(), false);
        ChunkReader reader = new ChunkReader(source, secret, snapshot.name());
        KeySet present = new KeySet();
        Interval patience = new Interval(PATIENCE);
        long done = 0;
        for (ChunkReader.Chunk chunk = null; chunk == null || !chunk.last(); ) {
            chunk = reader.read(table, state.choice());
            SourceTable now = new SourceCatalog(source)
                    .read(List.of(table.oid()))
                    .tables()
                    .get(table.oid());
            if (now == null
                    || !now.definition().equals(table.definition())
                    || !now.name().equals(table.name())) {
                return false;
            } else if (chunk == null) {
                if (patience.isDue()) {
                    return false;
                }
                progress.pause(300);
                continue;
            }
            Map<RowKey, List<Cell>> rows = comparison.keyed(chunk);
            for (RowKey key : rows.keySet()) {
                present.add(key);
            }
            comparison.compare(chunk.format(), rows, (outcome, key, value, stored) -> report.add(outcome, key));
            reader.pass(chunk);
            patience.restart();
            done += rows.size();
            progress.showComparing(source, name, done, table.estimate());
        }
        RowStore.Cursor records = overlay.scan(name);
        for (RowStore.Row record = records.next(); record != null; record = records.next()) {
            if (!present.contains(record.key())) {
                report.add(comparison.withoutRow(), record.key());
            }
        }
        return true;
    }
}
