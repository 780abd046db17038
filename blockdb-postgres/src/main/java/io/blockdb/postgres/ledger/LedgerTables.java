package io.blockdb.postgres.ledger;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.records.FollowedTables;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.SourceRecords;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Creates a connector's tables in BlockDB, and rejects existing tables that it cannot use. */
public record LedgerTables(LedgerServer server, ConnectorName name) {

    /**
     * Returns a snapshot of the current state that is pinned to its block heights, so that all reads from it see the
     * same blocks.
     */
    public static StoreSnapshot fixedMoment(LedgerServer server) throws IOException {
        StoreSnapshot snapshot = server.now();
        snapshot.cut();
        return snapshot;
    }

    /**
     * Creates the missing ledger tables, and checks that the existing ones are usable. If the principal lacks the
     * permission, the exception lists the commands for an administrator.
     *
     * @param events the captured tables, each mapped to whether it is an outbox
     * @param own the tables that this connector has written before
     * @param proved the tables that must be proved tables
     */
    public void prepare(Map<TableName, Boolean> events, Set<TableName> own, Set<TableName> proved) throws IOException {
        List<Step> forbidden = new ArrayList<>();
        for (Step step : plan(events, own, proved)) {
            try {
                server.store().define(step.definition(), "");
            } catch (IOException e) {
                if (ErrorCode.of(e) != ErrorCode.FORBIDDEN) {
                    throw e;
                }
                forbidden.add(step);
            }
        }
        requireNone(forbidden);
    }

    /**
     * Checks that the ledger tables can be set up, and throws what {@link #prepare} would, without changing anything.
     */
    public void requirePreparable(Map<TableName, Boolean> events, Set<TableName> own, Set<TableName> proved)
            throws IOException {
        List<Step> steps = plan(events, own, proved);
        if (!steps.isEmpty() && !isAdmin()) {
            requireNone(steps);
        }
    }

    private boolean isAdmin() throws IOException {
        return server.execute(AdminCalls.report("/api/v1/auth/whoami")
                .map(caller -> !caller.isTrue("auth_enabled")
                        || caller.objectsIfAny("grants", grant -> grant.text("role"))
                                .contains("admin")));
    }

    /** A definition to create or alter a BlockDB table, and the command with which an administrator can apply it. */
    private record Step(Operation definition, String command) {}

    private List<Step> plan(Map<TableName, Boolean> events, Set<TableName> own, Set<TableName> proved)
            throws IOException {
        Set<TableName> unproved = new TreeSet<>(proved);
        Map<TableName, TablePolicy> missing = new TreeMap<>();
        events.forEach((table, outbox) -> missing.put(table, outbox ? TablePolicy.WRITE_ONCE : TablePolicy.VERSIONED));
        missing.put(name.transactions(), TablePolicy.WRITE_ONCE);
        missing.put(name.position(), TablePolicy.VERSIONED);
        StoreSnapshot snapshot = server.now();
        List<StoreSnapshot.Table> existing = snapshot.tables(false);
        for (StoreSnapshot.Table table : existing) {
            TableName found = table.info().name();
            if (table.proved()) {
                unproved.remove(found);
            }
            TablePolicy policy = missing.remove(found);
            if (policy != null) {
                requireUsable(table, policy);
                // Tolerate a position table that has only table states and recording gaps: an interrupted first start
                // can leave these without a position.
                boolean unused = events.containsKey(found) ? !own.contains(found) : own.isEmpty();
                if (unused && !(found.equals(name.position()) && hasOnlyTableStates(snapshot))) {
                    requireUnused(snapshot, found, existing);
                }
            }
        }
        List<Step> steps = new ArrayList<>();
        missing.forEach((table, policy) -> {
            boolean erasable = !table.equals(name.position());
            steps.add(new Step(
                    new Operation.CreateTable(table, policy, erasable),
                    "blockdb-cli table create " + shellWord(table) + " --policy " + policy
                            + (erasable ? " --erasable" : "")));
        });
        for (TableName table : unproved) {
            steps.add(new Step(
                    new Operation.SetProved(table, true), "blockdb-cli table alter " + shellWord(table) + " --proved"));
        }
        return steps;
    }

    private static void requireNone(List<Step> steps) {
        if (!steps.isEmpty()) {
            throw FollowException.refusal(
                    "this token cannot set up some tables in BlockDB",
                    "It needs the roles reader and writer for them. Let an admin run",
                    steps.stream().map(Step::command).toArray(String[]::new));
        }
    }

    private boolean hasOnlyTableStates(StoreSnapshot snapshot) throws IOException {
        RowStore.Cursor records = RowStore.Cursor.of(snapshot, name.position(), KeyRange.all());
        RowStore.Row row = records.next();
        while (row != null
                && Stream.of(Position.TABLE_PREFIX, SourceRecords.BREAKS_PREFIX)
                        .anyMatch(row.key().text()::startsWith)) {
            row = records.next();
        }
        return row == null;
    }

    private static void requireUsable(StoreSnapshot.Table table, TablePolicy policy) {
        String subject = "BlockDB's table '" + table.info().name() + "'";
        if (table.info().policy() != policy) {
            throw FollowException.refusal(
                    subject + " must be " + policy + ", but is " + table.info().policy(),
                    "--table needs a versioned table, and --events a write-once one");
        }
        if (policy == TablePolicy.VERSIONED && !table.retention().eraseAfter().isZero()) {
            throw FollowException.refusal(
                    subject + " erases old values, so a row that rarely changes would be withheld for ever",
                    "Run",
                    "blockdb-cli table alter " + shellWord(table.info().name()) + " --erase-after off");
        }
    }

    private void requireUnused(StoreSnapshot snapshot, TableName table, List<StoreSnapshot.Table> existing)
            throws IOException {
        FollowedTables ofOthers = new FollowedTables(
                snapshot,
                existing.stream().map(other -> other.info().name()).filter(other -> !other.equals(name.position())));
        if (RowStore.Cursor.of(snapshot, table, KeyRange.all()).next() != null || ofOthers.contains(table)) {
            throw FollowException.refusal(
                    "another writer uses BlockDB's table '" + table + "'",
                    "If that was this connector, specify its --name. Otherwise use another BlockDB database"
                            + " as the target");
        }
    }

    private static String shellWord(TableName table) {
        String text = table.toString();
        return text.matches("[\\w.]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
