package io.blockdb.cli.data;

import io.blockdb.base.TableName;
import io.blockdb.cli.database.Database;
import io.blockdb.client.wire.NotAllowedException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which tables are versioned; the database is asked once.
 *
 * <p>Threading: one thread at a time.
 */
public final class TablePolicies {
    private final Database db;
    private @Nullable Set<TableName> versioned;

    public TablePolicies(Database db) {
        this.db = db;
    }

    /** Makes the next call ask the database again, after a table was created. */
    public void forget() {
        versioned = null;
    }

    /** Whether a table is versioned. Also true if the user may not list the tables. */
    public boolean isVersioned(TableName table) throws IOException {
        Set<TableName> known = versioned;
        if (known == null) {
            known = new HashSet<>();
            try {
                for (TableInfo info : db.tables()) {
                    if (info.policy() == TablePolicy.VERSIONED) {
                        known.add(info.name());
                    }
                }
            } catch (NotAllowedException e) {
                return true;
            }
            versioned = known;
        }
        return known.contains(table);
    }
}
