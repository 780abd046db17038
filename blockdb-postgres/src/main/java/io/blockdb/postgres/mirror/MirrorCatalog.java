package io.blockdb.postgres.mirror;

import io.blockdb.base.TableName;
import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The mirror's metadata in its PostgreSQL schema: the change stream position in {@code _mirror}, and the mirrored
 * tables with their columns in {@code _tables}.
 */
final class MirrorCatalog {

    private static final int LOCK_WAIT_MILLIS = 3000;

    private final SqlSession sql;
    private final String schema;
    private final String state;
    private final String tables;

    MirrorCatalog(SqlSession sql, String schema) {
        this.sql = sql;
        this.schema = schema;
        this.state = SqlSession.identifier(schema) + "._mirror";
        this.tables = SqlSession.identifier(schema) + "._tables";
    }

    boolean exists() throws SQLException {
        return !sql.value("SELECT to_regclass(?)", state).isEmpty();
    }

    /**
     * Takes an advisory lock, which keeps other mirrors out of the schema until this connection closes. Creates the
     * schema and the metadata tables if they are missing.
     */
    void lock() throws SQLException {
        long key = Long.parseLong(sql.value("SELECT hashtextextended(?, 0)", state));
        if (!sql.lockWithin(LOCK_WAIT_MILLIS, key)) {
            throw new SQLException(
                    "another mirror writes to the schema '" + schema + "': stop it, or choose another --schema",
                    SqlSession.LOCK_NOT_AVAILABLE);
        }
        sql.commit();
        // Check first, because CREATE SCHEMA IF NOT EXISTS needs the CREATE privilege even if the schema exists.
        if (sql.value("SELECT oid FROM pg_namespace WHERE nspname = ?", schema).isEmpty()) {
            sql.execute("CREATE SCHEMA " + SqlSession.identifier(schema));
        }
        if (!exists()) {
            sql.execute("""
                    CREATE TABLE %1$s (position text, updated timestamptz, lag interval);
                    ALTER TABLE %1$s REPLICA IDENTITY FULL;
                    CREATE TABLE IF NOT EXISTS %2$s (name text PRIMARY KEY, fields text[] NOT NULL, types text[] NOT NULL)""".formatted(state, tables));
        }
    }

    /** Returns the change stream position up to which all tables are mirrored, or null if none is stored. */
    @Nullable
    MirrorPosition position() throws SQLException {
        String id = sql.value("SELECT position FROM " + state + " WHERE position ~ '^[0-9a-f.-]+$'");
        return id.isEmpty() ? null : new MirrorPosition(id);
    }

    void savePosition(MirrorPosition position, long lagMicros) throws SQLException {
        sql.run(
                "DELETE FROM %1$s; INSERT INTO %1$s VALUES (?, clock_timestamp(), ? * interval '1 microsecond')"
                        .formatted(state),
                position.eventId(),
                lagMicros);
    }

    List<String> tableNames() throws SQLException {
        return sql.run("SELECT name FROM " + tables + " ORDER BY name").stream()
                .map(row -> row.get(0))
                .toList();
    }

    /** Returns a mirrored table with the field columns stored for it in {@code _tables}, if any. */
    MirroredTable table(TableName name) throws SQLException {
        MirroredTable table = new MirroredTable(schema, name);
        String query = "SELECT field, type FROM " + tables
                + ", unnest(fields, types) WITH ORDINALITY c (field, type, n) WHERE name = ? ORDER BY n";
        for (List<String> row : sql.run(query, name.toString())) {
            Stream.of(FieldColumn.SqlType.values())
                    .filter(type -> type.toString().equals(row.get(1)))
                    .forEach(type -> table.add(new FieldColumn(row.get(0), type), warnedBefore -> {}));
        }
        return table;
    }

    void saveTable(MirroredTable table) throws SQLException {
        sql.run(
                "INSERT INTO " + tables
                        + " VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE SET fields = excluded.fields, types = excluded.types",
                table.name().toString(),
                table.columns().stream().map(FieldColumn::field).toArray(String[]::new),
                table.columns().stream().map(column -> column.type().toString()).toArray(String[]::new));
    }
}
