package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Makes both databases ready, and decides which tables need a comparison. It checks the tables before it publishes one. */
record FollowSetup(Source source, RemoteDatabase server, LedgerWriter writer, FollowProgress progress) {

    /**
     * Stores a position from which the follower can go on, and returns all followed tables.
     *
     * @param named for each table of the command, whether it is an outbox
     * @param lostLog why a repair must give up the slot, or null
     */
    List<SourceTable> prepare(Map<TableName, Boolean> named, boolean repair, @Nullable String lostLog)
            throws IOException, SQLException {
        source.requireSettings();
        Source.Identity identity = source.identity();
        Publication publication = new Publication(source);
        Position position = writer.hasPosition()
                ? writer.position()
                : Position.beforeSlot(new FollowState(identity, 1, 0, Map.of(), List.of()));
        FollowState old = position.state();
        if (lostLog == null) {
            requireLog(identity, position);
        }
        Map<TableName, Boolean> events = new TreeMap<>(named);
        old.followed().forEach(name -> events.putIfAbsent(name, old.table(name).events()));
        if (events.isEmpty()) {
            throw new UsageException("name the tables to follow with --table or --events");
        }
        SourceCatalog catalog = new SourceCatalog(source);
        List<SourceTable> tables = catalog.read(events.keySet());
        List<String> gaps = findGaps(old, tables, repair);
        new LedgerTables(server, source.name()).prepare(events, old.tables().keySet());
        publication.publish(tables);
        if (tables.stream().anyMatch(table -> table.membership().isEmpty())) {
            tables = catalog.read(events.keySet());
        }

        FollowState state = new FollowState(identity, old.epoch(), publication.oid(), old.tables(), old.incidents());
        for (SourceTable table : tables) {
            state = plan(state, table, events.getOrDefault(table.name(), false), repair);
        }
        if (lostLog != null) {
            source.dropSlot();
            writer.recordGap(Position.beforeSlot(state), lostLog);
        } else if (gaps.isEmpty()) {
            writer.store(position.with(state));
        } else {
            writer.recordGap(position.with(state), String.join("; ", gaps));
        }
        return tables;
    }

    /** The position is stored before the slot is made. So a slot without one has served another ledger. */
    void requireLog(Source.Identity identity, Position position) throws SQLException {
        if (!writer.hasPosition() && source.slot() != null) {
            throw FollowException.lostLog("the slot " + source.name().inSource()
                    + " exists, but this ledger has never read it (a second ledger needs its own --name)");
        }
        if (position.lsn() != 0) {
            source.requireHistory(identity, position);
            source.requireSlot(source.name().inSource(), position.lsn());
            new Publication(source).requireSame(position.state());
        }
    }

    private List<String> findGaps(FollowState state, List<SourceTable> tables, boolean repair) throws IOException {
        List<String> gaps = new ArrayList<>();
        for (SourceTable table : tables) {
            FollowState.Table known = state.tables().get(table.name());
            String gap = known == null || known.status() == FollowState.Status.REMOVED ? null : gap(known, table);
            if (gap != null && !repair) {
                throw FollowException.needsRepair(gap);
            } else if (gap != null) {
                gaps.add(gap);
            }
            if (known == null || known.status() == FollowState.Status.REMOVED || gap != null) {
                requireNothingErasedUnderOtherNames(state, table);
            }
            if (known != null && !known.key().equals(table.key())) {
                RowKey erased = TableRepair.findErased(writer, table.name());
                if (erased != null) {
                    throw TableRepair.wouldComeBack(erased, known.events(), "under the new key");
                }
            }
        }
        return gaps;
    }

    /** The follower copies a table again if it was renamed or became a partition. Its keys may have changed. */
    private void requireNothingErasedUnderOtherNames(FollowState state, SourceTable table) throws IOException {
        for (TableName name : state.tables().keySet()) {
            FollowState.Table former = state.table(name);
            boolean same = !name.equals(table.name()) && !Collections.disjoint(former.oids(), table.members());
            RowKey erased = same ? TableRepair.findErased(writer, name) : null;
            if (erased != null) {
                throw TableRepair.wouldComeBack(erased, former.events(), "under the new name " + table.name());
            }
        }
    }

    /** Why the log does not continue the records of a table, or null. */
    static @Nullable String gap(FollowState.Table known, SourceTable table) {
        if (!known.membership().equals(table.membership())) {
            return table.name() + " was replaced or its publication was altered, so the log may lack changes";
        }
        return known.key().equals(table.key()) || known.status() == FollowState.Status.REPAIR
                ? null
                : "the key of " + table.name() + " was redefined with other columns or types";
    }

    private FollowState plan(FollowState state, SourceTable table, boolean events, boolean repair) {
        TableName name = table.name();
        if (!table.omitted().isEmpty()) {
            progress.warnOnce("the records of " + name + " lack the generated columns " + table.omitted()
                    + ", which PostgreSQL's log leaves out");
        }
        FollowState.Table known = state.tables().get(name);
        if (known == null || known.status() == FollowState.Status.REMOVED) {
            progress.note(name + " has the key " + table.key().columns() + ". Keys can never be erased");
            return state.with(table, events, table.key(), FollowState.Status.NEW);
        }
        if (repair) {
            // The old key stays until the comparison, for the changes that the log still has from its time.
            return state.with(table, events, known.key(), FollowState.Status.REPAIR);
        }
        return known.fingerprint().equals(table.fingerprint()) ? state : state.marked(name, FollowState.Status.CHANGED);
    }
}
