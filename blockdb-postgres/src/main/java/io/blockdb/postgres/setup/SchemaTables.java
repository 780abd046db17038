package io.blockdb.postgres.setup;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.SourceColumn;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the PostgreSQL tables that a connector does not capture, and decides which of them {@code --schema} may add
 * without an operator's decision.
 *
 * <p>PostgreSQL can publish a whole schema, but that needs a superuser, and breaks updates of every table without a
 * key. The connector therefore polls the catalog, and adds tables to the publication individually.
 */
public record SchemaTables(Source source) {

    /** The maximum number of tables named in one line of a report. */
    private static final int NAMED_MAX = 20;

    /**
     * A PostgreSQL table that is neither captured nor a partition.
     *
     * @param removed whether {@code --remove} was applied to this table, or to an earlier table with its name
     * @param owned whether the connector's PostgreSQL user owns the table, and so may publish it
     */
    public record Found(long oid, String schema, String name, boolean removed, boolean owned) {}

    /**
     * The tables that are not captured, for the status and check reports.
     *
     * @param waiting one line for each table that should be captured but has not been added, with the reason. Such a
     *     table is covered by {@code --schema}, or replaces a captured table. There is also a line for each captured
     *     table whose new columns await an operator's decision
     * @param others the names of all other uncaptured tables
     */
    public record Unfollowed(List<String> waiting, List<String> others) {

        /** Returns the first names in {@code others} as one line, with a count of the remainder. */
        public String someOthers() {
            return others.stream().limit(NAMED_MAX).collect(Collectors.joining(", "))
                    + (others.size() > NAMED_MAX ? " and " + (others.size() - NAMED_MAX) + " more" : "");
        }
    }

    /** Rejects a schema that does not exist, because a mistyped name would silently capture nothing. */
    void requireSchemas(Collection<String> schemas) throws SQLException {
        List<String> existing =
                source
                        .sql()
                        .run("SELECT nspname FROM pg_namespace WHERE nspname !~ '^pg_|^information_schema$'")
                        .stream()
                        .map(row -> row.get(0))
                        .toList();
        for (String schema : schemas) {
            if (!existing.contains(schema)) {
                String nearest = Spelling.nearest(schema, existing);
                throw new UsageException("--schema: the database has no schema '" + schema + "'"
                        + (nearest == null ? "" : " (did you mean " + nearest + "?)"));
            }
        }
    }

    /** Returns the uncaptured tables in all user schemas, sorted by name. Partitions are left out. */
    public List<Found> find(FollowState state) throws SQLException {
        Set<Long> followed = new HashSet<>();
        state.followed().forEach(name -> followed.add(state.table(name).oid()));
        Set<Long> removedOids = new HashSet<>();
        Set<String> removedNames = new HashSet<>();
        for (TableName name :
                state.select(table -> table.status() == TableState.Status.REMOVED && !table.isOnlyChoice())) {
            removedOids.add(state.table(name).oid());
            removedNames.add(state.table(name).sourceName());
        }
        List<Found> found = new ArrayList<>();
        for (List<String> row : source.sql().run("""
                SELECT c.oid, nspname, nspname || '.' || relname, pg_has_role(relowner, 'USAGE')::text
                FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname !~ '^pg_|^information_schema$' ORDER BY 3""")) {
            long oid = Long.parseLong(row.get(0));
            if (!followed.contains(oid)) {
                boolean removed = removedOids.contains(oid) || removedNames.contains(row.get(2));
                found.add(new Found(oid, row.get(1), row.get(2), removed, Boolean.parseBoolean(row.get(3))));
            }
        }
        return found;
    }

    /** Returns those of the OIDs that belong to views or materialised views. */
    List<Long> viewsAmong(Set<Long> oids) throws SQLException {
        if (oids.isEmpty()) {
            return List.of();
        }
        String list = oids.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return source
                .sql()
                .run("SELECT oid FROM pg_class WHERE relkind IN ('v', 'm') AND oid IN (" + list + ")")
                .stream()
                .map(row -> Long.valueOf(row.get(0)))
                .toList();
    }

    /** Returns the captured or dropped ledger tables whose PostgreSQL table has or had this name. */
    static List<TableName> predecessors(FollowState state, String name) {
        return state.select(table ->
                table.status() != TableState.Status.REMOVED && table.names().contains(name));
    }

    /** Returns those of the uncaptured tables that are in a captured schema and were not removed. */
    public static List<Found> wanted(FollowState state, List<Found> found) {
        return found.stream()
                .filter(table -> state.schemas().contains(table.schema()) && !table.removed())
                .toList();
    }

    /** Reads the definitions of uncaptured tables, by OID. A table that was dropped since it was found is omitted. */
    public Map<Long, SourceTable> describe(List<Found> found) throws IOException, SQLException {
        return found.isEmpty()
                ? Map.of()
                : new SourceCatalog(source)
                        .read(found.stream().map(Found::oid).toList())
                        .tables();
    }

    /** Returns why {@code --schema} may not add a table with this column selection automatically, or null if it may. */
    static @Nullable FollowException objection(FollowState state, SourceTable table, ColumnChoice choice) {
        if (table.problem() != null) {
            return table.problem();
        }
        try {
            TableNames.parseWritable(table.name());
        } catch (UsageException invalid) {
            return FollowException.refusal(String.valueOf(invalid.getMessage()), "Rename it in PostgreSQL");
        }
        String name = table.name();
        SourceDefinition definition = table.definition();
        String cure = "Start the connector with --exclude, --columns or --hash-key for it"
                + (state.has(FollowOption.NEW_SECRETS_WAIT)
                                && !predecessors(state, name).isEmpty()
                        ? ""
                        : ", or with --table to record all");
        List<String> secrets = new ArrayList<>(table.suspiciousColumns(choice));
        // Ignore the columns that an operator has listed in --columns, or has accepted in an earlier table with this
        // name.
        secrets.removeAll(choice.listed().names());
        for (TableName earlier :
                state.select(former -> former.wasPublished() && former.names().contains(name))) {
            secrets.removeAll(columnNames(state.table(earlier).definition()));
        }
        if (!secrets.isEmpty()) {
            return FollowException.refusal("the columns " + secrets + " of " + name + " may hold secrets", cure);
        }
        List<TableName> originals = choice.isAll() ? state.select(other -> isCopyOf(other, definition)) : List.of();
        return originals.isEmpty()
                ? null
                : FollowException.refusal(
                        name + " looks like a copy of " + originals.get(0) + ", whose columns "
                                + hidden(
                                        state.table(originals.get(0)).choice(),
                                        state.table(originals.get(0)).definition())
                                + " are left out",
                        cure);
    }

    /**
     * Returns why a table may not be added even though the command names it, or null if it may. The one reason is that
     * the table resembles a table, now missing, whose column selection was inherited from an earlier BlockDB database.
     * It may be that table under a new name.
     */
    @Nullable
    FollowException objectionToNamed(FollowState state, SourceTable table, ColumnChoice choice) throws SQLException {
        for (TableName name :
                state.select(other -> choice.isAll() && other.isOnlyChoice() && isCopyOf(other, table.definition()))) {
            TableState former = state.table(name);
            if (new SourceCatalog(source).resolve(former.names()).isEmpty()) {
                return FollowException.refusal(
                        table.name() + " may be the former " + former.sourceName() + ", whose columns "
                                + hidden(former.choice(), former.definition()) + " were left out",
                        "Start the connector with --exclude or --columns for it");
            }
        }
        return null;
    }

    /**
     * Returns the names of the columns that a selection excludes. Key columns are omitted, because they are hashed
     * whatever their name.
     */
    private static List<String> hidden(ColumnChoice choice, SourceDefinition definition) {
        return definition.numberedColumns().stream()
                .filter(column -> choice.hides(column) && !definition.key().contains(column.name()))
                .map(SourceColumn::name)
                .toList();
    }

    /**
     * Returns whether a table looks like a copy of {@code other}, a table with excluded columns. That is the case if it
     * has most of that table's columns, including an excluded one, as backups, detached partitions and replacement
     * tables do. Requiring only one shared name would block too many tables. The excluded column may have been renamed
     * in either table, so a former name also counts, and so does an identical sequence of column types.
     */
    private static boolean isCopyOf(TableState other, SourceDefinition definition) {
        ColumnChoice choice = other.choice();
        if (choice.isAll()) {
            return false;
        }
        Set<String> names = columnNames(definition);
        List<SourceColumn> columns = other.definition().numberedColumns();
        long lacking = columns.stream()
                .filter(column -> !names.contains(column.name()) && !choice.hides(column))
                .count();
        long sharedHidden = names.stream()
                .filter(name -> choice.excluded().names().contains(name)
                        || columns.stream().anyMatch(column -> column.name().equals(name) && choice.hides(column)))
                .count();
        long shown = columns.stream().filter(column -> !choice.hides(column)).count();
        return (sharedHidden > 0 && 2 * (shown - lacking + sharedHidden) > columns.size())
                || (lacking == 0
                        && shown < columns.size()
                        && definition.types().equals(other.definition().types()));
    }

    private static Set<String> columnNames(SourceDefinition definition) {
        return definition.numberedColumns().stream().map(SourceColumn::name).collect(Collectors.toSet());
    }

    /**
     * Lists the uncaptured tables. For each table that should be captured, it gives the reason why the table has not
     * been added. This method changes nothing.
     */
    public Unfollowed survey(FollowState state) throws IOException, SQLException {
        List<Found> found = find(state);
        List<Found> wanted = Stream.concat(
                        wanted(state, found).stream(),
                        found.stream()
                                .filter(table -> !table.removed()
                                        && !predecessors(state, table.name()).isEmpty()))
                .distinct()
                .toList();
        Map<Long, SourceTable> tables = describe(wanted);
        List<String> waiting = new ArrayList<>();
        for (Found each : wanted) {
            SourceTable table = tables.get(each.oid());
            if (table != null) {
                waiting.add(each.name() + ": " + reason(state, each, table));
            }
        }
        for (TableName name : state.select(table -> table.openDecision() != null)) {
            waiting.add(name + ": " + state.table(name).openDecision());
        }
        List<String> others = found.stream()
                .filter(table -> !tables.containsKey(table.oid()))
                .map(Found::name)
                .toList();
        return new Unfollowed(waiting, others);
    }

    private String reason(FollowState state, Found found, SourceTable table) {
        ColumnChoice inherited = state.select(former -> former.names().contains(table.name())).stream()
                .findFirst()
                .map(name -> state.table(name).choiceFor(table))
                .orElse(ColumnChoice.ALL);
        FollowException objection = table.problem();
        for (TableName former : predecessors(state, table.name())) {
            objection = objection != null ? objection : state.table(former).objectionTo(table);
        }
        if (objection == null && state.schemas().contains(found.schema())) {
            objection = objection(state, table, inherited);
        }
        if (objection != null) {
            return objection.withStatements() + " (to leave the table out, run --remove --table " + table.name() + ")";
        }
        return found.owned() || table.membership() != 0
                ? "it is new. A running connector adds it within ten seconds, or says why it cannot"
                : "the connector's user does not own it. Let an admin run: ALTER PUBLICATION "
                        + source.name().inSource() + " ADD TABLE " + table.sqlName() + ";";
    }
}
