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
 * Finds the tables that a follower does not have, and decides which of them {@code --schema} may add without a person.
 *
 * <p>PostgreSQL can publish a whole schema by itself. But that needs a superuser, and breaks the updates of each table
 * without a key. So the follower polls, and adds one table after the other.
 */
public record SchemaTables(Source source) {

    /** How many tables a line names. */
    private static final int NAMED_MAX = 20;

    /**
     * A table of PostgreSQL that is neither followed nor a partition.
     *
     * @param removed whether {@code --remove} has ended it, or an earlier table of its name
     * @param owned whether the follower's user may publish it
     */
    public record Found(long oid, String schema, String name, boolean removed, boolean owned) {}

    /**
     * The tables that are not followed.
     *
     * @param waiting for each one that {@code --schema} asks for, or that replaces a followed one, what it waits for.
     *     Also the new columns of followed tables that wait
     * @param others the names of the rest
     */
    public record Unfollowed(List<String> waiting, List<String> others) {

        /** The first of the other names. */
        public String someOthers() {
            return others.stream().limit(NAMED_MAX).collect(Collectors.joining(", "))
                    + (others.size() > NAMED_MAX ? " and " + (others.size() - NAMED_MAX) + " more" : "");
        }
    }

    /** Refuses a schema that does not exist, because a mistyped one would silently follow nothing. */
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

    /** Lists them by name, from all schemas of users. */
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

    /** Those of some relations that are views. */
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

    /** The followed or dropped tables that have had a name. */
    static List<TableName> predecessors(FollowState state, String name) {
        return state.select(table ->
                table.status() != TableState.Status.REMOVED && table.names().contains(name));
    }

    /** Those that the follower's schemas ask for. */
    public static List<Found> wanted(FollowState state, List<Found> found) {
        return found.stream()
                .filter(table -> state.schemas().contains(table.schema()) && !table.removed())
                .toList();
    }

    /** Reads their definitions. One that was dropped a moment ago is missing. */
    public Map<Long, SourceTable> describe(List<Found> found) throws IOException, SQLException {
        return found.isEmpty()
                ? Map.of()
                : new SourceCatalog(source)
                        .read(found.stream().map(Found::oid).toList())
                        .tables();
    }

    /** Why no table may be added with this choice unless a person names it; null if it may. */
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
        // A person has listed these, or has accepted them in an earlier table of this name.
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
     * Why not even a named table may be added: a choice from an earlier database may be meant for it. Null if it may.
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
     * The columns that a choice leaves out. Those of the key are not among them, because they are hashed under any
     * name.
     */
    private static List<String> hidden(ColumnChoice choice, SourceDefinition definition) {
        return definition.numberedColumns().stream()
                .filter(column -> choice.hides(column) && !definition.key().contains(column.name()))
                .map(SourceColumn::name)
                .toList();
    }

    /**
     * Whether a table has most columns of another, and a hidden one among them. A backup, a detached partition and a
     * table that is about to replace the other look like that. One shared name alone would hold up too many tables. The
     * hidden column may have been renamed in either table, so a former name counts too, and so does the same order of
     * types.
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

    /** For a report. It changes nothing. */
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
