package io.blockdb.cli.follow;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.cli.follow.columns.ColumnChoice;
import io.blockdb.cli.follow.columns.SourceColumn;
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
import org.jspecify.annotations.Nullable;

/**
 * Finds the tables that a follower does not have, and decides which of them {@code --schema} may add without a person.
 *
 * <p>PostgreSQL can publish a whole schema by itself. But that needs a superuser, and breaks the updates of each table without
 * a key. So the follower polls, and adds one table after the other.
 */
record SchemaTables(Source source) {

    /** How many tables a line names. */
    private static final int NAMED_MAX = 20;

    /**
     * A table of PostgreSQL that is neither followed nor a partition.
     *
     * @param removed whether {@code --remove} has ended it, or an earlier table of its name
     * @param owned whether the follower's user may publish it
     */
    record Found(long oid, String schema, String name, boolean removed, boolean owned) {}

    /**
     * The tables that are not followed.
     *
     * @param waiting for each one that {@code --schema} asks for, what it waits for
     * @param others the names of the rest
     */
    record Unfollowed(List<String> waiting, List<String> others) {

        /** The first of the other names. */
        String someOthers() {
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
    List<Found> find(FollowState state) throws SQLException {
        Set<Long> followed = new HashSet<>();
        state.followed().forEach(name -> followed.add(state.table(name).oid()));
        Set<Long> removedOids = new HashSet<>();
        Set<String> removedNames = new HashSet<>();
        for (TableName name : state.select(table -> table.status() == TableState.Status.REMOVED)) {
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

    /** Those that the follower's schemas ask for. */
    static List<Found> wanted(FollowState state, List<Found> found) {
        return found.stream()
                .filter(table -> state.schemas().contains(table.schema()) && !table.removed())
                .toList();
    }

    /** Reads their definitions. One that was dropped a moment ago is missing. */
    Map<Long, SourceTable> describe(List<Found> found) throws IOException, SQLException {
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
        Stamp stamp = table.stamp();
        String cure =
                "Start the follower with --exclude, --columns or --hash-key for it, or with --table to record all";
        List<String> secrets = new ArrayList<>(table.suspiciousColumns(choice));
        // A person has listed these, or has accepted them in an earlier table of this name.
        secrets.removeAll(choice.listed().names());
        for (TableName earlier :
                state.select(former -> former.wasPublished() && former.names().contains(name))) {
            secrets.removeAll(columnNames(state.table(earlier).stamp()));
        }
        if (!secrets.isEmpty()) {
            return FollowException.refusal("the columns " + secrets + " of " + name + " may hold secrets", cure);
        }
        List<TableName> originals = choice.isAll() ? state.select(other -> isCopyOf(other, stamp)) : List.of();
        return originals.isEmpty()
                ? null
                : FollowException.refusal(name + " has columns that are left out of " + originals.get(0), cure);
    }

    /**
     * Whether a table has a hidden column of another, and most of its columns. A backup, a detached partition and a table that
     * is about to replace the other look like that. One shared name alone would hold up too many tables.
     */
    private static boolean isCopyOf(TableState other, Stamp stamp) {
        if (other.choice().isAll()) {
            return false;
        }
        Set<String> names = columnNames(stamp);
        List<SourceColumn> shared = other.stamp().numberedColumns().stream()
                .filter(column -> names.contains(column.name()))
                .toList();
        return 2 * shared.size() > other.stamp().columns().size()
                && shared.stream().anyMatch(other.choice()::hides);
    }

    private static Set<String> columnNames(Stamp stamp) {
        return stamp.numberedColumns().stream().map(SourceColumn::name).collect(Collectors.toSet());
    }

    /** For a report. It changes nothing. */
    Unfollowed survey(FollowState state) throws IOException, SQLException {
        List<Found> found = find(state);
        List<Found> wanted = wanted(state, found);
        Map<Long, SourceTable> tables = describe(wanted);
        List<String> waiting = new ArrayList<>();
        for (Found each : wanted) {
            SourceTable table = tables.get(each.oid());
            if (table != null) {
                waiting.add(each.name() + ": " + reason(state, each, table));
            }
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
                .map(name -> state.table(name).choice().forSuccessor())
                .orElse(ColumnChoice.ALL);
        FollowException objection = objection(state, table, inherited);
        if (objection != null) {
            return objection.withStatements();
        }
        return found.owned() || table.membership() != 0
                ? "it is new. A running follower adds it within ten seconds, or says why it cannot"
                : "the follower's user does not own it. Let an admin run: ALTER PUBLICATION "
                        + source.name().inSource() + " ADD TABLE " + table.sqlName() + ";";
    }
}
