package io.blockdb.hibernate.sql;

import java.math.BigDecimal;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A recorded column, with its actual type in the SQL database and the SQL needed to read it.
 *
 * @param name the column's field name in a ledger record
 * @param sql the column's identifier in SQL statements
 * @param expression the SQL expression that selects the value. It has the database format dates and times, because a
 *     JDBC driver would apply its own time zone
 * @param sortKey an SQL expression for the column whose ORDER BY order agrees with its comparison operators
 * @param roundedType the SQL type to which the database rounds the column's values, or null if it does not round them
 * @param large whether a value can be too long to fetch whole; see {@link LargeValues}
 * @param formerType the column's own type if it holds the number of a large object without being declared as an
 *     {@code oid}, and otherwise null. Release 0.6.0 recorded that number instead of the object
 */
record Column(
        Product product,
        String name,
        String sql,
        ColumnType type,
        String expression,
        String sortKey,
        @Nullable String roundedType,
        boolean large,
        @Nullable ColumnType formerType) {
    private static final String MYSQL_EPOCH = "TIMESTAMP '1970-01-01 00:00:00'";

    /** The PostgreSQL types in which Hibernate can store the number of a large object, apart from {@code oid}. */
    private static final Set<String> HOLD_OIDS = Set.of("text", "varchar", "bpchar", "int8", "int4", "numeric");

    /**
     * Creates a column, and chooses how to read it from the database product and the column's type.
     *
     * @param declared the name of the column's type, as the database reports it
     * @param precision the column's maximum length, as the driver reports it
     * @param lob whether Hibernate binds the column's values as a {@code Blob} or {@code Clob}
     */
    static Column of(
            Product product,
            String name,
            String sql,
            String declared,
            int precision,
            @Nullable String roundedType,
            boolean lob) {
        String type = declared.toLowerCase(Locale.ROOT);
        Reading reading = switch (product) {
            case H2 -> ofH2(type);
            case MYSQL -> ofMySql(type);
            case POSTGRESQL -> ofPostgreSql(type);
        };
        // MySQL sorts ENUM values by their position, but compares them as strings. CONCAT makes both use strings.
        String sortKey = product == Product.MYSQL && type.startsWith("enum") ? "CONCAT(" + sql + ")" : sql;
        ColumnType formerType = null;
        if (lob && product == Product.POSTGRESQL && HOLD_OIDS.contains(type)) {
            formerType = reading.type;
            reading = ofPostgreSql("oid");
        }
        boolean large = reading.type == ColumnType.LARGE_OBJECT || isLarge(product, type, precision);
        String expression = reading.expression.replace("#", sql);
        return new Column(product, name, sql, reading.type, expression, sortKey, roundedType, large, formerType);
    }

    private static boolean isLarge(Product product, String type, int precision) {
        return switch (product) {
            case H2 ->
                type.endsWith("large object") || (type.equals("binary varying") && precision > ColumnType.LENGTH_MAX);
            case MYSQL -> type.matches("(medium|long)(blob|text).*|json");
            case POSTGRESQL ->
                type.matches("bytea|text|jsonb?|xml") || (type.equals("varchar") && precision > ColumnType.LENGTH_MAX);
        };
    }

    /**
     * Describes how to read the values of an SQL type.
     *
     * @param expression the SQL expression to select, in which # stands for the column
     */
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
            // Convert to DOUBLE, because MySQL sends a FLOAT with only six significant digits.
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
            case "oid" -> new Reading(ColumnType.LARGE_OBJECT, text);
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
     * Returns the SQL for a parameter that is compared with this column. An entity's id may be more precise than its
     * column, so the parameter gets a CAST that rounds it just as the insert did.
     */
    String placeholder(Parameter value) {
        return roundedType == null || value instanceof TextParameter
                ? value.placeholder()
                : "CAST(" + value.placeholder() + " AS " + roundedType + ")";
    }

    /** Returns a query parameter for the column value that has the given string form, as used in record keys. */
    Parameter parameter(String text) {
        return new TextParameter(this, text);
    }

    private record TextParameter(Column column, String text) implements Parameter {
        /**
         * Returns whether the column is a MySQL TIMESTAMP. Its parameter needs conversion from UTC, because MySQL
         * interprets a timestamp in the session's time zone.
         */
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
                // Bind the string without a type, so that PostgreSQL infers the type from the column.
                statement.setObject(index, text, Types.OTHER);
            } else {
                statement.setString(index, isMySqlInstant() ? text.replace("+00", "") : text);
            }
        }

        /**
         * Binds a number as a long if possible, because PostgreSQL uses an index on an integer column only for an
         * integer parameter.
         */
        private static void bindNumber(PreparedStatement statement, int index, BigDecimal number) throws SQLException {
            if (number.scale() == 0 && number.toBigInteger().bitLength() < Long.SIZE) {
                statement.setLong(index, number.longValueExact());
            } else {
                statement.setBigDecimal(index, number);
            }
        }
    }
}
