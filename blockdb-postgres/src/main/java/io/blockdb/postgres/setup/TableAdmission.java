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
 * Adds tables to a connector: those that the command names, new tables in its schemas, and <i>successors</i>, which
 * take over the name of a captured table. Each table is validated before it is published, because PostgreSQL rejects
 * updates of a published table without a key.
 *
 * <p>An added table starts in doubt, and its table comparison is the initial load. Replication continues meanwhile.
 */
public final class TableAdmission {

    /**
     * The {@code lock_timeout} for adding a table to the publication. The statement would otherwise wait for a
     * migration or vacuum of the table, and stall the stream.
     */
    private static final int LOCK_MILLIS = 100;

    private final Source source;
    private final SourceCatalog catalog;
    private final SchemaTables schemas;
    private final LedgerServer server;
    private final LedgerWriter writer;
    private final Selection selection;
    private final FollowProgress progress;

    /**
     * The OIDs of new tables that cannot be added, because their initial load could bring back rows that were erased in
     * another ledger table. That check scans a whole ledger table, so it is repeated only every few minutes.
     */
    private final Set<Long> blockedByErasures = new HashSet<>();

    private final Interval erasureRecheckPeriod = new Interval(Duration.ofMinutes(5));

    private boolean recommended;

    /**
     * A table that is about to be added.
     *
     * @param cause why it starts in doubt: {@code COPY}, or {@code GAP} if it continues the records of a dropped table
     */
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

    /**
     * Returns the column selections that were imported from an earlier BlockDB database, for a connector's first start.
     */
    Map<TableName, TableState> inheritedChoices() throws IOException {
        return FollowedTables.choices(server.now(), source.name().position());
    }

    /**
     * Applies the command's table and column options, and returns the new state for the caller to store. A table may be
     * given by any name that it has had, so a service's options stay valid through renames and drops.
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
                    continue; // Column options left in a service's command do not undo a removal.
                }
                requireCertain(state, table, choice);
                // Fail instead of postponing the table, as --schema does for other tables. A postponed table has no
                // stored state, so its column selection would be lost.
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
     * Applies the command's column options to a table that the connector already has. Returns its new state, or null if
     * nothing changes.
     *
     * @param given the table's name in the command
     * @param known the table's name in the ledger
     * @param table the PostgreSQL table that has the given name now; null if there is none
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
     * Adds the existing tables of newly captured schemas to the candidates, including tables that were once removed.
     * Tables that cannot be added without an operator are skipped, and the first catalog poll reports them.
     */
    private void addTablesOf(Set<String> added, FollowState state, Map<TableName, Candidate> candidates)
            throws IOException, SQLException {
        Set<Long> named = new HashSet<>();
        // Include this command's own candidates, so that a table is also postponed if it looks like a copy of a table
        // whose columns this command excludes.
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

    /**
     * Returns the stored state from which a table that is being added inherits its column selection: that of a former
     * table with the same OID, or else with the same name.
     */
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

    /**
     * Throws if a table has only inherited its column selection from a former table, and it is unclear which of the new
     * columns that selection means.
     */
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

    /**
     * Resolves a table name in the command to a captured or dropped ledger table, or returns null. It prefers the
     * ledger table whose PostgreSQL table has that name now, over one whose PostgreSQL table used to have it.
     */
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
     * Returns the columns that {@code --columns} and {@code --exclude} may name for a captured table. These include the
     * columns of a PostgreSQL table that has taken over the captured table's name, because that successor will inherit
     * the column selection.
     *
     * @param definition the captured table's definition
     * @param holder the PostgreSQL table that has the name now; null if there is none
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

    /**
     * Returns the ledger name for a new table: the wanted name, or {@code NAME_2}, {@code NAME_3} and so on if another
     * table's records are stored under it.
     */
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
     * Adds each table that has taken over a name of a captured table, and each new table in the captured schemas. A
     * table that cannot be added yet blocks nothing, and is retried later. Returns whether any table was added.
     *
     * @param watcher a watcher that has just read all definitions, so that the stored names are current
     */
    public boolean admitNew(MigrationWatcher watcher) throws IOException, SQLException {
        FollowState start = writer.state();
        Set<String> vacated = new TreeSet<>();
        start.select(table -> table.status() != TableState.Status.REMOVED)
                .forEach(name -> vacated.addAll(start.table(name).names()));
        // A dropped table keeps its name until the stream has delivered its last change.
        start.followed().forEach(name -> vacated.remove(start.table(name).sourceName()));
        Set<Long> successors = new TreeSet<>(
                vacated.isEmpty() ? List.of() : catalog.resolve(vacated).values());
        successors.removeIf(oid -> watcher.nameOf(oid) != null || wasRemoved(start, oid));
        // Ignore views: a view under the former name is the usual way to rename a table while the application runs.
        successors.removeAll(schemas.viewsAmong(successors));
        Set<Long> oids = new TreeSet<>(successors);
        if (!start.schemas().isEmpty()) {
            SchemaTables.wanted(start, schemas.find(start)).stream()
                    .filter(table -> !isSuccessor(start, table.name()))
                    .forEach(table -> oids.add(table.oid()));
        }
        if (erasureRecheckPeriod.isDue()) {
            blockedByErasures.clear();
        }
        int waiting = oids.size();
        oids.removeAll(blockedByErasures);
        int admitted = 0;
        for (SourceTable table : oids.isEmpty()
                ? List.<SourceTable>of()
                : catalog.read(oids).tables().values()) {
            if (tryAdmit(table, successors.contains(table.oid()))) {
                admitted++;
            } else {
                writer.storeWaiting(table.name());
            }
        }
        progress.waitingTables(waiting - admitted);
        return admitted > 0;
    }

    private boolean tryAdmit(SourceTable table, boolean successor) throws IOException, SQLException {
        boolean admitted = false;
        source.sql().execute("SET lock_timeout = " + LOCK_MILLIS);
        try {
            admitted = successor ? admitSuccessor(table) : admitOfSchema(table);
        } catch (FollowException e) {
            progress.warnOnce("the table " + table.name() + " is not captured yet: " + e.withStatements());
        } catch (SQLException e) {
            // Retry later if the table is locked, or was dropped or renamed a moment ago.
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
                        .thenComparingInt(name -> state.table(name).names().indexOf(table.name())))
                .orElse(null);
        if (predecessor == null) {
            return false; // The table was renamed again since its name was looked up.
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
        // A table that takes over the name of a renamed table is usually a copy of that table. Its initial load goes to
        // another ledger table, and would bring erased rows back.
        RowKey erased = continues ? null : writer.findErased(predecessor);
        if (erased != null) {
            blockedByErasures.add(table.oid());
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

    /**
     * Creates the candidates' ledger tables, adds the candidates to the publication, and returns the state with them
     * for the caller to store.
     *
     * @param events the ledger tables that must exist, each mapped to whether it is an outbox
     */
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
        // With no table to add, continue only if a schema is captured but no table is. The empty publication must then
        // be created, because it must be older than the slot.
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
            // Store the definition for which the columns were selected, not the one just read. The next catalog read
            // detects any difference.
            SourceTable table = candidate.table();
            // If the table was only just published, the stream has none of its earlier changes. Its current column
            // numbers are then a valid baseline for all changes in the stream.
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

    /**
     * Returns the tables that must be proved tables. If the command has {@code --proved}, these are all tables. If only
     * an earlier command had it, they are just the tables being added, so that an administrator can turn off proofs for
     * a table.
     */
    static Set<TableName> provedAmong(
            Selection selection, FollowState state, Set<TableName> all, Set<TableName> added) {
        if (selection.options().contains(FollowOption.PROVED)) {
            return all;
        }
        return state.has(FollowOption.PROVED) ? added : Set.of();
    }

    /**
     * Throws if the table's rows were captured into another ledger table that has erased records, as happens when a
     * table was removed or became a partition. The initial load would copy these rows again, perhaps under other keys.
     */
    private void requireNothingErasedUnderOtherNames(FollowState state, TableName name, SourceTable table)
            throws IOException {
        for (TableName other : state.select(
                former -> former.isUnbound(table.name()) || !Collections.disjoint(former.oids(), table.members()))) {
            RowKey erased = other.equals(name) ? null : writer.findErased(other);
            if (erased != null) {
                blockedByErasures.add(table.oid());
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
     * Recommends {@code REPLICA IDENTITY FULL} once, because it avoids attribution marks. It is not recommended for
     * outboxes, which get no marks, or for tables whose key is a replica identity index, which the setting would
     * replace. From PostgreSQL 18 on, the setting would also break updates of a table with a virtual column, so those
     * tables are skipped too.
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
