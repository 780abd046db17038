package io.blockdb.hibernate.sql;

import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Queries the SQL database's catalogue for facts about a table that Hibernate's mapping does not give reliably, such as
 * its column types and primary key.
 */
record TableCatalog(Product product, Queries queries, String table) {
    private static final Pattern ROUNDING_OF_MYSQL =
            Pattern.compile("((?:decimal|datetime|timestamp|time)(?:\\([\\d,]+\\))?)(?: .*)?");

    /**
     * Looks up the types of the given columns, and returns their descriptions in the map's order.
     *
     * @param columns maps each column's field name in a ledger record to its identifier in SQL statements
     * @param lobs the columns whose values Hibernate binds as a {@code Blob} or {@code Clob}
     */
    List<Column> describe(Map<String, String> columns, Set<String> lobs) throws SQLException {
        Map<String, String> declared = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        if (product == Product.MYSQL) {
            // Get MySQL's type names from the server. Those in the result set metadata depend on the driver and its
            // settings.
            queries.list(
                    "SHOW COLUMNS FROM " + table,
                    List.of(),
                    column -> declared.put(column.getString("Field"), column.getString("Type")));
        }
        return queries.query(withoutRows(String.join(", ", columns.values())), List.of(), result -> {
            ResultSetMetaData selected = result.getMetaData();
            List<Column> described = new ArrayList<>();
            for (Map.Entry<String, String> column : columns.entrySet()) {
                String type = declared.getOrDefault(column.getKey(), selected.getColumnTypeName(described.size() + 1));
                int position = described.size() + 1;
                String rounded = roundedType(
                        type.toLowerCase(Locale.ROOT), selected.getPrecision(position), selected.getScale(position));
                described.add(Column.of(
                        product,
                        column.getKey(),
                        column.getValue(),
                        type,
                        selected.getPrecision(position),
                        rounded,
                        lobs.contains(column.getKey())));
            }
            return described;
        });
    }

    /**
     * Returns the SQL type for a CAST that rounds a value exactly as storing it in the column would, or null if the
     * column's type does not round.
     */
    private @Nullable String roundedType(String declared, int precision, int scale) {
        if (product == Product.MYSQL) {
            Matcher type = ROUNDING_OF_MYSQL.matcher(declared);
            return type.matches() ? type.group(1).replace("timestamp", "datetime") : null;
        }
        return switch (declared) {
            case "numeric", "decimal" -> precision > 0 ? "NUMERIC(" + precision + ", " + scale + ")" : null;
            case "time", "timestamp" -> declared + "(" + scale + ")";
            case "timestamptz", "timestamp with time zone" -> "TIMESTAMP(" + scale + ") WITH TIME ZONE";
            default -> null;
        };
    }

    /**
     * Returns whether queries can read PostgreSQL's system column {@code xmin}. A view has none, and privileges on
     * single columns do not cover it.
     */
    boolean hasXmin() throws SQLException {
        return product == Product.POSTGRESQL
                && queries.list(
                                "SELECT relkind IN ('r', 'p') AND has_table_privilege(oid, 'SELECT')"
                                        + " FROM pg_class WHERE oid = CAST(? AS regclass)",
                                tableName(),
                                row -> row.getBoolean(1))
                        .contains(true);
    }

    boolean hasRowSecurity() throws SQLException {
        return product == Product.POSTGRESQL
                && queries.list(
                                "SELECT row_security_active(CAST(? AS regclass))",
                                tableName(),
                                row -> row.getBoolean(1))
                        .contains(true);
    }

    /**
     * Returns whether the table has an index that starts with one of the given foreign key columns. Only PostgreSQL is
     * checked, because the other databases index foreign keys automatically.
     */
    boolean hasIndexOn(List<String> columns) throws SQLException {
        return product != Product.POSTGRESQL
                || queries.list("""
                                SELECT attname FROM pg_index, pg_attribute
                                WHERE indrelid = CAST(? AS regclass) AND attrelid = indrelid AND attnum = indkey[0]""", tableName(), row -> row.getString(1)).stream()
                        .anyMatch(columns::contains);
    }

    private List<Parameter> tableName() {
        return List.of((statement, index) -> statement.setString(index, table));
    }

    private String withoutRows(String columns) {
        return "SELECT " + columns + " FROM " + table + " WHERE 1 = 0";
    }

    /**
     * Returns the names of the primary key's columns in key order, or an empty list if the table has no primary key.
     */
    List<String> primaryKey() throws SQLException {
        return switch (product) {
            case H2 -> queries.query(withoutRows("*"), List.of(), result -> primaryKeyOf(result.getMetaData()));
            case MYSQL ->
                queries.list(
                        "SHOW KEYS FROM " + table + " WHERE Key_name = 'PRIMARY'",
                        List.of(),
                        column -> column.getString("Column_name"));
            case POSTGRESQL -> queries.list("""
                        SELECT attname FROM pg_index, unnest(indkey) WITH ORDINALITY AS k(number, place), pg_attribute
                        WHERE indrelid = CAST(? AS regclass) AND indisprimary AND attrelid = indrelid AND attnum = number
                        ORDER BY place""", tableName(), column -> column.getString(1));
        };
    }

    /**
     * Looks up the primary key through JDBC metadata. The schema and table names are taken from a query's result
     * metadata, which spells them exactly as the database stores them.
     */
    private List<String> primaryKeyOf(ResultSetMetaData selected) throws SQLException {
        Map<Integer, String> byPosition = new TreeMap<>();
        try (ResultSet columns = queries.connection()
                .getMetaData()
                .getPrimaryKeys(null, selected.getSchemaName(1), selected.getTableName(1))) {
            while (columns.next()) {
                byPosition.put(columns.getInt("KEY_SEQ"), columns.getString("COLUMN_NAME"));
            }
        }
        return List.copyOf(byPosition.values());
    }
}
