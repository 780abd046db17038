package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.WritePermissions;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.ImplicitTables;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.imports.DryRunTarget;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportedRange;
import io.blockdb.imports.Importer;
import io.blockdb.imports.rows.SkippedLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Performs a dry run before an import, and decides whether the import may start. With {@code --check-first}, any line
 * that would fail prevents the import. Otherwise the user is asked for confirmation at the terminal.
 *
 * <p>Not thread-safe.
 */
final class ImportCheck implements Importer.Listener {
    /** A dry run's heap budget for tracking keys is the maximum heap size divided by this number. */
    private static final int HEAP_DIVISOR = 8;

    private final CliSession session;
    private final DryRunTarget target;
    private final WritePermissions permissions;
    private final OverriddenTable overridden;

    /**
     * Warnings that cause no line to fail, but suggest a mistake by the user, such as repeated keys in a versioned
     * table.
     */
    private final List<String> likelyMistakes = new ArrayList<>();

    private final FailureFilter filter = new FailureFilter();
    private final List<String> failures = new ArrayList<>();
    private final Set<TableName> declared = new HashSet<>();

    /**
     * The tables that the file writes to without first defining them. If such a table does not exist, the import would
     * create it implicitly.
     */
    private final Set<TableName> undeclared = new LinkedHashSet<>();

    private List<ImplicitTables.NewTable> newTables = List.of();
    private long accepted;
    private long failed;

    /** Whether the import would abort at the last recorded failure, instead of continuing with the following lines. */
    private boolean stops;

    /** The exception that prevented the check from completing, or null. */
    private @Nullable IOException checkFailure;

    /**
     * Creates a check that predicts the failures of an import.
     *
     * @param db null if there is no database yet
     */
    ImportCheck(CliSession session, @Nullable Database db, ImportedRange written, OverriddenTable overridden)
            throws IOException {
        this.session = session;
        this.overridden = overridden;
        this.target = dryRunTarget(db, written, true);
        this.permissions = db == null ? WritePermissions.ALL : db.permissions();
    }

    /**
     * Creates a dry-run target that spills its keys to temporary files, so that the heap does not limit the size of the
     * input.
     */
    static DryRunTarget dryRunTarget(@Nullable Database db, ImportedRange written, boolean failuresOnly)
            throws IOException {
        return new DryRunTarget(
                db,
                written,
                Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
                new SpillFiles(spillDirectory()),
                failuresOnly);
    }

    private static Path spillDirectory() {
        return Path.of(System.getProperty("java.io.tmpdir"));
    }

    /**
     * Simulates the import of all remaining batches, and collects the failures and warnings.
     *
     * @param size the size of the file in bytes, or 0 if unknown
     * @param keyedTable the destination table if the keys come from {@code --key} or {@code --key-template}; null for a
     *     file in export format, where repeated keys are intentional
     */
    void run(
            @Nullable Database db,
            ImportReader reader,
            long size,
            boolean strict,
            boolean skipUnchanged,
            @Nullable TableName keyedTable) {
        Importer importer = null;
        try (ProgressBar bar = new ProgressBar(session, "Checking", true)) {
            // A write-once table rejects a repeated key. In a versioned table, the later row silently replaces the
            // earlier one, so warn about it.
            boolean replaces = keyedTable != null && target.isVersioned(keyedTable);
            importer = new Importer(
                    target, null, strict, skipUnchanged, this, replaces ? new SpillFiles(spillDirectory()) : null);
            for (ImportBatch batch = reader.take(); batch != null && isPermitted(db, batch); batch = reader.take()) {
                importer.write(batch);
                if (target.overflowed()) {
                    throw new IOException("not enough space in " + spillDirectory() + " to check for duplicate keys:"
                            + " choose another directory with BLOCKDB_JAVA_OPTS=-Djava.io.tmpdir=DIR");
                }
                if (bar.due()) {
                    bar.show(batch.bytesRead(), size, CountFormat.format(importer.lines(), "line"));
                }
            }
            if (replaces && importer.repeatedKeys().count() > 0) {
                likelyMistakes.add(importer.repeatedKeys().warning()
                        + ". If each row is a record of its own, choose a unique key with --key-template");
            }
        } catch (Importer.StoppedException e) {
            stop(e.line(), e.reason());
        } catch (IOException e) {
            checkFailure = e;
        }
        accepted = importer == null ? 0 : importer.imported();
        findNewTables(db, undeclared);
    }

    /**
     * Determines which of the given tables the import would create implicitly, and stores them for the confirmation
     * prompt.
     */
    void findNewTables(@Nullable Database db, Set<TableName> tables) {
        newTables = session.implicitTables().missing(db, tables);
    }

    /**
     * Returns whether the user has all permissions that the batch needs. If not, it records that the import would stop,
     * because a server rejects the whole batch for a missing permission.
     */
    private boolean isPermitted(@Nullable Database db, ImportBatch batch) throws IOException {
        if (permissions.isAdmin()) {
            return true;
        }
        TableLine table = batch.table();
        if (table != null && (db == null || !db.hasTable(table))) {
            stop(table.line(), "creating table '" + table.table() + "' requires the role admin");
        }
        batch.operations().stream()
                .filter(row -> !permissions.mayWrite(row.table()))
                .findFirst()
                .ifPresent(row -> stop(row.line(), "writing to table '" + row.table() + "' requires the role writer"));
        return !stops;
    }

    private void stop(long line, String reason) {
        stops = true;
        failed++;
        failures.add("line " + line + ": " + reason);
    }

    @Override
    public void failed(long line, String reason) {
        failed++;
        if (filter.shows(reason)) {
            failures.add("line " + line + ": " + reason);
        }
    }

    @Override
    public void skipped(SkippedLine line) {}

    @Override
    public void reached(ImportBatch batch) {
        TableLine table = batch.table();
        if (table != null) {
            declared.add(table.table());
            noteOverride(Set.of(table.table()));
        }
        noteOverride(ReportingTarget.tablesOf(batch));
        ReportingTarget.tablesOf(batch).stream()
                .filter(name -> !declared.contains(name))
                .forEach(undeclared::add);
    }

    private void noteOverride(Set<TableName> tables) {
        String warning = overridden.warning(tables);
        if (warning != null) {
            likelyMistakes.add(warning);
        }
    }

    /**
     * Returns true if the check has produced no warning. Otherwise it prints the warnings as errors, as
     * {@code --stop-on-warning} requires.
     */
    private boolean hasNoWarning() {
        List<String> warnings = new ArrayList<>(likelyMistakes);
        newTables.forEach(table -> warnings.add(table.warning()));
        target.gaps().forEach(gap -> warnings.add("not checked before the import: " + gap));
        warnings.forEach(session.messages()::error);
        if (!warnings.isEmpty()) {
            session.messages().note("nothing was written, because of --stop-on-warning");
        }
        return warnings.isEmpty();
    }

    /**
     * Reports the results of the check, and returns whether the import may start.
     *
     * @param required whether a predicted failure prevents the import outright, without a confirmation prompt
     * @param stopOnWarning whether a warning also prevents the import
     */
    boolean allowsImport(boolean required, boolean stopOnWarning) throws IOException {
        IOException cause = checkFailure;
        if (required && (cause != null || failed > 0)) {
            failures.forEach(session.messages()::error);
            if (cause != null) {
                session.messages().note("nothing was written, because the check could not be completed");
                throw cause;
            }
            session.messages()
                    .note("nothing was written, because " + (stops ? "at least " : "")
                            + CountFormat.format(failed, "line") + " would fail");
            return false;
        }
        if (stopOnWarning) {
            return hasNoWarning();
        }
        target.gaps().forEach(gap -> session.messages().warning("not checked before the import: " + gap));
        if (!Confirmation.canAsk(session)) {
            likelyMistakes.forEach(session.messages()::warning);
            return true;
        }
        if (confirm()) {
            return true;
        }
        session.messages().error(Confirmation.CANCELLED);
        return false;
    }

    /**
     * Asks the user to confirm the import if necessary, with at most one prompt, and returns whether to proceed.
     * Failures need no confirmation if no line would be written at all.
     */
    private boolean confirm() throws IOException {
        List<String> warnings = new ArrayList<>(failures);
        if (checkFailure != null) {
            warnings.add("the check could not be completed: " + ErrorReport.text(checkFailure));
        } else if (accepted == 0 || (failed == 0 && likelyMistakes.isEmpty())) {
            return session.implicitTables().confirm(newTables, permissions);
        } else if (failed > 0) {
            warnings.add("%s would be written, and %s. A partial import cannot be rolled back"
                    .formatted(
                            CountFormat.format(accepted, "line"),
                            stops ? "then the import would stop" : CountFormat.format(failed) + " would fail"));
        }
        warnings.addAll(likelyMistakes);
        newTables.forEach(table -> warnings.add(table.warning()));
        return Confirmation.askOrContinue(session, warnings, "Import anyway?");
    }
}
