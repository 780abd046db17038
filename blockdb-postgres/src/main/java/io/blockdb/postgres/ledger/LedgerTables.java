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

/** Creates a follower's tables in BlockDB, and refuses those that it cannot use. */
public record LedgerTables(LedgerServer server, ConnectorName name) {

    /** A moment whose gets all see the same blocks. */
    public static StoreSnapshot fixedMoment(LedgerServer server) throws IOException {
        StoreSnapshot moment = server.now();
        moment.cut();
        return moment;
    }

    /**
     * Makes the tables ready for writing.
     *
     * @param events for each followed table, whether it is an outbox
     * @param own the tables that this follower has written before
     * @param proved those that must be proved tables
     */
    public void prepare(Map<TableName, Boolean> events, Set<TableName> own, Set<TableName> proved) throws IOException {
        List<Step> refused = new ArrayList<>();
        for (Step step : plan(events, own, proved)) {
            try {
                server.store().define(step.definition(), "");
            } catch (IOException e) {
                if (ErrorCode.of(e) != ErrorCode.FORBIDDEN) {
                    throw e;
                }
                refused.add(step);
            }
        }
        requireNone(refused);
    }

    /** Throws as {@link #prepare} would, but changes nothing. */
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

    /** A definition that BlockDB lacks, and the command with which an admin adds it. */
    private record Step(Operation definition, String command) {}

    private List<Step> plan(Map<TableName, Boolean> events, Set<TableName> own, Set<TableName> proved)
            throws IOException {
        Set<TableName> unproved = new TreeSet<>(proved);
        Map<TableName, TablePolicy> missing = new TreeMap<>();
        events.forEach((table, outbox) -> missing.put(table, outbox ? TablePolicy.WRITE_ONCE : TablePolicy.VERSIONED));
        missing.put(name.transactions(), TablePolicy.WRITE_ONCE);
        missing.put(name.position(), TablePolicy.VERSIONED);
        StoreSnapshot moment = server.now();
        List<StoreSnapshot.Table> existing = moment.tables(false);
        for (StoreSnapshot.Table table : existing) {
            TableName found = table.info().name();
            if (table.proved()) {
                unproved.remove(found);
            }
            TablePolicy policy = missing.remove(found);
            if (policy != null) {
                requireUsable(table, policy);
                // An interrupted first start may have left the states and breaks of some tables beside no position.
                boolean unused = events.containsKey(found) ? !own.contains(found) : own.isEmpty();
                if (unused && !(found.equals(name.position()) && hasOnlyTableStates(moment))) {
                    requireUnused(moment, found, existing);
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

    private boolean hasOnlyTableStates(StoreSnapshot moment) throws IOException {
        RowStore.Cursor records = RowStore.Cursor.of(moment, name.position(), KeyRange.all());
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

    private void requireUnused(StoreSnapshot moment, TableName table, List<StoreSnapshot.Table> existing)
            throws IOException {
        FollowedTables ofOthers = new FollowedTables(
                moment,
                existing.stream().map(other -> other.info().name()).filter(other -> !other.equals(name.position())));
        if (RowStore.Cursor.of(moment, table, KeyRange.all()).next() != null || ofOthers.contains(table)) {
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
