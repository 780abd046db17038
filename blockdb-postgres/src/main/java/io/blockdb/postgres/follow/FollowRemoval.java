package io.blockdb.postgres.follow;

import io.blockdb.base.TableName;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.check.FollowCheck;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.setup.FollowSetup;
import io.blockdb.postgres.setup.SchemaTables;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Implements {@code follow --remove}: stops capturing some or all tables. It first records the changes that are pending
 * in the replication slot, and then a recording gap.
 */
public record FollowRemoval(Source source, LedgerServer server, HashSecret secret, FollowProgress progress) {

    /**
     * Stops capturing the named tables and schemas, or everything if none is named. If nothing remains, it also drops
     * the slot and the publication. Returns a message for the user.
     */
    public String run(Set<TableName> named, Set<String> schemas) throws SQLException {
        String slot = source.name().inSource();
        awaitStop();
        progress.awaitSlot(source, true);
        try {
            LedgerWriter writer = new LedgerWriter(server, source.name(), progress);
            if (!writer.hasPosition() && source.slot() != null) {
                throw wouldLose("this ledger has never read the slot " + slot);
            }
            if (writer.hasPosition() && removeTables(writer, named, schemas)) {
                new AuthorTrigger(source).removeExcept(writer.state().oidsWithTrigger());
                return "Stopped following "
                        + Stream.concat(schemas.stream(), named.stream()).toList() + ". The records stay";
            }
        } catch (IOException e) {
            throw wouldLose(progress.describe(e));
        }
        Publication publication = new Publication(source);
        if (source.slot() == null && publication.oid() == 0) {
            new AuthorTrigger(source).removeExcept(List.of());
            return "PostgreSQL has no slot or publication " + slot;
        }
        progress.awaitSlot(source, true);
        source.dropSlot();
        try {
            publication.drop();
        } catch (FollowException refusal) {
            // Try to remove the triggers too, so that the administrator gets all remaining statements at once.
            try {
                new AuthorTrigger(source).removeExcept(List.of());
            } catch (FollowException further) {
                throw FollowException.all(List.of(refusal, further));
            }
            throw refusal;
        }
        new AuthorTrigger(source).removeExcept(List.of());
        return "Removed the slot and the publication " + slot + ". The records stay";
    }

    /** Removes the author trigger from all tables, which remain captured. Returns a message for the user. */
    public String removeTrigger() throws IOException, SQLException {
        awaitStop();
        LedgerWriter writer = new LedgerWriter(server, source.name(), progress);
        if (writer.hasPosition()) {
            writer.store(writer.state().without(FollowOption.AUTHORS));
        }
        new AuthorTrigger(source).removeExcept(List.of());
        return "No table has the author trigger " + source.name().inSource() + " now";
    }

    private void awaitStop() throws SQLException {
        progress.await(source::tryLock, true, "the connector '" + source.name().text() + "' is running");
    }

    private FollowException wouldLose(String problem) {
        String slot = source.name().inSource();
        return FollowException.refusal(
                problem,
                "To remove the connector anyway, and lose the pending changes, run",
                "SELECT pg_drop_replication_slot('" + slot + "');",
                "DROP PUBLICATION " + slot + ";");
    }

    /**
     * Records the pending changes and the removal of the tables, and returns whether other tables or schemas are still
     * captured.
     */
    private boolean removeTables(LedgerWriter writer, Set<TableName> named, Set<String> schemas)
            throws IOException, SQLException {
        FollowState before = writer.position().state();
        before.followed().forEach(name -> before.table(name).choice().requireSecret(secret, name));
        List<TableName> followed = before.select(table -> table.status() != TableState.Status.REMOVED);
        boolean all = named.isEmpty() && schemas.isEmpty();
        Map<TableName, TableState> declined = decline(before, named);
        Set<TableName> removed = new TreeSet<>(all ? followed : findNamed(before, named, declined.keySet()));
        List<String> keptSchemas = all ? List.of() : schemasExcept(before, schemas);
        for (String schema : schemas) {
            followed.stream()
                    .filter(name -> before.table(name).sourceName().startsWith(schema + "."))
                    .forEach(removed::add);
        }
        boolean others = !removed.containsAll(followed) || !keptSchemas.isEmpty();
        try {
            catchUp(writer);
        } catch (FollowException e) {
            if (!others && !e.isLogLost()) {
                throw wouldLose(e.problem());
            }
            progress.warn("the last changes are not recorded: " + e.problem());
            if (all) {
                // Write nothing, because this ledger may belong to another PostgreSQL database. If the ledger is the
                // right one, the next connector that starts on it detects the gap.
                return false;
            }
        }
        writer.flush();
        FollowState state = FollowSetup.takeOver(source, writer, progress, writer.state())
                .with(declined)
                .withSchemas(keptSchemas);
        recordRemoval(writer, state, removed, others);
        return others;
    }

    /**
     * Resolves the user's names to captured tables. It ignores names that were already removed, and the
     * {@code declined} ones, whose tables were never captured.
     */
    private Collection<TableName> findNamed(FollowState state, Set<TableName> named, Set<TableName> declined)
            throws IOException, SQLException {
        List<TableName> repeated = state.select(table -> table.status() == TableState.Status.REMOVED);
        return FollowCheck.findFollowed(
                source,
                state,
                named.stream()
                        .filter(name -> state.find(name) != null || !repeated.contains(name))
                        .filter(name -> !declined.contains(name))
                        .toList());
    }

    private static List<String> schemasExcept(FollowState state, Set<String> removed) {
        List<String> kept = new ArrayList<>(state.schemas());
        for (String schema : removed) {
            if (!kept.remove(schema)) {
                throw new UsageException(
                        "the schema " + schema + " is not captured; the connector has " + state.schemas());
            }
        }
        return kept;
    }

    /**
     * Marks the tables as removed in the ledger, and records the gap. If the connector continues, the tables are also
     * taken out of the publication.
     *
     * @param others whether the connector continues with other tables or schemas, and so keeps its slot and publication
     */
    private void recordRemoval(LedgerWriter writer, FollowState before, Set<TableName> removed, boolean others)
            throws IOException, SQLException {
        FollowState state = others ? before : before.without(FollowOption.AUTHORS);
        for (TableName table : removed) {
            if (others) {
                new Publication(source).remove(state.table(table).membership());
            }
            state = state.with(table, state.table(table).ended(TableState.Status.REMOVED));
        }
        if (others && removed.isEmpty()) {
            writer.store(state);
        } else if (!state.equals(writer.position().state())) {
            writer.recordGap(
                    (others ? writer.position() : writer.position().restartedAt(0)).with(state),
                    "stopped following " + removed);
        }
    }

    /**
     * Returns a {@code REMOVED} state for each named table that is in a captured schema, but has not been added yet.
     * Storing these states keeps {@code --schema} from adding the tables later.
     */
    private Map<TableName, TableState> decline(FollowState state, Set<TableName> named)
            throws IOException, SQLException {
        SchemaTables schemas = new SchemaTables(source);
        Map<String, TableName> unknown = new HashMap<>();
        named.stream()
                .filter(name -> !state.tables().containsKey(name) && !state.hasUnbound(name.toString()))
                .forEach(name -> unknown.put(name.toString(), name));
        Map<TableName, TableState> declined = new TreeMap<>();
        List<SchemaTables.Found> waiting = SchemaTables.wanted(state, schemas.find(state));
        for (SourceTable table : schemas.describe(waiting).values()) {
            TableName name = unknown.get(table.name());
            if (name != null) {
                TableState never = TableState.admitted(table, false, ColumnChoice.ALL, null, Doubt.Cause.COPY);
                declined.put(name, never.boundTo(never.oids(), 0).ended(TableState.Status.REMOVED));
            }
        }
        return declined;
    }

    private void catchUp(LedgerWriter writer) throws IOException, SQLException {
        Position position = writer.position();
        if (position.lsn() == 0) {
            return;
        }
        Source.Identity identity = source.identity();
        FollowSetup.requireLog(source, true, identity, position);
        writer.store(
                FollowSetup.takeOver(source, writer, progress, position.state()).with(identity));
        new Connector(server, Selection.of(secret), true, false, false, progress).drain(source, writer);
    }
}
