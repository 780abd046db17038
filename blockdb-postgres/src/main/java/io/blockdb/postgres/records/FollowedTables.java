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

/** Tells which tables of BlockDB a follower writes or has written. It needs no connection to PostgreSQL. */
public final class FollowedTables {

    private final StoreSnapshot moment;
    private final List<TableName> positions;

    /** @param tables those among which it looks for the followers' tables of positions */
    public FollowedTables(StoreSnapshot moment, Stream<TableName> tables) {
        this.moment = moment;
        this.positions = tables.filter(table -> table.toString().endsWith(ConnectorName.POSITION_SUFFIX))
                .toList();
    }

    /** The tables of all followers whose position the caller may read. */
    public static Set<TableName> all(StoreSnapshot moment) throws IOException {
        List<TableName> tables =
                moment.tables(false).stream().map(table -> table.info().name()).toList();
        FollowedTables followed = new FollowedTables(moment, tables.stream());
        Set<TableName> found = new HashSet<>();
        for (TableName table : tables) {
            if (followed.contains(table)) {
                found.add(table);
            }
        }
        return found;
    }

    /**
     * The records that a table keeps in a new database without records, by key. Only a follower's choices of columns
     * stay.
     */
    public static Map<String, byte[]> recordsToKeep(StoreSnapshot moment, TableName table) throws IOException {
        Map<String, byte[]> records = new TreeMap<>();
        if (table.toString().endsWith(ConnectorName.POSITION_SUFFIX)) {
            choices(moment, table).forEach((name, state) -> records.put(Position.TABLE_PREFIX + name, state.toJson()));
        }
        return records;
    }

    /** The choices of columns in a table of positions, as the states of tables that were never followed. */
    public static Map<TableName, TableState> choices(StoreSnapshot moment, TableName positions) throws IOException {
        Map<TableName, TableState> choices = new TreeMap<>();
        RowStore.Cursor records =
                RowStore.Cursor.of(moment, positions, KeyRange.prefix(Position.TABLE_PREFIX.getBytes(UTF_8)));
        for (RowStore.Row row = records.next(); row != null; row = records.next()) {
            byte[] json = row.stored().value();
            // An application's table may have such a name too.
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
     * The value that an erased row needs in a new database. Without it, the follower would record the row there again.
     */
    public static byte[] erasedRow() {
        return StoredRow.ERASED_BEFORE_IMPORT.clone();
    }

    public boolean contains(TableName table) throws IOException {
        for (TableName position : positions) {
            if (StoredRow.read(moment, new RowKey(position, Position.TABLE_PREFIX + table))
                    .exists()) {
                return true;
            }
            // A follower of 0.3.0 lists its tables in one record.
            byte[] state = StoredRow.read(moment, new RowKey(position, Position.STATE_KEY))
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
