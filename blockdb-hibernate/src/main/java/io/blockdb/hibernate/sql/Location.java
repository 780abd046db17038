package io.blockdb.hibernate.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;

/**
 * Identifies the physical tables that a connection reaches under the names of a recorded table and of the outbox. A
 * routing data source or a search path can give each tenant different ones.
 *
 * @param server identifies the database server. It may change when that server restarts or fails over
 * @param tables identifies the database on that server, and the tables or their schema
 */
public record Location(String server, String tables) {
    /** Returns the two SQL expressions that select the location of a table, given its identifier in SQL. */
    static String expressions(Product product, String table) {
        return switch (product) {
            case H2 -> "DATABASE_PATH(), CONCAT_WS(' ', CURRENT_CATALOG, CURRENT_SCHEMA)";
            case MYSQL -> "CONCAT_WS(' ', @@hostname, @@port, @@datadir), DATABASE()";
            case POSTGRESQL ->
                "CAST(pg_postmaster_start_time() AT TIME ZONE 'UTC' AS text), concat(current_database(), ' ',"
                        + " CAST(to_regclass('" + table.replace("'", "''") + "') AS oid), ' ',"
                        + " CAST(to_regclass('blockdb_outbox') AS oid))";
        };
    }

    /** Reads the result of {@link #expressions}, which begins at the given column. */
    static Location read(ResultSet result, int index) throws SQLException {
        return new Location(
                Objects.requireNonNullElse(result.getString(index), ""),
                Objects.requireNonNullElse(result.getString(index + 1), ""));
    }
}
