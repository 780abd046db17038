package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.backend.TableListing;
import io.blockdb.cli.backend.TransactionDatabase;
import io.blockdb.cli.backend.WritePermissions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports the tables that writes create implicitly. Values in such a table cannot be erased, so a misspelt name must
 * not go unnoticed. Tables are never dropped, so the database is consulted only for a name that this session has not
 * seen.
 *
 * <p>Threading: not thread-safe.
 */
public final class ImplicitTables {
    /**
     * A table that a write would create implicitly.
     *
     * @param suggestion a "did you mean" suffix that names a similar table; empty if there is none
     */
    public record NewTable(TableName name, String suggestion) {
        /** Returns the warning to show before the table is created. */
        public String warning() {
            return "table '" + name + "' does not exist" + suggestion
                    + ". It will be created as write-once, and the values written cannot be erased"
                    + " ('table create' offers other kinds)";
        }
    }

    private final CliSession session;

    /** The tables that need no further lookup, because they are known to exist or their lookup has failed. */
    private final Set<TableName> seen = new HashSet<>(List.of(TableName.DEFAULT));

    /** The tables that the open transaction will create implicitly if it commits. */
    private final Map<TableName, NewTable> uncommitted = new LinkedHashMap<>();

    ImplicitTables(CliSession session) {
        this.session = session;
    }

    /**
     * Returns those of the given tables that a write would create implicitly. The result is empty if implicit creation
     * is disabled, or the tables cannot be listed.
     *
     * @param db null if there is no database yet
     */
    public List<NewTable> missing(@Nullable Database db, Set<TableName> tables) {
        List<TableName> unknown = new ArrayList<>(tables);
        unknown.removeAll(seen);
        unknown.removeAll(uncommitted.keySet());
        if (unknown.isEmpty()) {
            return List.of();
        }
        TableListing listing = db == null ? TableListing.OF_NEW_DATABASE : db.tablesBeforeWrite();
        if (listing == null) {
            seen.addAll(unknown);
            return List.of();
        }
        seen.addAll(listing.names());
        unknown.removeAll(seen);
        if (unknown.isEmpty() || !listing.implicitTables()) {
            return List.of();
        }
        List<String> known = listing.names().stream().map(TableName::toString).toList();
        return unknown.stream()
                .map(name -> new NewTable(name, UnknownTable.suggestion(name, known)))
                .toList();
    }

    /**
     * Runs a write, and reports the tables that it creates implicitly. In interactive mode on a terminal, the user is
     * asked first. In a transaction the user is only warned, because the transaction could time out during a prompt and
     * can still be rolled back.
     *
     * @throws NotAllowedException if the user declines
     */
    public <T> T write(Database db, Set<TableName> tables, DatabaseProvider.Work<T> write) throws IOException {
        List<NewTable> missing = missing(db, tables);
        if (missing.isEmpty()) {
            return write.with(db);
        }
        if (db instanceof TransactionDatabase) {
            T result = write.with(db);
            for (NewTable table : missing) {
                uncommitted.put(table.name(), table);
                if (session.prompter() != null) {
                    session.messages().warning(table.warning() + ". 'commit' confirms this, 'rollback' cancels it");
                }
            }
            return result;
        }
        if (session.prompter() != null && !confirm(missing, db.permissions())) {
            throw new NotAllowedException(Confirmation.CANCELLED);
        }
        T result = write.with(db);
        created(missing);
        return result;
    }

    /**
     * Asks the user whether to create tables, and returns whether the write may proceed. Returns true without asking if
     * the list is empty, or if the server will reject the write anyway for lack of permissions.
     */
    public boolean confirm(List<NewTable> tables, WritePermissions permissions) throws IOException {
        return tables.isEmpty()
                || !tables.stream().map(NewTable::name).allMatch(permissions::mayWrite)
                || Confirmation.askOrContinue(
                        session,
                        tables.stream().map(NewTable::warning).toList(),
                        tables.size() == 1 ? "Create the table?" : "Create the tables?");
    }

    /** Prints a note for each table that a write has just created implicitly, and remembers that it exists. */
    public void created(Collection<NewTable> tables) {
        for (NewTable table : tables) {
            seen.add(table.name());
            session.messages()
                    .note("created table '" + table.name()
                            + "' implicitly: it is write-once, and the values written cannot be erased"
                            + table.suggestion());
        }
    }

    /** Returns and forgets the tables that the open transaction creates if it commits. */
    public List<NewTable> endTransaction() {
        List<NewTable> tables = List.copyOf(uncommitted.values());
        uncommitted.clear();
        return tables;
    }
}
