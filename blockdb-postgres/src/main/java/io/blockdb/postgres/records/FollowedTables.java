package io.blockdb.postgres.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.KeyRange;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Determines which BlockDB tables a connector writes or has written. It reads only the ledger, and needs no connection
 * to PostgreSQL.
 */
public final class FollowedTables {

    private final StoreSnapshot snapshot;
    private final List<TableName> positions;

    /**
     * Finds the connectors in a snapshot.
     *
     * @param tables the tables among which to look for connectors' position tables
     */
    public FollowedTables(StoreSnapshot snapshot, Stream<TableName> tables) {
        this.snapshot = snapshot;
        this.positions = tables.filter(table -> table.toString().endsWith(ConnectorName.POSITION_SUFFIX))
                .toList();
    }

    /** Returns the captured tables of all connectors whose position table the caller may read. */
    public static Set<TableName> all(StoreSnapshot snapshot) throws IOException {
        List<TableName> tables = snapshot.tables(false).stream()
                .map(table -> table.info().name())
                .toList();
        FollowedTables followed = new FollowedTables(snapshot, tables.stream());
        Set<TableName> found = new HashSet<>();
        for (TableName table : tables) {
            if (followed.contains(table)) {
                found.add(table);
            }
        }
        return found;
    }

    /**
     * Returns, by key, the records of a table that a new database needs even if it otherwise starts empty. These are
     * the column selections in a connector's position table. Other tables have no such records.
     */
    public static Map<String, byte[]> recordsToKeep(StoreSnapshot snapshot, TableName table) throws IOException {
        Map<String, byte[]> records = new TreeMap<>();
        if (table.toString().endsWith(ConnectorName.POSITION_SUFFIX)) {
            choices(snapshot, table)
                    .forEach((name, state) -> records.put(Position.TABLE_PREFIX + name, state.toJson()));
        }
        return records;
    }

    /** Returns the column selections stored in a position table, as the states of tables that were never captured. */
    public static Map<TableName, TableState> choices(StoreSnapshot snapshot, TableName positions) throws IOException {
        Map<TableName, TableState> choices = new TreeMap<>();
        RowStore.Cursor records =
                RowStore.Cursor.of(snapshot, positions, KeyRange.prefix(Position.TABLE_PREFIX.getBytes(UTF_8)));
        for (RowStore.Row row = records.next(); row != null; row = records.next()) {
            byte[] json = row.stored().value();
            // Check the fields, because an application's table may also have a name that ends in _position.
            if (json != null
                    && JsonText.fields(json).keySet().containsAll(List.of(TableState.DEFINITION_FIELD, "choice"))) {
                choices.put(
                        TableName.of(row.key().text().substring(Position.TABLE_PREFIX.length())),
                        TableState.parse(ResponseFields.parse(json)).onlyChoice());
            }
        }
        return choices;
    }

    /**
     * Returns the placeholder value that stands for an erased row in a new database. Without the placeholder, the
     * connector would record the row there again.
     */
    public static byte[] erasedRow() {
        return StoredRow.ERASED_BEFORE_IMPORT.clone();
    }

    public boolean contains(TableName table) throws IOException {
        for (TableName position : positions) {
            if (StoredRow.read(snapshot, new RowKey(position, Position.TABLE_PREFIX + table))
                    .exists()) {
                return true;
            }
            // A connector of release 0.3.0 lists all its tables in the source's record.
            byte[] state = StoredRow.read(snapshot, new RowKey(position, Position.STATE_KEY))
                    .value();
            if (JsonText.fields(state)
                    .getOrDefault("tables", "")
                    .contains("\"name\":" + JsonText.quote(table.toString()))) {
                return true;
            }
        }
        return false;
    }
}
