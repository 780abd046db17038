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
 * Implements {@code follow --check}: compares every row with its record at a single LSN, whether or not the connector
 * is running. It writes nothing, and locks a table only while reading one chunk.
 */
public record FollowCheck(Source source, LedgerServer server, HashSecret secret, FollowProgress progress) {

    /**
     * How long the check waits for a pending table comparison, a locked table or a stalled connector. It is long enough
     * for a running connector to detect a changed table.
     */
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Runs the check, retrying for a while if a table is locked or being altered.
     *
     * @param named the tables to compare; empty for all
     */
    public CheckReport run(Set<TableName> named) throws IOException, SQLException {
        for (Interval timeout = new Interval(WAIT_TIMEOUT); ; progress.pause(500)) {
            boolean lastAttempt = timeout.isDue();
            StoreSnapshot ledgerSnapshot = LedgerTables.fixedMoment(server);
            Position position = position(ledgerSnapshot);
            source.requireHistory(source.identity(), position.state().identity(), position.lsn());
            source.requireSlot(source.name().inSource(), Long.MAX_VALUE);
            new Publication(source).requireSame(position.state().publication());
            LedgerOverlay overlay = overlay(ledgerSnapshot, position);
            MigrationWatcher watcher = new MigrationWatcher(source, overlay, progress, false);
            watcher.readAll();
            List<TableName> wanted =
                    named.isEmpty() ? overlay.state().followed() : findFollowed(source, overlay.state(), named);
            boolean pending = overlay.state().select(FollowCheck::isBeingCompared).stream()
                    .anyMatch(wanted::contains);
            if (!lastAttempt && pending && source.isFollowerRunning()) {
                progress.warnOnce("waiting for the connector to compare a table");
                continue;
            }
            CheckReport report = attempt(wanted);
            if (report != null) {
                awaitConnector(report);
                return report;
            } else if (lastAttempt) {
                throw new IOException(
                        "nothing was checked, because a table is locked or being altered. Try again later");
            }
        }
    }

    private static boolean isBeingCompared(TableState table) {
        return table.doubt() != null && table.doubt().halt().isEmpty();
    }

    private LedgerOverlay overlay(StoreSnapshot ledgerSnapshot, Position position) throws IOException, SQLException {
        FollowState state = position.state();
        state.followed().forEach(name -> state.table(name).choice().requireSecret(secret, name));
        return new LedgerOverlay(
                server, ledgerSnapshot, state.legacy() ? position.with(Takeover.convert(source, state)) : position);
    }

    /**
     * Waits until the connector has recorded the changes that the check read from the WAL. Gives up if the connector is
     * not running, or makes no progress.
     */
    private void awaitConnector(CheckReport report) throws IOException, SQLException {
        Interval timeout = new Interval(WAIT_TIMEOUT);
        for (Position seen = null; report.isBehind(); progress.pause(100)) {
            boolean running = source.isFollowerRunning();
            Position position = position(LedgerTables.fixedMoment(server));
            report.ledgerReached(position);
            if (!running || (position.equals(seen) && timeout.isDue())) {
                return;
            } else if (!position.equals(seen)) {
                timeout.restart();
            }
            seen = position;
        }
    }

    /**
     * Resolves table names given by the user to the ledger names of captured tables. A table may also be given by a new
     * name, from a rename that the connector has not seen yet.
     */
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

    private Position position(StoreSnapshot ledgerSnapshot) throws IOException {
        Position position = Position.read(ledgerSnapshot, source.name().position());
        if (position == null || position.lsn() == 0) {
            throw new UsageException(
                    "no connector with the name '" + source.name().text() + "' has begun to copy into this ledger");
        }
        return position;
    }

    /**
     * Runs the check once, and returns null if a table was migrated meanwhile or stayed locked. It copies the slot,
     * then reads the ledger's position, then takes the PostgreSQL snapshot. This order ensures
     * {@code slot <= position <= snapshot} for their LSNs, so the copied slot has every change between position and
     * snapshot.
     */
    private @Nullable CheckReport attempt(List<TableName> wanted) throws IOException, SQLException {
        try (SqlSession replication = source.connectForReplication()) {
            String slot = Source.temporarySlotName();
            replication.execute("SELECT pg_copy_logical_replication_slot('"
                    + source.name().inSource() + "', '" + slot + "', true)");
            StoreSnapshot ledgerSnapshot = LedgerTables.fixedMoment(server);
            Position position = position(ledgerSnapshot);
            long slotLsn = source.requireSlot(slot, position.lsn());
            LedgerOverlay overlay = overlay(ledgerSnapshot, position);
            MigrationWatcher watcher = new MigrationWatcher(source, overlay, progress, false);
            watcher.readAll();
            // These definitions were read before the snapshot is taken. If they are unchanged after the last chunk,
            // they also hold in the snapshot.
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

    /**
     * Rejects a table whose key includes an excluded column, because the check would send the keys to BlockDB and print
     * them.
     */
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
     * Compares one table's rows with its records, and adds the outcomes to the report. Returns false if the table stays
     * locked, or was migrated after the snapshot was taken. A table that was rewritten since would look empty in that
     * snapshot.
     */
    private boolean compare(
            TableName name, SourceTable table, SourceSnapshot snapshot, LedgerOverlay overlay, CheckReport report)
            throws IOException, SQLException {
        TableState state = overlay.state().table(name);
        TableComparison comparison = new TableComparison(overlay, name, state.events(), false);
        ChunkReader reader = new ChunkReader(source, secret, snapshot.name());
        KeySet present = new KeySet();
        Interval timeout = new Interval(WAIT_TIMEOUT);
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
                if (timeout.isDue()) {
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
            timeout.restart();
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
