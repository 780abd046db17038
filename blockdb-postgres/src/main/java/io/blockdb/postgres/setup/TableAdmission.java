package io.blockdb.postgres.setup;

import io.blockdb.base.TableName;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.columns.SourceColumn;
import io.blockdb.postgres.compare.TableRepair;
import io.blockdb.postgres.ledger.LedgerTables;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.FollowedTables;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds tables to a follower: those that the command names, those of its schemas, and those that take over the name of a
 * followed one. It checks a table before it publishes it, because PostgreSQL refuses the updates of a published table
 * without a key.
 *
 * <p>An admitted table is in doubt, and its comparison is the initial load. The stream need not stop for that.
 */
public final class TableAdmission {

    /** Publishing waits behind a migration or a vacuum of the table, and the stream would wait too. */
    private static final int LOCK_MILLIS = 100;

    private final Source source;
    private final SourceCatalog catalog;
    private final SchemaTables schemas;
    private final LedgerServer server;
    private final LedgerWriter writer;
    private final Selection selection;
    private final FollowProgress progress;

    /**
     * The new tables whose predecessors have erased records. Finding one reads a whole table, so it is repeated rarely.
     */
    private final Set<Long> barred = new HashSet<>();

    private final Interval barPeriod = new Interval(Duration.ofMinutes(5));

    private boolean recommended;

    /** @param cause {@code COPY}, or {@code GAP} if it continues the records of a dropped table */
    private record Candidate(SourceTable table, boolean events, ColumnChoice choice, Doubt.Cause cause) {}

    public TableAdmission(
            Source source, LedgerServer server, LedgerWriter writer, Selection selection, FollowProgress progress) {
        this.source = source;
        this.catalog = new SourceCatalog(source);
        this.schemas = new SchemaTables(source);
        this.server = server;
        this.writer = writer;
        this.selection = selection;
        this.progress = progress;
    }

    /** The choices of columns that an earlier database has left for a new follower. */
    Map<TableName, TableState> inheritedChoices() throws IOException {
        return FollowedTables.choices(server.now(), source.name().position());
    }

    /**
     * Applies the command's options, and returns the state for the caller to store. A table may be named by any name
     * that it has had, so the options of a service stay valid through renames and drops.
     */
    FollowState admitNamed(FollowState stored) throws IOException, SQLException {
        Set<String> newSchemas = new TreeSet<>(selection.schemas());
        stored.schemas().forEach(newSchemas::remove);
        if (!newSchemas.isEmpty()) {
            schemas.requireSchemas(newSchemas);
        }
        FollowState state = stored.withSchemas(Stream.concat(stored.schemas().stream(), newSchemas.stream())
                        .toList())
                .withOptions(selection.options());
        Map<TableName, Boolean> named = selection.named();
        Map<TableName, SourceTable> found =
                catalog.readNamed(Stream.concat(named.keySet().stream(), selection.chosen().stream())
                        .toList());
        Map<TableName, Boolean> events = new TreeMap<>();
        state.followed().forEach(name -> events.put(name, state.table(name).events()));
        Map<TableName, Candidate> candidates = new TreeMap<>();
        Map<TableName, TableState> changed = new TreeMap<>();
        List<FollowException> refusals = new ArrayList<>();
        Set<TableName> mentioned = new TreeSet<>(named.keySet());
        mentioned.addAll(selection.chosen());
        for (TableName given : mentioned) {
            SourceTable table = found.get(given);
            TableName known = findKnown(state, given, table);
            if (known != null) {
                TableState old = state.table(known);
                events.put(known, named.getOrDefault(given, old.events()));
                TableState next = withChosenColumns(given, known, old, table);
                if (next != null) {
                    changed.put(known, next);
                }
            } else if (!named.containsKey(given)
                    && state.schemas().stream()
                            .noneMatch(schema -> given.toString().startsWith(schema + "."))) {
                throw new UsageException(
                        "columns are chosen for " + given + ", which is not captured. Add --table " + given);
            } else if (table == null || table.problem() != null) {
                refusals.add(table == null ? catalog.missing(given) : Objects.requireNonNull(table.problem()));
            } else {
                TableName name = freeName(state.with(changed), given);
                TableState former = state.tables().get(name);
                boolean copied = former != null && former.wasPublished();
                SourceDefinition definition = table.definition();
                ColumnChoice choice =
                        choose(given, inheritedByName(state, table), definition.numberedColumns(), definition, copied);
                if (!named.containsKey(given)
                        && (wasRemoved(state, table.oid()) || state.hasUnbound(table.name()))
                        && newSchemas.isEmpty()
                        && choice.hidesSameAs(inheritedByName(state, table))) {
                    continue; // The old options of a service do not undo a removal.
                }
                requireCertain(state, table, choice);
                // The table cannot wait like others of its schema, because only its state would remember the choice.
                FollowException objection = named.containsKey(given)
                        ? schemas.objectionToNamed(state, table, choice)
                        : SchemaTables.objection(state, table, choice);
                if (objection != null) {
                    refusals.add(objection);
                }
                candidates.put(name, new Candidate(table, named.getOrDefault(given, false), choice, Doubt.Cause.COPY));
            }
        }
        if (!refusals.isEmpty()) {
            throw FollowException.all(refusals);
        }
        FollowState chosen = state.with(changed);
        chosen.select(table -> table.status() != TableState.Status.REMOVED)
                .forEach(name -> chosen.table(name).choice().requireSecret(selection.secret(), name));
        if (!newSchemas.isEmpty()) {
            addTablesOf(newSchemas, chosen, candidates);
        }
        candidates.forEach((name, candidate) -> events.put(name, candidate.events()));
        if (events.isEmpty()
                && chosen.schemas().isEmpty()
                && chosen.select(table -> table.status() == TableState.Status.DROPPED)
                        .isEmpty()) {
            throw new UsageException("name the tables to capture with --schema, --table or --events");
        }
        if (!candidates.isEmpty()) {
            requireDisjoint(chosen, candidates.values());
        }
        return admit(chosen, candidates, events);
    }

    /**
     * Applies the command's choice of columns to a table that the follower knows. Returns null if that changes nothing.
     *
     * @param given its name in the command
     * @param known its name in the ledger
     * @param table the table of PostgreSQL that has the given name now; null if there is none
     */
    private @Nullable TableState withChosenColumns(
            TableName given, TableName known, TableState old, @Nullable SourceTable table) {
        SourceDefinition definition = table != null && table.oid() == old.oid() ? table.definition() : old.definition();
        ColumnChoice choice = choose(given, old.choice(), columnsWithSuccessor(definition, table), definition, true);
        if (choice.hidesSameAs(old.choice())) {
            return choice.undecided().equals(old.choice().undecided()) ? null : old.with(choice);
        }
        progress.note("the new choice of columns changes the current records of '" + known
                + "'. Earlier values stay until you erase them");
        if (table != null) {
            progress.warnOfLostColumns(
                    old, table, old.with(choice).choiceFor(table), selection.excludedOf(table.name()));
        }
        long since = MigrationWatcher.since(writer.position());
        boolean followed = old.status() == TableState.Status.FOLLOWED;
        return (followed ? old.doubted(Doubt.Cause.COLUMNS, since) : old).with(choice);
    }

    /**
     * Adds the present tables of schemas that were not followed before, also those that were once removed. The first
     * poll reports the ones that must wait.
     */
    private void addTablesOf(Set<String> added, FollowState state, Map<TableName, Candidate> candidates)
            throws IOException, SQLException {
        Set<Long> named = new HashSet<>();
        // A table must also wait if it looks like one for which this command chooses columns.
        Map<TableName, TableState> planned = new TreeMap<>();
        candidates.forEach((name, each) -> {
            named.add(each.table().oid());
            planned.put(name, TableState.admitted(each.table(), each.events(), each.choice(), null, each.cause()));
        });
        FollowState all = state.with(planned);
        List<SchemaTables.Found> found = schemas.find(state).stream()
                .filter(table -> added.contains(table.schema()) && !named.contains(table.oid()))
                .filter(table -> !isSuccessor(state, table.name()))
                .toList();
        for (SourceTable table : schemas.describe(found).values()) {
            if (SchemaTables.objection(all, table, inheritedByName(state, table)) == null) {
                addCandidate(state, table, candidates);
            }
        }
    }

    private void addCandidate(FollowState state, SourceTable table, Map<TableName, Candidate> candidates) {
        TableName name = freeName(state, TableName.of(table.name()));
        TableState former = state.tables().get(name);
        ColumnChoice choice = inheritedByName(state, table);
        requireCertain(state, table, choice);
        choice.requireSecret(selection.secret(), name);
        candidates.putIfAbsent(name, new Candidate(table, former != null && former.events(), choice, Doubt.Cause.COPY));
    }

    /** The removed table that this one is, or whose name it has. */
    private static Optional<TableState> findFormer(FollowState state, SourceTable table) {
        return Stream.concat(
                        state.select(former -> former.oid() == table.oid()).stream(),
                        state.select(former -> former.names().contains(table.name())).stream())
                .findFirst()
                .map(state::table);
    }

    private static ColumnChoice inheritedByName(FollowState state, SourceTable table) {
        return findFormer(state, table).map(former -> former.choiceFor(table)).orElse(ColumnChoice.ALL);
    }

    /** Refuses a choice that is in doubt, if the table has only inherited it. */
    private static void requireCertain(FollowState state, SourceTable table, ColumnChoice choice) {
        FollowException objection = findFormer(state, table)
                .filter(former -> former.choice().hidesSameAs(choice))
                .map(former -> former.objectionTo(table))
                .orElse(null);
        if (objection != null) {
            throw FollowException.refusal(
                    table.name() + " needs a new choice of columns: " + objection.problem(),
                    "Give their current names in --exclude or --columns");
        }
    }

    private static boolean isSuccessor(FollowState state, String name) {
        return !SchemaTables.predecessors(state, name).isEmpty();
    }

    /** The followed or dropped table that a name means: the one that has it now, or else one that had it. */
    private static @Nullable TableName findKnown(FollowState state, TableName given, @Nullable SourceTable holder) {
        return Stream.concat(
                        state.followed().stream()
                                .filter(name ->
                                        holder != null && state.table(name).oid() == holder.oid()),
                        state
                                .select(table -> table.status() != TableState.Status.REMOVED
                                        && table.names().contains(given.toString())
                                        && (holder == null || !wasRemoved(state, holder.oid())))
                                .stream())
                .findFirst()
                .orElse(holder == null ? state.find(given) : null);
    }

    private static boolean wasRemoved(FollowState state, long oid) {
        return !state.select(table -> table.status() == TableState.Status.REMOVED && table.oid() == oid)
                .isEmpty();
    }

    /**
     * The columns of a known table, and the further ones of the table that has taken its name and will inherit its
     * choice.
     */
    private static List<SourceColumn> columnsWithSuccessor(SourceDefinition definition, @Nullable SourceTable holder) {
        List<SourceColumn> columns = new ArrayList<>(definition.numberedColumns());
        for (SourceDefinition.Column column : holder == null
                ? List.<SourceDefinition.Column>of()
                : holder.definition().columns()) {
            if (definition.columns().stream().noneMatch(own -> own.name().equals(column.name()))) {
                columns.add(new SourceColumn(SourceColumn.NO_NUMBER, column.name()));
            }
        }
        return columns;
    }

    private ColumnChoice choose(
            TableName given,
            ColumnChoice stored,
            List<SourceColumn> columns,
            SourceDefinition definition,
            boolean copied) {
        return selection.chosen().contains(given)
                ? selection.choose(given, stored, columns, definition.key(), copied)
                : stored;
    }

    /** The name itself, unless another table has its records there. Then {@code NAME_2}, and so on. */
    private static TableName freeName(FollowState state, TableName wanted) {
        TableState holder = state.tables().get(wanted);
        return holder == null || holder.status() == TableState.Status.REMOVED
                ? wanted
                : numbered(state, wanted.toString());
    }

    private static TableName numbered(FollowState state, String name) {
        return IntStream.iterate(2, number -> number + 1)
                .mapToObj(number -> TableName.of(name + "_" + number))
                .filter(free -> !state.tables().containsKey(free))
                .findFirst()
                .orElseThrow();
    }

    private void requireDisjoint(FollowState state, Collection<Candidate> candidates) throws IOException, SQLException {
        Map<Long, String> owners = new HashMap<>();
        catalog.read(state.oids(state.followed()))
                .tables()
                .values()
                .forEach(table -> table.members().forEach(member -> owners.put(member, table.name())));
        for (Candidate candidate : candidates) {
            String name = candidate.table().name();
            for (long member : candidate.table().members()) {
                String other = owners.put(member, name);
                if (other != null) {
                    throw FollowException.refusal(
                            "one of " + other + " and " + name + " is a partition of the other",
                            "Follow only one of them");
                }
            }
        }
    }

    /**
     * Admits each table that has taken over a name of a followed one, and each new table of the schemas. One that
     * cannot be followed yet stops nothing, and is tried again. Returns whether the state has changed.
     *
     * @param watcher has just read all definitions, so the stored names are the present ones
     */
    public boolean admitNew(MigrationWatcher watcher) throws IOException, SQLException {
        FollowState start = writer.state();
        Set<String> vacated = new TreeSet<>();
        start.select(table -> table.status() != TableState.Status.REMOVED)
                .forEach(name -> vacated.addAll(start.table(name).names()));
        // A dropped table keeps its name until the log has no more of its changes.
        start.followed().forEach(name -> vacated.remove(start.table(name).sourceName()));
        Set<Long> successors = new TreeSet<>(
                vacated.isEmpty() ? List.of() : catalog.resolve(vacated).values());
        successors.removeIf(oid -> watcher.nameOf(oid) != null || wasRemoved(start, oid));
        // A view under the former name is the usual way to rename a table while the application runs.
        successors.removeAll(schemas.viewsAmong(successors));
        Set<Long> oids = new TreeSet<>(successors);
        if (!start.schemas().isEmpty()) {
            SchemaTables.wanted(start, schemas.find(start)).stream()
                    .filter(table -> !isSuccessor(start, table.name()))
                    .forEach(table -> oids.add(table.oid()));
        }
        if (barPeriod.isDue()) {
            barred.clear();
        }
        int waiting = oids.size();
        oids.removeAll(barred);
        int admitted = 0;
        for (SourceTable table : oids.isEmpty()
                ? List.<SourceTable>of()
                : catalog.read(oids).tables().values()) {
            if (attempt(table, successors.contains(table.oid()))) {
                admitted++;
            } else {
                writer.storeWaiting(table.name());
            }
        }
        progress.waitingTables(waiting - admitted);
        return admitted > 0;
    }

    private boolean attempt(SourceTable table, boolean successor) throws IOException, SQLException {
        boolean admitted = false;
        source.sql().execute("SET lock_timeout = " + LOCK_MILLIS);
        try {
            admitted = successor ? admitSuccessor(table) : admitOfSchema(table);
        } catch (FollowException e) {
            progress.warnOnce("the table " + table.name() + " is not captured yet: " + e.withStatements());
        } catch (SQLException e) {
            // It is locked, or was dropped or renamed a moment ago.
            if (!String.valueOf(e.getSQLState()).matches(SqlSession.LOCK_NOT_AVAILABLE + "|42P01")) {
                throw e;
            }
            progress.warn("the table " + table.name() + " is not captured yet, because it is locked or being altered");
        }
        source.sql().execute("SET lock_timeout = 0");
        return admitted;
    }

    private boolean admitOfSchema(SourceTable table) throws IOException, SQLException {
        FollowState state = writer.state();
        FollowException objection = SchemaTables.objection(state, table, inheritedByName(state, table));
        if (objection != null) {
            throw objection;
        }
        Map<TableName, Candidate> candidates = new TreeMap<>();
        addCandidate(state, table, candidates);
        if (table.partitioned()) {
            requireDisjoint(state, candidates.values());
        }
        Map<TableName, Boolean> events = new TreeMap<>();
        candidates.forEach((name, candidate) -> events.put(name, candidate.events()));
        writer.store(admit(state, candidates, events));
        return true;
    }

    private boolean admitSuccessor(SourceTable table) throws IOException, SQLException {
        FollowState state = writer.state();
        TableName predecessor = SchemaTables.predecessors(state, table.name()).stream()
                .min(Comparator.comparing((TableName name) -> state.table(name).status() != TableState.Status.DROPPED)
                        .thenComparing(name -> state.table(name).names().indexOf(table.name())))
                .orElse(null);
        if (predecessor == null) {
            return false; // It was renamed again a moment ago.
        } else if (table.problem() != null) {
            throw table.problem();
        }
        TableState former = state.table(predecessor);
        boolean bySchema =
                state.schemas().stream().anyMatch(schema -> table.name().startsWith(schema + "."))
                        && selection.named().keySet().stream()
                                .noneMatch(name -> name.toString().equals(table.name()));
        FollowException objection = former.objectionTo(table);
        if (objection == null && bySchema) {
            objection = SchemaTables.objection(state, table, former.choiceFor(table));
        }
        if (objection != null) {
            throw objection;
        }
        boolean continues = former.status() == TableState.Status.DROPPED;
        // Such a table is usually a copy. Its comparison could not see the erased records of the other ledger table.
        RowKey erased = continues ? null : writer.findErased(predecessor);
        if (erased != null) {
            barred.add(table.oid());
            throw TableRepair.wouldComeBack(erased, former.events(), "in the new table " + table.name());
        }
        TableName name = continues ? predecessor : numbered(state, table.name());
        Candidate candidate = new Candidate(
                table,
                former.events(),
                state.has(FollowOption.NEW_SECRETS_WAIT) ? former.cautiousChoiceFor(table) : former.choiceFor(table),
                continues ? Doubt.Cause.GAP : Doubt.Cause.COPY);
        FollowState next = admit(state, Map.of(name, candidate), Map.of(name, former.events()));
        if (continues) {
            writer.recordGap(
                    writer.position().with(next),
                    table.name() + " was replaced, and the log lacks the first changes of the new table");
        } else {
            writer.store(next);
            progress.note("a new table has the name " + table.name() + ". Its records go to '" + name + "'");
        }
        return true;
    }

    /** @param events for each table of the ledger that must be ready, whether it is an outbox */
    private FollowState admit(FollowState state, Map<TableName, Candidate> candidates, Map<TableName, Boolean> events)
            throws IOException, SQLException {
        for (Map.Entry<TableName, Candidate> candidate : candidates.entrySet()) {
            requireNothingErasedUnderOtherNames(
                    state, candidate.getKey(), candidate.getValue().table());
        }
        Set<TableName> own = new HashSet<>(state.select(TableState::wasPublished));
        if (writer.hasPosition()) {
            own.add(source.name().position());
        }
        new LedgerTables(server, source.name())
                .prepare(events, own, provedAmong(selection, state, events.keySet(), candidates.keySet()));
        // A schema may have no table yet, but the slot must not be older than the publication.
        if (candidates.isEmpty()
                && (state.schemas().isEmpty() || !state.followed().isEmpty())) {
            return state;
        }
        List<SourceTable> tables =
                candidates.values().stream().map(Candidate::table).toList();
        Collection<SourceTable> others =
                catalog.read(state.oids(state.followed())).tables().values();
        new Publication(source).publish(tables, others, false);
        Map<Long, SourceTable> published =
                catalog.read(tables.stream().map(SourceTable::oid).toList()).tables();
        Map<TableName, TableState> admitted = new TreeMap<>();
        candidates.forEach((name, candidate) -> {
            // The definition stays the one for which the columns were chosen. The next reading finds any difference.
            SourceTable table = candidate.table();
            // The log has no earlier rows of a table that is published only now.
            TableState first = TableState.admitted(
                    table,
                    candidate.events(),
                    table.membership() == 0
                            ? candidate.choice().settled(table.definition().numberedColumns())
                            : candidate.choice(),
                    state.tables().get(name),
                    candidate.cause());
            admitted.put(
                    name,
                    first.boundTo(
                            first.oids(),
                            published.getOrDefault(table.oid(), table).membership()));
            advise(table, candidate.choice());
            findFormer(state, table)
                    .ifPresent(former -> progress.warnOfLostColumns(
                            former, table, candidate.choice(), selection.excludedOf(table.name())));
        });
        recommendFullIdentity(candidates.values());
        return state.with(admitted);
    }

    /** The stored option concerns only new tables, so that an admin can end the proofs of one. */
    static Set<TableName> provedAmong(
            Selection selection, FollowState state, Set<TableName> all, Set<TableName> added) {
        if (selection.options().contains(FollowOption.PROVED)) {
            return all;
        }
        return state.has(FollowOption.PROVED) ? added : Set.of();
    }

    /** The follower copies a table again if it was removed or became a partition. Its keys may have changed. */
    private void requireNothingErasedUnderOtherNames(FollowState state, TableName name, SourceTable table)
            throws IOException {
        for (TableName other : state.select(
                former -> former.isUnbound(table.name()) || !Collections.disjoint(former.oids(), table.members()))) {
            RowKey erased = other.equals(name) ? null : writer.findErased(other);
            if (erased != null) {
                barred.add(table.oid());
                throw TableRepair.wouldComeBack(erased, state.table(other).events(), "under the new name " + name);
            }
        }
    }

    private void advise(SourceTable table, ColumnChoice choice) {
        SourceDefinition definition = table.definition();
        if (!table.omitted().isEmpty()) {
            progress.warn("the records of " + table.name() + " lack the generated columns " + table.omitted()
                    + ", which PostgreSQL's log leaves out");
        }
        progress.note(table.name() + " has the key " + definition.key()
                + (choice.hashesKeys() ? ". The ledger gets only its hash" : ". Keys can never be erased"));
        List<String> secrets = table.suspiciousColumns(choice);
        if (!secrets.isEmpty()) {
            progress.warn("the columns " + secrets + " of " + table.name()
                    + " may hold secrets, and are recorded in the ledger." + " --exclude and --hash-key keep them out");
        }
    }

    /**
     * An outbox gets no marks. FULL takes the place of an index that serves as the key. From PostgreSQL 18 on, it also
     * breaks the updates of a table with a virtual column.
     */
    private void recommendFullIdentity(Collection<Candidate> candidates) {
        List<SourceTable> tables = candidates.stream()
                .filter(candidate -> !candidate.events())
                .map(Candidate::table)
                .filter(table -> !table.fullIdentity()
                        && table.primaryKey()
                        && (table.omitted().isEmpty() || source.version() < SourceCatalog.GENERATED_COLUMNS_VERSION))
                .toList();
        if (!tables.isEmpty() && !recommended) {
            recommended = true;
            progress.note("after a migration, some changes will be marked as \"" + Doubt.Mark.MIGRATION.text
                    + "\". To avoid nearly all marks, at the price of more WAL, run: ALTER TABLE "
                    + tables.get(0).sqlName() + " REPLICA IDENTITY FULL;"
                    + (tables.size() > 1 || tables.get(0).partitioned()
                            ? " Do the same for each table with a primary key, and each partition"
                            : ""));
        }
    }
}
