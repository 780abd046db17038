package io.blockdb.postgres.setup;

import io.blockdb.base.TableName;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.ledger.LedgerTables;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceSettings;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects all unmet prerequisites of a connector, so that an administrator can resolve them at once. The set-up stops
 * at its first error, because each of its steps depends on the previous one. This class then checks the later steps,
 * without changing anything.
 */
public final class Prerequisites {
    private final Source source;
    private final LedgerServer server;
    private final LedgerWriter writer;
    private final Selection selection;

    /** The unmet prerequisites, in the order in which their corrective statements must run. */
    private final List<FollowException> missing = new ArrayList<>();

    private interface Requirement {
        void check() throws IOException, SQLException;
    }

    public Prerequisites(Source source, LedgerServer server, LedgerWriter writer, Selection selection) {
        this.source = source;
        this.server = server;
        this.writer = writer;
        this.selection = selection;
    }

    /** Returns the error that stopped the set-up, combined with the errors that its later steps would raise. */
    public FollowException addTo(FollowException refusal) throws IOException, SQLException {
        check(new SourceSettings(source)::require);
        check(source::requireReplicationRight);
        check(this::checkNewTables);
        // If the set-up's error repeats a problem that was found here, keep only the version found here. Its corrective
        // statement covers more tables, including those that the set-up would have added later.
        missing.addAll(
                0,
                refusal.each().stream()
                        .filter(first -> missing.stream()
                                .noneMatch(later -> first.problem().startsWith(later.problem())))
                        .toList());
        return FollowException.all(missing);
    }

    private void check(Requirement requirement) throws IOException, SQLException {
        try {
            requirement.check();
        } catch (FollowException e) {
            missing.addAll(e.each());
        }
    }

    private void checkNewTables() throws IOException, SQLException {
        FollowState state = writer.hasPosition() ? writer.state() : FollowState.first(new Source.Identity("", 0, 0));
        Map<TableName, Boolean> events = new TreeMap<>();
        state.followed().forEach(name -> events.put(name, state.table(name).events()));
        Map<TableName, SourceTable> added = new TreeMap<>();
        for (SourceTable table : findNewTables(state)) {
            FollowException problem = table.problem();
            if (problem != null) {
                missing.addAll(problem.each());
            }
            TableName name = nameInLedger(table);
            // Skip a relation whose problem no statement can correct, such as a view.
            if (name != null && (problem == null || !problem.statements().isEmpty())) {
                added.put(name, table);
                events.put(name, selection.named().getOrDefault(name, false));
            }
        }
        Set<TableName> own = new HashSet<>(state.select(TableState::wasPublished));
        if (writer.hasPosition()) {
            own.add(source.name().position());
        }
        check(() -> new LedgerTables(server, source.name())
                .requirePreparable(
                        events, own, TableAdmission.provedAmong(selection, state, events.keySet(), added.keySet())));
        check(() -> new Publication(source).requireRightToPublish(added.values()));
        if (state.withOptions(selection.options()).has(FollowOption.AUTHORS)) {
            List<Long> oids = new ArrayList<>(state.oids(state.followed()));
            added.values().forEach(table -> oids.add(table.oid()));
            new AuthorTrigger(source).requireRightToInstall(oids);
        }
    }

    /** Returns the tables that the options request, and that the connector does not have under any name. */
    private List<SourceTable> findNewTables(FollowState state) throws IOException, SQLException {
        SourceCatalog catalog = new SourceCatalog(source);
        List<TableName> named = selection.named().keySet().stream()
                .filter(name -> state.find(name) == null)
                .toList();
        Map<String, Long> oids = new TreeMap<>(
                catalog.resolve(named.stream().map(TableName::toString).toList()));
        for (TableName name : named) {
            if (!oids.containsKey(name.toString())) {
                missing.add(catalog.missing(name));
            }
        }
        for (SchemaTables.Found table : new SchemaTables(source).find(state)) {
            boolean asked = state.schemas().contains(table.schema())
                    ? !table.removed()
                    : selection.schemas().contains(table.schema());
            if (asked && SchemaTables.predecessors(state, table.name()).isEmpty()) {
                oids.put(table.name(), table.oid());
            }
        }
        oids.values().removeAll(state.oids(state.followed()));
        return List.copyOf(catalog.read(oids.values()).tables().values());
    }

    private @Nullable TableName nameInLedger(SourceTable table) {
        try {
            return TableNames.parseWritable(table.name());
        } catch (UsageException invalid) {
            missing.add(FollowException.refusal(String.valueOf(invalid.getMessage()), "Rename it in PostgreSQL"));
            return null;
        }
    }
}
