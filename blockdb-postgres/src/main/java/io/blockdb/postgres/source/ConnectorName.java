package io.blockdb.postgres.source;

import io.blockdb.base.TableName;
import io.blockdb.text.UsageException;
import java.util.Locale;

/**
 * The name of a connector, from which the names of its replication slot, publication, position table and transaction
 * table are derived.
 */
public record ConnectorName(String text) {

    public static final String POSITION_SUFFIX = "_position";
    private static final int LENGTH_MAX = 50;

    public ConnectorName {
        if (!text.matches("[a-z0-9][a-z0-9_]*") || text.length() > LENGTH_MAX) {
            throw new UsageException("--name: expected up to " + LENGTH_MAX
                    + " small letters, digits and _, with no _ at the start; found '" + text + "'");
        }
    }

    public static ConnectorName ofDatabase(String database) {
        return new ConnectorName(database.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "_"));
    }

    /** Returns the name of both the replication slot and the publication. It needs no quoting in SQL. */
    public String inSource() {
        return "blockdb_" + text;
    }

    public TableName transactions() {
        return TableName.of(text + "_transactions");
    }

    public TableName position() {
        return TableName.of(text + POSITION_SUFFIX);
    }
}
