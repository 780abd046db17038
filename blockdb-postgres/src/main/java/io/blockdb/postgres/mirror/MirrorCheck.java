package io.blockdb.postgres.mirror;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.Revision;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.Report;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Implements {@code mirror --check}: compares the mirror with the ledger. It builds a second copy from the ledger in
 * temporary tables and views, and has PostgreSQL compare both copies in one snapshot. It changes nothing else, so a
 * mirror may be running meanwhile.
 */
final class MirrorCheck implements Report {

    private static final int ROWS_LISTED = 100;

    /**
     * Selects everything in a table's or view's definition that affects query results. Indexes and grants are left to
     * the user, and are not compared.
     */
    private static final String RELATION = """
            SELECT relkind, relrowsecurity, pg_get_viewdef(oid), EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid),
                ARRAY(SELECT (attname, atttypid, atttypmod, attcollation)::text FROM pg_attribute
                    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum)::text
            FROM pg_class c WHERE oid = to_regclass(?)""";

    /** Selects the definition of a function and of all its overloads, because a call might resolve to one of them. */
    private static final String FUNCTION = """
            SELECT to_jsonb(p) - '{oid,pronamespace,proowner,proacl,procost,prorows}'::text[] FROM pg_proc p
            WHERE (proname, pronamespace) = (SELECT proname, pronamespace FROM pg_proc WHERE oid = to_regprocedure(?))""";

    /**
     * Selects the schema's {@code _NAME_entries} tables, each with its {@code NAME}, whether or not {@code _tables}
     * lists them.
     */
    private static final String TABLES = """
            SELECT relname, substring(relname FROM '^_(.+)_entries$') FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE nspname = ? AND relname ~ '^_.+_entries$' AND relkind NOT IN ('i', 'I') ORDER BY 1""";

    /**
     * Selects the first rows that differ between the mirror and its rebuilt copy. Each result row also has the total
     * number of differences, and the number of values that the ledger erased after the mirror's position. Values are
     * compared as text, because 1.0 equals 1.00 in jsonb.
     */
    private static final String ROWS = """
            WITH compared AS (
                SELECT _ledger, _sequence, coalesce(l._key, c._key) AS key, CASE
                    WHEN l._key IS NULL THEN 'added'
                    WHEN c.tableoid IS NULL THEN 'removed'
                    WHEN (c._key, c._time, c._author, c._expires, c._deleted)
                        IS DISTINCT FROM (l._key, l._time, l._author, l._expires, l._deleted) THEN 'changed'
                    WHEN c._erasure IS NULL AND l._erasure >= (?::bigint[])[array_position(?::text[], l._ledger)] THEN 'erased'
                    WHEN c._erasure IS NOT NULL AND c._bytes IS NULL AND l._bytes IS NOT NULL THEN 'erased only in the copy'
                WHEN (c._erasure, c._value::text, c._bytes)
                        IS DISTINCT FROM (l._erasure, l._value::text, l._bytes) THEN 'changed' END AS verdict
                FROM %1$s c FULL JOIN %2$s l USING (_ledger, _sequence)
                UNION ALL
                SELECT _ledger, _sequence, min(_key), 'repeated' FROM %1$s GROUP BY 2, 1 HAVING count(*) > 1)
            SELECT verdict, key, _sequence, _ledger,
                count(*) FILTER (WHERE verdict <> 'erased') OVER (), count(*) FILTER (WHERE verdict = 'erased') OVER ()
            FROM compared WHERE verdict IS NOT NULL ORDER BY verdict = 'erased', _ledger, _sequence LIMIT ?""";

    private final SqlSession sql;
    private final List<String> findings = new ArrayList<>();
    private final List<String> unchecked = new ArrayList<>();
    private final List<String> doubts = new ArrayList<>();
    private long pendingColumns;
    private boolean hasOtherTables;
    private long unlisted;
    private long rows;
    private long newer;
    private long pendingErasures;
    private boolean redefined;
    private boolean erasedOnlyInCopy;
    private long oldestNewer = Long.MAX_VALUE;

    MirrorCheck(SqlSession sql) {
        this.sql = sql;
    }

    void run(LedgerServer server, String schema, List<TableName> names, MirrorProgress progress)
            throws IOException, SQLException {
        sql.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        MirrorCatalog catalog = new MirrorCatalog(sql, schema);
        MirrorPosition position = catalog.exists() ? catalog.position() : null;
        if (position == null) {
            findings.add("the schema '" + schema + "' has no copy, or the position in _mirror was removed");
            return;
        }
        Map<MirroredTable, MirroredTable> copies = new LinkedHashMap<>();
        for (TableName name : names) {
            MirroredTable copy = catalog.table(name);
            MirroredTable expected = new MirroredTable("pg_temp", name);
            sql.execute(expected.createTable());
            if (compare(RELATION, "table", copy.entries(), expected.entries())) {
                compareViews(copy, expected);
                copies.put(expected, copy);
            } else {
                unchecked.add("the rows and views of table '" + name + "'");
            }
        }
        List<MirroredTable> tables = List.copyOf(copies.keySet());
        RowWriter writer = new RowWriter(sql, tables, null, warnedByTheMirror -> {});
        Map<TableName, ColumnCheck> columns = new HashMap<>();
        names.forEach(name -> columns.put(name, new ColumnCheck()));
        List<String> ledgers;
        try (MirrorFeed feed = new MirrorFeed(server, tables, null, progress)) {
            ledgers = feed.ledgers();
            feed.replay(position, (ledger, entry, copied) -> {
                if (copied) {
                    Revision revision = entry.entry().revision();
                    Objects.requireNonNull(columns.get(revision.table()))
                            .add(ledger, writer.add(ledger, entry), revision.state() == Revision.State.ERASED);
                    rows++;
                } else {
                    newer++;
                    oldestNewer = Math.min(oldestNewer, entry.timestamp());
                }
            });
        }
        writer.flush();
        for (Map.Entry<MirroredTable, MirroredTable> pair : copies.entrySet()) {
            int before = findings.size();
            Objects.requireNonNull(columns.get(pair.getKey().name()))
                    .compare(pair.getValue(), findings::add, doubts::add);
            redefined |= findings.stream().skip(before).anyMatch(finding -> finding.startsWith("displaced"));
            compareRows(pair.getValue(), pair.getKey(), position, ledgers);
        }
        List<String> named = names.stream()
                .map(name -> new MirroredTable(schema, name).entries())
                .toList();
        for (List<String> table : sql.run(TABLES, schema)) {
            if (!named.contains(SqlSession.identifier(schema) + "." + SqlSession.identifier(table.get(0)))) {
                hasOtherTables = true;
                unchecked.add("table '" + table.get(1) + "', which --table does not name");
            }
        }
    }

    /**
     * Compares the definitions of two database objects with a catalog query, adds a finding if they differ, and returns
     * whether they are equal.
     */
    private boolean compare(String query, String kind, String found, String expected) throws SQLException {
        List<List<String>> definition = sql.run(query, found);
        boolean equal = definition.equals(sql.run(query, expected));
        if (!equal) {
            redefined |= !definition.isEmpty();
            findings.add((definition.isEmpty() ? "removed: " : "changed: ") + kind + " " + found);
        }
        return equal;
    }

    private void compareViews(MirroredTable copy, MirroredTable expected) throws SQLException {
        int shown = copy.shownColumns(sql);
        copy.columns().stream()
                .limit(Math.max(0, shown))
                .forEach(column -> expected.add(column, warnedByTheMirror -> {}));
        if (shown < 0) {
            findings.add("removed: view " + copy.history());
            unchecked.add("the other view and the function of table '" + copy.name() + "'");
            return;
        }
        sql.execute(expected.defineViews("CREATE", copy));
        compare(RELATION, "view", copy.present(), expected.present());
        compare(RELATION, "view", copy.history(), expected.history());
        compare(FUNCTION, "function", copy.function() + "(timestamptz)", expected.function() + "(timestamptz)");
        if (shown < copy.columns().size()) {
            pendingColumns += copy.columns().size() - shown;
            unchecked.add(CountFormat.format(copy.columns().size() - shown, "column") + " that the views of table '"
                    + copy.name() + "' do not have yet. Run the mirror, and check again");
        }
    }

    private void compareRows(MirroredTable copy, MirroredTable expected, MirrorPosition position, List<String> ledgers)
            throws SQLException {
        sql.execute("ANALYZE " + expected.entries() + " (_sequence, _ledger)");
        List<List<String>> found = sql.run(
                ROWS.formatted(copy.entries(), expected.entries()),
                position.sequences(),
                ledgers.toArray(String[]::new),
                ROWS_LISTED);
        long different = found.isEmpty() ? 0 : Long.parseLong(found.get(0).get(4));
        long erased = found.isEmpty() ? 0 : Long.parseLong(found.get(0).get(5));
        found.stream()
                .limit(different)
                .forEach(row -> findings.add("%s: table '%s', key '%s', sequence %s%s"
                        .formatted(
                                row.get(0),
                                copy.name(),
                                row.get(1),
                                row.get(2),
                                ledgers.size() > 1 ? ", ledger " + row.get(3) : "")));
        erasedOnlyInCopy |= found.stream().anyMatch(row -> row.get(0).equals("erased only in the copy"));
        unlisted += Math.max(0, different - ROWS_LISTED);
        pendingErasures += erased;
        if (erased > 0) {
            unchecked.add(CountFormat.format(erased, "value") + " of table '" + copy.name()
                    + "' that the ledger has erased and the copy still has");
        }
    }

    private boolean isIncomplete() {
        return pendingErasures + pendingColumns > 0;
    }

    @Override
    public boolean passed() {
        return findings.isEmpty() && !isIncomplete();
    }

    @Override
    public String summary() {
        if (findings.isEmpty()) {
            long columns = pendingColumns + doubts.size();
            return (isIncomplete() ? "✗ The check is incomplete. " : doubts.isEmpty() ? "✓ " : "")
                    + (hasOtherTables ? "The copy of the named tables" : "The copy") + " matches the ledger"
                    + (newer > 0 ? " up to the copy's position" : "")
                    + (pendingErasures > 0 ? ", except for " + CountFormat.format(pendingErasures, "erased value") : "")
                    + (columns > 0
                            ? ", except for " + CountFormat.format(columns, "column") + " that could not be checked"
                            : "")
                    + ": "
                    + MirrorProgress.entries(rows - pendingErasures) + ", and the mirror's views and functions";
        } else {
            return "✗ The copy differs from the ledger in " + CountFormat.format(findings.size() + unlisted, "place")
                    + (redefined
                            ? ". Undo the changed definitions, or mirror into another --schema"
                            : ". --rebuild copies everything again"
                                    + (erasedOnlyInCopy ? ", except erased values" : ""));
        }
    }

    @Override
    public List<String> details() {
        List<String> lines = new ArrayList<>(findings);
        if (unlisted > 0) {
            lines.add("and " + CountFormat.format(unlisted) + " more");
        }
        if (erasedOnlyInCopy) {
            lines.add("If a restore has brought erased values back, erase them in BlockDB again."
                    + " If a value was never erased, delete its row from the copy, and run --rebuild");
        }
        if (newer > 0) {
            lines.add("The copy is behind: it lacks " + MirrorProgress.entries(newer) + ", written from "
                    + TimeText.of(oldestNewer) + " on");
        }
        if (pendingErasures > 0) {
            lines.add("The copy is behind: it lacks " + CountFormat.format(pendingErasures, "erasure")
                    + ". Run the mirror, and check again");
        }
        for (String doubt : doubts) {
            lines.add("Not checked: whether an erased value has " + doubt.replaceFirst(":", ""));
        }
        for (String part : unchecked) {
            lines.add("Not checked: " + part);
        }
        lines.add("Not checked: your own views, and the ledger's signatures");
        return lines;
    }
}
