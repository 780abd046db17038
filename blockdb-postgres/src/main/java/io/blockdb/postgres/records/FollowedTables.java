package io.blockdb.postgres.records;

import io.blockdb.base.TableName;
import io.blockdb.postgres.source.FollowerName;
import io.blockdb.postgres.source.JsonText;
import io.blockdb.service.Moment;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Tells which tables of BlockDB a follower writes or has written. It needs no connection to PostgreSQL. */
public final class FollowedTables {

    private final Moment moment;
    private final List<TableName> positions;

    /** @param tables those among which it looks for the followers' tables of positions */
    public FollowedTables(Moment moment, Stream<TableName> tables) {
        this.moment = moment;
        this.positions = tables.filter(table -> table.toString().endsWith(FollowerName.POSITION_SUFFIX))
                .toList();
    }

    /** The tables of all followers whose position the caller may read. */
    public static Set<TableName> all(Moment moment) throws IOException {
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

    /** The value that an erased row needs in a new database. Without it, the follower would record the row there again. */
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
