package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.ImplicitTables;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportTarget;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Wraps the target of a real import to inform the user. It reports implicitly created tables and an overridden
 * {@code --table}, and counts the written rows for the report on a partial import.
 *
 * <p>Not thread-safe.
 */
final class ReportingTarget implements ImportTarget {
    private static final int TABLES_SHOWN = 5;

    private final ImportTarget target;
    private final Database db;
    private final ImplicitTables implicitTables;
    private final ProgressBar bar;
    private final OverriddenTable overridden;
    private final ErrorOutput messages;
    private final Set<TableName> tables = new LinkedHashSet<>();
    private long rows;

    ReportingTarget(ImportTarget target, Database db, CliSession session, OverriddenTable overridden, ProgressBar bar) {
        this.target = target;
        this.db = db;
        this.implicitTables = session.implicitTables();
        this.messages = session.messages();
        this.overridden = overridden;
        this.bar = bar;
    }

    /** Returns the tables that the batch writes to, in the order of their first operations. */
    static Set<TableName> tablesOf(ImportBatch batch) {
        Set<TableName> names = new LinkedHashSet<>();
        for (OperationLine operation : batch.operations()) {
            names.add(operation.table());
        }
        return names;
    }

    @Override
    public List<Boolean> write(ImportBatch batch) throws IOException {
        Set<TableName> names = tablesOf(batch);
        warnIfOverridden(names);
        List<ImplicitTables.NewTable> missing = implicitTables.missing(db, names);
        List<Boolean> existing = target.write(batch);
        if (!missing.isEmpty()) {
            bar.clear();
            implicitTables.created(missing);
        }
        if (existing.isEmpty()) {
            rows += batch.operations().size();
            tables.addAll(names);
        }
        return existing;
    }

    private void warnIfOverridden(Set<TableName> names) {
        String warning = overridden.warning(names);
        if (warning != null) {
            bar.clear();
            messages.warning(warning);
        }
    }

    /**
     * Formats table names for a message, such as {@code tables 'a', 'b'}. For more than five tables, it gives only
     * their number.
     */
    static String describe(Collection<TableName> tables) {
        return tables.size() > TABLES_SHOWN
                ? CountFormat.format(tables.size(), "table")
                : tables.stream()
                        .map(name -> "'" + Text.printable(name.toString()) + "'")
                        .collect(Collectors.joining(", ", tables.size() == 1 ? "table " : "tables ", ""));
    }

    /** Reports the rows that an incomplete import leaves in the database. */
    void noteRemains() {
        if (rows == 0) {
            return;
        }

        messages.note(
                "partial import: %s written by this run %s in %s. Importing again with a different key would create duplicates"
                        .formatted(
                                CountFormat.format(rows, "row"), rows == 1 ? "remains" : "remain", describe(tables)));
    }

    @Override
    public boolean create(TableLine table) throws IOException {
        warnIfOverridden(Set.of(table.table()));
        return target.create(table);
    }

    @Override
    public boolean isVersioned(TableName table) throws IOException {
        return target.isVersioned(table);
    }

    @Override
    public List<Integer> unchanged(List<OperationLine> operations) throws IOException {
        return target.unchanged(operations);
    }

    @Override
    public List<Boolean> wrote(List<OperationLine> stored) throws IOException {
        return target.wrote(stored);
    }
}
