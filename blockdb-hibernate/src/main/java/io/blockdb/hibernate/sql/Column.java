package io.blockdb.hibernate.sql;

import java.math.BigDecimal;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A recorded column, with the type that it has in the database.
 *
 * @param name as in a record
 * @param sql its name in a statement
 * @param expression what a query selects. The server formats dates and times, because a driver would apply its time
 *     zone
 * @param sortKey an expression that is sorted as it is compared
 * @param roundedType the type to which the database rounds the column's values, or null
 */
record Column(
        Product product,
        String name,
        String sql,
        ColumnType type,
        String expression,
        String sortKey,
        @Nullable String roundedType) {
    private static final String MYSQL_EPOCH = "TIMESTAMP '1970-01-01 00:00:00'";

    /** @param declared the database's name of its type */
    static Column of(Product product, String name, String sql, String declared, @Nullable String roundedType) {
        String type = declared.toLowerCase(Locale.ROOT);
        Reading reading = switch (product) {
            case H2 -> ofH2(type);
            case MYSQL -> ofMySql(type);
            case POSTGRESQL -> ofPostgreSql(type);
        };
        // MySQL sorts an enumeration by position, but compares it as text.
        String sortKey = product == Product.MYSQL && type.startsWith("enum") ? "CONCAT(" + sql + ")" : sql;
        return new Column(product, name, sql, reading.type, reading.expression.replace("#", sql), sortKey, roundedType);
    }

    /** @param expression has # for the column */
    private record Reading(ColumnType type, String expression) {
        Reading(ColumnType type) {
            this(type, "#");
        }
    }

    private static Reading ofH2(String type) {
        return switch (type) {
            case "tinyint", "smallint", "integer", "bigint", "numeric", "decimal", "decfloat" ->
                new Reading(ColumnType.NUMBER);
            case "real" -> new Reading(ColumnType.REAL);
            case "double precision", "float" -> new Reading(ColumnType.DOUBLE);
            case "boolean" -> new Reading(ColumnType.BOOLEAN);
            case "date", "time", "time with time zone" -> new Reading(ColumnType.TIME);
            case "timestamp" -> new Reading(ColumnType.TIMESTAMP);
            case "timestamp with time zone" -> new Reading(ColumnType.INSTANT, "# AT TIME ZONE 'UTC'");
            case "uuid" -> new Reading(ColumnType.UUID_TEXT);
            case "binary", "binary varying", "binary large object", "java_object" -> new Reading(ColumnType.BINARY);
            case "json" -> new Reading(ColumnType.JSON);
            default -> new Reading(ColumnType.TEXT);
        };
    }

    private static Reading ofMySql(String type) {
        if (type.equals("bit(1)") || type.equals("tinyint(1)")) {
            return new Reading(ColumnType.BOOLEAN, "# + 0");
        } else if (type.equals("binary(16)")) {
            return new Reading(ColumnType.UUID_BYTES);
        }
        String text = "CAST(# AS CHAR)";
        return switch (type.split("[( ]", 2)[0]) {
            case "tinyint", "smallint", "mediumint", "int", "bigint", "decimal" -> new Reading(ColumnType.NUMBER);
            case "bit", "year" -> new Reading(ColumnType.NUMBER, "# + 0");
            // As a FLOAT, it would be sent with only six digits.
            case "float" -> new Reading(ColumnType.REAL, "# + 0e0");
            case "double" -> new Reading(ColumnType.DOUBLE);
            case "date", "time" -> new Reading(ColumnType.TIME, text);
            case "datetime" -> new Reading(ColumnType.TIMESTAMP, text);
            case "timestamp" ->
                new Reading(
                        ColumnType.INSTANT,
                        "CAST(" + MYSQL_EPOCH + " + INTERVAL (UNIX_TIMESTAMP(#) * 1000000) MICROSECOND AS CHAR)");
            case "uuid" -> new Reading(ColumnType.UUID_TEXT, text);
            case "json" -> new Reading(ColumnType.JSON, text);
            case "char", "varchar", "tinytext", "text", "mediumtext", "longtext" -> new Reading(ColumnType.TEXT);
            case "enum", "set", "inet4", "inet6" -> new Reading(ColumnType.TEXT, text);
            default -> new Reading(ColumnType.BINARY);
        };
    }

    private static Reading ofPostgreSql(String type) {
        String text = "CAST(# AS text)";
        return switch (type) {
            case "int2", "int4", "int8", "smallserial", "serial", "bigserial" -> new Reading(ColumnType.NUMBER);
            case "numeric", "money" -> new Reading(ColumnType.NUMBER, "CAST(CAST(# AS numeric) AS text)");
            case "float4" -> new Reading(ColumnType.REAL);
            case "float8" -> new Reading(ColumnType.DOUBLE);
            case "bool" -> new Reading(ColumnType.BOOLEAN, text);
            case "date", "time", "timetz" -> new Reading(ColumnType.TIME, text);
            case "timestamp" -> new Reading(ColumnType.TIMESTAMP, text);
            case "timestamptz" -> new Reading(ColumnType.INSTANT, "CAST(# AT TIME ZONE 'UTC' AS text)");
            case "uuid" -> new Reading(ColumnType.UUID_TEXT, text);
            case "bytea" -> new Reading(ColumnType.BINARY);
            case "oid" -> new Reading(ColumnType.LARGE_OBJECT, "lo_get(#)");
            case "json", "jsonb" -> new Reading(ColumnType.JSON, text);
            case "_timestamptz" ->
                new Reading(
                        ColumnType.JSON,
                        "CASE WHEN # IS NOT NULL THEN CAST(to_jsonb(ARRAY(SELECT unnest(#) AT TIME ZONE 'UTC')) AS text) END");
            default ->
                type.startsWith("_")
                        ? new Reading(ColumnType.JSON, "CAST(to_jsonb(#) AS text)")
                        : new Reading(ColumnType.TEXT, text);
        };
    }

    /**
     * The SQL for a value to look for. An id may have more digits than its column, so it is rounded as it was by the
     * insert.
     */
    String placeholder(Parameter value) {
        return roundedType == null || value instanceof TextParameter
                ? value.placeholder()
                : "CAST(" + value.placeholder() + " AS " + roundedType + ")";
    }

    /** Selects the value that has this text. */
    Parameter parameter(String text) {
        return new TextParameter(this, text);
    }

    private record TextParameter(Column column, String text) implements Parameter {
        /** MySQL takes a timestamp for one in the session's time zone. */
        private boolean isMySqlInstant() {
            return column.product == Product.MYSQL && column.type == ColumnType.INSTANT;
        }

        @Override
        public String placeholder() {
            return isMySqlInstant()
                    ? "FROM_UNIXTIME(TIMESTAMPDIFF(MICROSECOND, " + MYSQL_EPOCH + ", ?) * 0.000001)"
                    : "?";
        }

        @Override
        public void bind(PreparedStatement statement, int index) throws SQLException {
            if (column.type == ColumnType.NUMBER) {
                bindNumber(statement, index, new BigDecimal(text));
            } else if (column.type == ColumnType.BINARY || column.type == ColumnType.UUID_BYTES) {
                statement.setBytes(
                        index, HexFormat.of().parseHex(text.replace("\\x", "").replace("-", "")));
            } else if (column.type == ColumnType.BOOLEAN && (text.equals("t") || text.equals("f"))) {
                statement.setBoolean(index, text.equals("t"));
            } else if (column.product == Product.POSTGRESQL) {
                // Without a type, the parameter gets that of the column.
                statement.setObject(index, text, Types.OTHER);
            } else {
                statement.setString(index, isMySqlInstant() ? text.replace("+00", "") : text);
            }
        }

        /** PostgreSQL uses the index of an integer column only for an integer. */
        private static void bindNumber(PreparedStatement statement, int index, BigDecimal number) throws SQLException {
            if (number.scale() == 0 && number.toBigInteger().bitLength() < Long.SIZE) {
                statement.setLong(index, number.longValueExact());
            } else {
                statement.setBigDecimal(index, number);
            }
        }
    }
}
