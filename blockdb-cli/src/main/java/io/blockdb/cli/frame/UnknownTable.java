package io.blockdb.cli.frame;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.TableInfo;
import java.io.IOException;
import java.util.List;

/** Reports a table that does not exist, and suggests a similar name. */
public final class UnknownTable {
    private UnknownTable() {}

    /** Prints a note if the table does not exist. The default table and system tables are never reported. */
    public static void note(Database db, TableName name, ErrorOutput messages) throws IOException {
        if (name.isSystem() || name.equals(TableName.DEFAULT)) {
            return;
        }
        List<String> known = db.tables().stream()
                .map(TableInfo::name)
                .map(TableName::toString)
                .toList();
        if (!known.contains(name.toString())) {
            String nearest = Spelling.nearest(name.toString(), known);
            messages.note(
                    "there is no table '" + name + "'" + (nearest == null ? "" : " (did you mean '" + nearest + "'?)"));
        }
    }
}
