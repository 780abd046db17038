package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.output.ErrorReport;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Stops following tables. It first records the changes that wait in the slot, and then a gap. */
record FollowRemoval(Source source, RemoteDatabase server, FollowProgress progress) {

    /** Removes the named tables, or without any all of them. Returns a sentence for the user. */
    String run(Set<TableName> named) throws SQLException {
        String slot = source.name().inSource();
        progress.await(source::tryLock, true, "the follower '" + source.name().text() + "' is running");
        progress.awaitSlot(source, true);
        try {
            LedgerWriter writer = new LedgerWriter(server, source.name(), progress);
            if (!writer.hasPosition() && source.slot() != null) {
                throw wouldLose("this ledger has never read the slot " + slot);
            }
            if (writer.hasPosition() && removeTables(writer, named)) {
                return "Stopped following " + named + ". The records stay";
            }
        } catch (IOException e) {
            throw wouldLose(ErrorReport.text(e));
        }
        Publication publication = new Publication(source);
        if (source.slot() == null && publication.oid() == 0) {
            return "PostgreSQL has no slot or publication " + slot;
        }
        progress.awaitSlot(source, true);
        source.dropSlot();
        publication.drop();
        return "Removed the slot and the publication " + slot + ". The records stay";
    }

    private FollowException wouldLose(String problem) {
        String slot = source.name().inSource();
        return FollowException.refusal(
                problem,
                "To end the follower all the same, and lose the changes that wait, run",
                "SELECT pg_drop_replication_slot('" + slot + "');",
                "DROP PUBLICATION " + slot + ";");
    }

    /** Returns whether other tables are still followed. */
    private boolean removeTables(LedgerWriter writer, Set<TableName> named) throws IOException, SQLException {
        List<TableName> followed = writer.position().state().followed();
        FollowCheck.requireFollowed(named, writer.position().state().tables().keySet());
        Collection<TableName> removed = named.isEmpty() ? followed : named;
        boolean others = !removed.containsAll(followed);
        try {
            catchUp(writer);
        } catch (FollowException e) {
            if (!others && !e.isLogLost()) {
                throw wouldLose(e.problem());
            }
            progress.warn("the last changes are not recorded: " + e.problem());
            if (named.isEmpty()) {
                // The ledger may belong to another source. If not, its next follower finds the gap.
                return false;
            }
        }
        writer.flush();
        FollowState state = writer.position().state();
        for (TableName table : removed) {
            if (others) {
                new Publication(source).remove(state.table(table).membership());
            }
            state = state.marked(table, FollowState.Status.REMOVED);
        }
        if (!state.equals(writer.position().state())) {
            writer.recordGap(
                    others ? writer.position().with(state) : Position.beforeSlot(state),
                    "stopped following " + removed);
        }
        return others;
    }

    private void catchUp(LedgerWriter writer) throws IOException, SQLException {
        Position position = writer.position();
        if (position.lsn() == 0) {
            return;
        }
        Source.Identity identity = source.identity();
        new FollowSetup(source, server, writer, progress).requireLog(identity, position);
        FollowState old = position.state();
        writer.store(position.with(
                new FollowState(identity, old.epoch(), old.publication(), old.tables(), old.incidents())));
        List<SourceTable> tables = new ArrayList<>();
        for (TableName name : old.followed()) {
            tables.add(describe(name, old.table(name)));
        }
        new Follower(server, Map.of(), true, false, progress).stream(source, writer, tables, source.endOfLog());
    }

    private SourceTable describe(TableName name, FollowState.Table known) throws IOException, SQLException {
        long oid = known.oids().get(0);
        // The log describes the rows by itself. Assuming partitions keeps a moved row erased.
        SourceTable gone =
                new SourceTable(name, "", oid, true, Set.of(), List.of(), List.of(), known.key(), false, "", "");
        try {
            SourceTable found = new SourceCatalog(source).read(List.of(name)).get(0);
            return found.oid() == oid ? found : gone;
        } catch (FollowException refused) {
            return gone;
        }
    }
}
