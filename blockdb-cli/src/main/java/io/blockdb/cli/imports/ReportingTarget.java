package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.ImplicitTables;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportTarget;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The target of an import that writes. It reports implicitly created tables, and counts the rows for the report of a
 * partial import.
 *
 * <p>Threading: one thread at a time.
 */
final class ReportingTarget implements ImportTarget {
    private static final int TABLES_SHOWN = 5;

    private final ImportTarget target;
    private final Database db;
    private final ImplicitTables implicitTables;
    private final ProgressBar bar;
    private final Set<TableName> tables = new LinkedHashSet<>();
    private long rows;

    ReportingTarget(ImportTarget target, Database db, ImplicitTables implicitTables, ProgressBar bar) {
        this.target = target;
        this.db = db;
        this.implicitTables = implicitTables;
        this.bar = bar;
    }

    /** The tables that a batch writes to. */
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

    /** Reports the rows that an incomplete import leaves in the database. */
    void noteRemains(ErrorOutput messages) {
        if (rows == 0) {
            return;
        }
        String where = tables.size() > TABLES_SHOWN
                ? CountFormat.format(tables.size(), "table")
                : tables.stream()
                        .map(name -> "'" + name + "'")
                        .collect(Collectors.joining(", ", tables.size() == 1 ? "table " : "tables ", ""));
        messages.note(
                "partial import: %s written by this run %s in %s. Importing again with a different key would create duplicates"
                        .formatted(CountFormat.format(rows, "row"), rows == 1 ? "remains" : "remain", where));
    }

    @Override
    public boolean create(TableLine table) throws IOException {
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
