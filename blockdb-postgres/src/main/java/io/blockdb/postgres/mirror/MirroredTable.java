package io.blockdb.postgres.mirror;

import io.blockdb.base.TableName;
import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The PostgreSQL objects that mirror one BlockDB table: a table with all entries, views of the current records and of
 * the history, and a function for point-in-time queries. View columns are only ever appended, because PostgreSQL allows
 * no other change while users' views depend on them.
 */
final class MirroredTable {

    static final int FIELD_COLUMNS_MAX = 200;

    /** The column definitions of the entries table, in the order in which {@link RowWriter} writes them. */
    private static final String DEFINITION = """
            _key text COLLATE "C" NOT NULL, _sequence bigint NOT NULL, _ledger text COLLATE "C" NOT NULL,
            _time timestamptz NOT NULL, _author text, _expires timestamptz, _deleted boolean NOT NULL, _erasure bigint,
            _value jsonb, _bytes bytea""";

    private static final List<String> ENTRY_COLUMNS = Stream.of(DEFINITION.split(","))
            .map(column -> column.strip().split(" ")[0])
            .toList();
    private static final int BASE_BYTES_MAX = SqlSession.NAME_BYTES_MAX - "__entries".length();

    private final String schema;
    private final TableName name;
    private final String base;
    private final Map<FieldColumn, String> columns = new LinkedHashMap<>();
    private boolean overflowed;

    MirroredTable(String schema, TableName name) {
        this.schema = schema;
        this.name = name;
        this.base = name.utf8Length() <= BASE_BYTES_MAX
                ? name.toString()
                : SqlSession.shorten(name.toString(), BASE_BYTES_MAX, 8);
    }

    TableName name() {
        return name;
    }

    String entries() {
        return qualified("_" + base + "_entries");
    }

    String present() {
        return qualified(base);
    }

    String history() {
        return qualified(base + "_history");
    }

    String function() {
        return qualified(base + "_at");
    }

    private String qualified(String object) {
        return SqlSession.identifier(schema) + "." + SqlSession.identifier(object);
    }

    List<FieldColumn> columns() {
        return List.copyOf(columns.keySet());
    }

    /**
     * Adds a field column, unless it exists or the column limit is reached. Warns if the column gets a name other than
     * the field's, and when the limit first keeps a column out.
     */
    void add(FieldColumn column, Consumer<String> warnings) {
        if (overflowed || columns.containsKey(column)) {
            return;
        }
        String subject =
                "table '" + name + "': values of the type " + column.type() + " in the field '" + column.field();
        overflowed = columns.size() == FIELD_COLUMNS_MAX;
        if (overflowed) {
            warnings.accept(subject + "', and further new fields, are only in _value: the limit is " + FIELD_COLUMNS_MAX
                    + " columns");
            return;
        }
        String chosen = nameAfter(columns(), column);
        columns.put(column, chosen);
        if (!chosen.equals(column.field())) {
            warnings.accept(subject + "' are in the column " + SqlSession.identifier(chosen));
        }
    }

    /** Returns the name that {@code column} gets if the columns {@code earlier} of this table precede it. */
    String nameAfter(List<FieldColumn> earlier, FieldColumn column) {
        return column.name(taken -> ENTRY_COLUMNS.contains(taken)
                || earlier.stream().map(columns::get).anyMatch(taken::equals));
    }

    /**
     * Returns how many of the {@link #columns} the history view currently has in PostgreSQL. The result is negative if
     * the view is missing.
     */
    int shownColumns(SqlSession sql) throws SQLException {
        String all = sql.value("SELECT count(*) FROM pg_attribute WHERE attrelid = to_regclass(?)", history());
        return Integer.parseInt(all) - ENTRY_COLUMNS.size();
    }

    String createTable() {
        return "CREATE TABLE " + entries() + " (" + DEFINITION + ")";
    }

    String createIndexes() {
        return "ALTER TABLE %1$s ADD PRIMARY KEY (_sequence, _ledger); CREATE INDEX ON %1$s (_key, _sequence DESC)"
                .formatted(entries());
    }

    /**
     * Returns the SQL that defines the two views and the function. All entries of a key are in one ledger, so their
     * sequences order them.
     *
     * @param verb {@code CREATE} or {@code CREATE OR REPLACE}
     * @param source the table whose entries the views and the function read
     */
    String defineViews(String verb, MirroredTable source) {
        List<String> shown = new ArrayList<>(ENTRY_COLUMNS);
        columns.forEach((column, as) -> shown.add(column.expression() + " AS " + SqlSession.identifier(as)));
        String select = "SELECT " + String.join(", ", shown) + " FROM " + source.entries() + " e";
        String past = """
                SELECT * FROM (SELECT DISTINCT ON (_key) * FROM %s WHERE _time <= $1 ORDER BY _key, _sequence DESC) e
                WHERE NOT _deleted AND (_expires IS NULL OR _expires > $1)""".formatted(source.history());
        return """
                %1$s VIEW %2$s AS %3$s;
                %1$s VIEW %4$s AS %3$s WHERE NOT _deleted AND (_expires IS NULL OR _expires > now())
                    AND _sequence = (SELECT max(n._sequence) FROM %5$s n WHERE n._key = e._key);
                %1$s FUNCTION %6$s(timestamptz) RETURNS SETOF %7$s LANGUAGE sql STABLE AS %8$s""".formatted(
                        verb,
                        history(),
                        select,
                        present(),
                        source.entries(),
                        function(),
                        source.history(),
                        SqlSession.literal(past));
    }
}
