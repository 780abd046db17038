package io.blockdb.cli.options;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.TableInfo;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reports a table that does not exist, and suggests a similar name. */
public final class UnknownTable {
    private UnknownTable() {}

    /** Prints a note if the table does not exist. The default table and the system tables always exist. */
    public static void note(Database db, TableName name, ErrorOutput messages) throws IOException {
        missingTableMessage(db, name).ifPresent(messages::note);
    }

    /**
     * Throws if the table does not exist. This is for commands whose
     * empty result could be mistaken for a successful check.
     */
    public static void refuse(Database db, TableName name) throws IOException {
        Optional<String> message = missingTableMessage(db, name);
        if (message.isPresent()) {
            throw new IOException(message.get());
        }
    }

    /** Throws a usage error if the table does not exist. This is for an empty result that would get a check mark. */
    public static void refuseCheck(Database db, TableName name) throws IOException {
        Optional<String> message = missingTableMessage(db, name);
        if (message.isPresent()) {
            throw new UsageException("nothing was verified: " + message.get());
        }
    }

    private static Optional<String> missingTableMessage(Database db, TableName name) throws IOException {
        if (TableNames.isBuiltIn(name)) {
            return Optional.empty();
        }
        List<String> known = names(db);
        if (known.contains(name.toString())) {
            return Optional.empty();
        }
        return Optional.of("there is no table '" + name + "'" + suggestion(name, known));
    }

    private static List<String> names(Database db) throws IOException {
        return db.tables().stream()
                .map(TableInfo::name)
                .map(TableName::toString)
                .toList();
    }

    /** Returns a "did you mean" suffix with the database's most similar table name, or "" if none is similar. */
    public static String suggestion(Database db, TableName name) throws IOException {
        return suggestion(name, names(db));
    }

    /** Returns a "did you mean" suffix with the most similar of the known table names, or "" if none is similar. */
    static String suggestion(TableName name, List<String> known) {
        String nearest = Spelling.nearest(name.toString(), known);
        for (String other : known) {
            if (other.equalsIgnoreCase(name.toString())) {
                nearest = other;
            }
        }
        return nearest == null ? "" : " (did you mean '" + nearest + "'?)";
    }
}
