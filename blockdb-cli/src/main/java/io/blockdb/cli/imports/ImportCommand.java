package io.blockdb.cli.imports;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.TransactionDatabase;
import io.blockdb.cli.definitions.DefinitionsFile;
import io.blockdb.cli.imports.ImportResumption.Start;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.EndUserOption;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.DurationText;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.imports.DatabaseTarget;
import io.blockdb.imports.DryRunTarget;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportBatcher;
import io.blockdb.imports.ImportTarget;
import io.blockdb.imports.Importer;
import io.blockdb.imports.rows.FileOptions;
import io.blockdb.imports.rows.ImportedFile;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.imports.rows.OperationInput;
import io.blockdb.text.CountFormat;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code import} command, which writes any number of records from a file or a pipe in batches. Unlike
 * {@code batch}, it is not atomic.
 */
@Command(
        name = "import",
        description = "Bulk-load records from a file or a pipe.",
        footer = {
            "",
            "The file extension selects the format: .csv or .tsv, optionally followed by .gz; anything else is",
            "jsonl. In CSV and TSV, the header names the columns. Title lines, other separators, UTF-16 and",
            "Excel workbooks are detected; workbook cells keep their types. JSON objects may span lines or be",
            "array elements. An ambiguous file is rejected before anything is written.",
            "",
            "With --key or --key-template, the file may have any fields. A row is stored as a JSON object of",
            "strings and a JSON object unchanged, unless --value selects one field. In a template, {#line} is",
            "the ten-digit line number. Without a key option, each line is an operation as in 'export', 'scan'",
            "and 'batch', with the fields key, value, table, encoding (text or base64), ttl_seconds or",
            "expires_at (microseconds), and type.",
            "",
            "An import is not atomic: failing lines are reported and skipped, and the others are written. In a",
            "write-once table, a key repeated within the file fails even with the same value.",
            "Use --check-first to validate a regular file before writing. The check cannot foresee concurrent",
            "writes, server size limits, or conflicts with records that you may not read. At a terminal, import",
            "runs this check itself, and asks before a partial import or implicit table creation. It continues",
            "after a minute without an answer. It also asks if a key repeats in a versioned table, or if the",
            "file overrides --table. In scripts, use --stop-on-warning, which stops in all these cases.",
            "",
            "--table applies only to lines that name no table, so an export returns to its own table. --into",
            "redirects the export of one table to another table, which copies it.",
            "",
            "--dry-run shows the detected format, the first records, and every line that would fail or be",
            "skipped. It returns the exit code that the import would return.",
            "",
            "--type stores a column as an exact JSON number or an ISO date, and empty cells as null. Ambiguous",
            "cells such as 12.400 or 03/04/2026 cause the file to be rejected. Rows that look like totals or",
            "footers fail unless you specify --skip-footer.",
            "",
            "To resume an interrupted file import, run it again. Standard input is always read from the",
            "beginning. Identical records from other imports into write-once tables count as \"already there\".",
            "All writes are durable when the command ends; a power failure before then can lose the last",
            "second.",
            "",
            "In versioned tables every put adds a revision. --unchanged skip compares each batch with the",
            "current values just before writing it. After a concurrent write to the same key, either value may",
            "be current.",
            "",
            "--definitions also imports legal holds, constraints, retention, indexes and grants. It requires an",
            "admin and new tables, validates the file first, and stops at the first failing record. Run it",
            "again to resume (docs/operate/new-database.md).",
            "",
            "Exit code 1: some lines were not written, by this run or the run that it resumes.",
            "",
            "Examples:",
            "  blockdb-cli import customers.csv --key id --table customers --stop-on-warning",
            "  blockdb-cli import orders.jsonl --into orders_monday",
            "  blockdb-cli import orders.csv.gz --key-template 'order/{year}/{id}'",
            "  blockdb-cli import bank.csv --key-template '{day}/{text}/{amount}/{#line}'",
            "  blockdb-cli import bank.csv --key id --type amount=number --decimal-comma --skip-footer --dry-run",
            "  blockdb-cli import bank.csv --key id --type booked=date --date-format dd.MM.yyyy",
            "  blockdb-cli import prices.csv --key item --table prices --unchanged skip",
            "  blockdb-cli import rates.tsv --key currency --value rate --strict",
            "  blockdb-cli import events.jsonl --key id",
            "  blockdb-cli import cloudtrail.json.gz --array Records --key eventID",
            "  blockdb-cli import invoices.xlsx --sheet March --key no",
            "  zcat dump.jsonl.gz | blockdb-cli import --table packages -"
        })
public final class ImportCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.number("lines", ""),
            Column.number("imported", ""),
            Column.number("existing", ""),
            Column.number("failed", ""),
            Column.number("duration_ms", ""),
            Column.number("expired", ""),
            Column.number("resumed_behind_line", ""),
            new Column("tables", "", Column.Kind.OBJECT));

    /** The fields of the JSON output of {@code import --definitions --dry-run}. */
    private static final List<Column> DRY_RUN_COLUMNS =
            List.of(Column.flag("dry_run", ""), Column.number("tables", ""), Column.number("records", ""));

    /**
     * The options that can be combined with {@code --definitions}. Any other option would alter the records, or write
     * them twice.
     */
    private static final Set<String> WITH_DEFINITIONS = Set.of(
            "--definitions", "--dry-run", "--check-first", "--stop-on-warning", "--strict", "--batch-size", "--output");

    /**
     * The values of {@code --unchanged}: whether to write or skip a put to a versioned table if the key already has
     * that value.
     */
    enum UnchangedPolicy {
        WRITE,
        SKIP;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "The file; - reads standard input. May be gzip-compressed.")
    private String file;

    @Option(names = "--dry-run", description = "Show what the import would do, and write nothing.")
    private boolean dryRun;

    @Option(names = "--check-first", description = "Validate the whole file, and write nothing if any line would fail.")
    private boolean checkFirst;

    @Option(
            names = "--stop-on-warning",
            description = "Like --check-first, but also write nothing if the check has a warning.")
    private boolean stopOnWarning;

    @Option(
            names = "--into",
            paramLabel = TableOption.LABEL,
            description = "Write all rows to this table, even if the file names another one.")
    private @Nullable String into;

    @Option(names = "--definitions", description = "Import a file of 'export --definitions' into new tables.")
    private boolean definitions;

    @Option(names = "--strict", description = "Stop at the first failing line. Batches already written remain.")
    private boolean strict;

    @Option(names = "--restart", description = "Import the whole file again, even if it was imported before.")
    private boolean restart;

    @Option(
            names = "--unchanged",
            paramLabel = "write|skip",
            description = "In versioned tables, write or skip values equal to the current one; default: write.")
    private UnchangedPolicy unchanged = UnchangedPolicy.WRITE;

    @Option(
            names = "--batch-size",
            paramLabel = "N",
            description = "Operations per batch, 1 to 10,000; default: 1,000.")
    private int batchSize = 1000;

    @Mixin
    private InputOptions options;

    @Mixin
    private TableOption table;

    @Mixin
    private EndUserOption endUser;

    /** The file to import, and its detected layout. Initialised by {@link #call}. */
    @SuppressWarnings("NullAway.Init")
    private ImportedFile input;

    @SuppressWarnings("NullAway.Init")
    private ImportResumption resumption;

    /**
     * Warns if the file's lines name a table other than {@code --table}. The preliminary check and the import share
     * this instance, so that the warning appears only once.
     */
    @SuppressWarnings("NullAway.Init")
    private OverriddenTable overridden;

    /** Whether the preliminary check has run on the file. If so, that check has already reported any repeated keys. */
    private boolean checked;

    /**
     * The database to write to. It is set before the first line is read, but stays null in a dry run if there is no
     * database yet.
     */
    private @Nullable Database target;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (batchSize < 1 || batchSize > WriteLimits.BATCH_OPERATIONS) {
            throw new UsageException("--batch-size must be 1 to " + CountFormat.format(WriteLimits.BATCH_OPERATIONS));
        }
        if (definitions) {
            return importDefinitions(format);
        }
        checkFirst |= stopOnWarning;
        if (checkFirst && !dryRun && !isRegularFile()) {
            throw new UsageException((stopOnWarning ? "--stop-on-warning" : "--check-first")
                    + " reads the input twice, so it requires a regular file: save the input to a file first");
        }
        if (into != null && table.given()) {
            throw new UsageException("--into names the destination table: leave out --table");
        }
        TableName name = destination();
        overridden = new OverriddenTable(table.given() ? name : null);
        Author onBehalfOf = endUser.author();
        input = new ImportedFile(options.given(), ImportedFile.Limits.OF_COMMAND_LINE);
        resumption = new ImportResumption(session(), file, input, name, into != null, restart);
        long begun = System.nanoTime();
        if (into != null && isRegularFile()) {
            try (LineSource source = FileArgument.open(file, session());
                    OperationInput lines =
                            input.open(source, file, name, session().clock())) {
                RedirectedInput.requireOneTable(lines, name);
            }
        }
        try (LineSource source = FileArgument.open(file, session());
                OperationInput operations = open(source, name)) {
            if (input.layout().sheet() != null) {
                options.ignoredByWorkbook().forEach(messages()::warning);
            }
            String hidden = input.layout().hidden();
            if (hidden != null && stopOnWarning && !dryRun) {
                messages().error(hidden);
                messages().note("nothing was written, because of --stop-on-warning");
                return ExitCode.NO;
            } else if (hidden != null) {
                messages().warning(hidden);
            }
            ImportJournal journal = resumption.journal(onBehalfOf);
            if (dryRun) {
                return dryRun(source, operations, journal);
            }
            if (!mayStart(name, journal)) {
                return ExitCode.NO;
            }
            Importer importer = database().loading(db -> load(db, source, operations, journal));
            out().flush();
            print(importer, format, (System.nanoTime() - begun) / 1000, resumption.skippedLines());
            return importer.failed() == 0 ? ExitCode.DONE : ExitCode.NO;
        } catch (Importer.StoppedException e) {
            messages().error(String.valueOf(e.getMessage()));
            return ExitCode.NO;
        }
    }

    private TableName destination() {
        return into == null ? table.toWrite() : TableNames.parseWritable(into);
    }

    private OperationInput open(LineSource source, TableName name) throws IOException {
        OperationInput operations = input.open(source, file, name, new LifetimeClock(this::lifetimeBegin));
        return into == null ? operations : new RedirectedInput(operations, name);
    }

    /**
     * Returns whether the input is a regular file, which can be read twice. A missing file counts as regular, so that
     * opening it reports the error.
     */
    private boolean isRegularFile() {
        return !file.equals("-") && (!Files.exists(Path.of(file)) || Files.isRegularFile(Path.of(file)));
    }

    /**
     * Returns whether the keys are built with {@code --key} or {@code --key-template}, as opposed to being read from a
     * file in export format.
     */
    private boolean isKeyed() {
        FileOptions given = options.given();
        return given.keyField() != null || given.keyTemplate() != null;
    }

    /**
     * Runs the preliminary check if it was requested or the user is at a terminal, and returns whether the import may
     * start. Standard input is not checked. For a named pipe, the check covers only whether the destination table
     * exists.
     */
    private boolean mayStart(TableName name, @Nullable ImportJournal journal) throws IOException {
        if (!checkFirst && (!Confirmation.canAsk(session()) || file.equals("-"))) {
            return true;
        }
        ImportCheck check;
        try {
            // Open an existing database for writing, so that crash recovery runs. Do not create one, because the file
            // may yet be rejected.
            check = database().signing(db -> {
                db.writable(); // fails in an open transaction, or if the directory is a single shard
                return check(db, name, journal);
            });
        } catch (NoDatabaseException e) {
            check = check(null, name, journal);
        }
        return check.allowsImport(checkFirst, stopOnWarning);
    }

    private ImportCheck check(@Nullable Database db, TableName name, @Nullable ImportJournal journal)
            throws IOException {
        if (journal == null) {
            ImportCheck check = new ImportCheck(session(), db, Start.NEW_DATABASE.written(), overridden);
            check.findNewTables(db, Set.of(name));
            return check;
        }
        try (LineSource source = FileArgument.open(file, session());
                OperationInput operations = open(source, name)) {
            Start start = db == null ? Start.NEW_DATABASE : start(db, operations, journal);
            ImportCheck check = new ImportCheck(session(), db, start.written(), overridden);
            checked = true;
            try (ImportReader reader = reader(source, operations)) {
                check.run(
                        db,
                        reader,
                        progressSize(source),
                        strict && !checkFirst,
                        unchanged == UnchangedPolicy.SKIP,
                        isKeyed() ? name : null);
            }
            return check;
        }
    }

    /**
     * Returns the total for the progress bar in bytes, or 0 if it is unknown. For a workbook it is 0, because the whole
     * file has already been read, so the bytes read indicate no progress.
     */
    private long progressSize(LineSource source) {
        return input.layout().sheet() == null ? source.size() : 0;
    }

    private int importDefinitions(OutputFormat format) throws IOException {
        for (OptionSpec given : spec().commandLine().getParseResult().matchedOptions()) {
            if (!given.inherited() && !WITH_DEFINITIONS.contains(given.longestName())) {
                throw new UsageException(
                        "--definitions imports the file as it is, so it cannot be used with " + given.longestName());
            }
        }
        long begun = System.nanoTime();
        DefinitionsImport work = new DefinitionsImport(session(), file, batchSize);
        DefinitionsImport.Result result;
        try {
            result = work.run(database(), dryRun);
        } catch (Importer.StoppedException e) {
            messages().error(String.valueOf(e.getMessage()));
            return ExitCode.NO;
        }
        if (result.refused()) {
            return ExitCode.NO;
        }
        DefinitionsFile read = work.file();
        long tables = read.definitions().tables().size();
        long records = read.records();
        Importer importer = result.records();
        if (format != OutputFormat.JSON) {
            String summary = read.definitions().summary();
            out().line("The file has %s and %s%s"
                    .formatted(
                            CountFormat.format(tables, "table"),
                            CountFormat.format(records, "record"),
                            summary.isEmpty() ? "" : ", with " + summary));
        }
        if (importer != null) {
            print(importer, format, (System.nanoTime() - begun) / 1000, result.resumedBehindLine());
            if (records > 0) {
                out().flush();
                messages()
                        .note("now delete " + Text.printable(file)
                                + " and its copies, because erasure does not cover exported files");
            }
        } else if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), DRY_RUN_COLUMNS, false)) {
                rows.add(true, tables, records);
            }
        } else {
            out().line("Dry run, nothing was written. The import has no conflict with this database");
        }
        return ExitCode.DONE;
    }

    private long lifetimeBegin() throws IOException {
        Database db = target;
        return db == null
                ? ChronoUnit.MICROS.between(Instant.EPOCH, session().clock().instant())
                : db.expiryAfter(Duration.ZERO);
    }

    private Importer load(Database db, LineSource source, OperationInput operations, @Nullable ImportJournal journal)
            throws IOException {
        Start start = start(db, operations, journal);
        try (ProgressBar bar = new ProgressBar(session(), "Importing", true)) {
            bar.startAt(source.bytesRead());
            ImportProgress progress = new ImportProgress(messages(), bar, progressSize(source));
            ReportingTarget writing = new ReportingTarget(
                    new DatabaseTarget(db, start.written(), endUser.author()), db, session(), overridden, bar);
            Importer importer = new Importer(
                    writing,
                    journal == null ? null : journal.after(start.from()),
                    strict,
                    unchanged == UnchangedPolicy.SKIP,
                    progress);
            importer.continueAfter(start.from().failed(), start.from().firstFailed());
            try {
                feed(importer, source, operations);
            } catch (IOException | RuntimeException e) {
                bar.clear();
                messages()
                        .note("the import stopped after line %s: %s"
                                .formatted(CountFormat.format(importer.linesEnded()), importer.summary()));
                writing.noteRemains();
                throw e;
            }
            progress.end();
            bar.clear();
            if (importer.failed() > 0) {
                writing.noteRemains();
            } else if (!importer.tables().isEmpty()) {
                messages().note("imported into " + ReportingTarget.describe(importer.tables()));
            }
            if (!checked) {
                warnOfRepeatedKeys(importer, writing);
            }
            return importer;
        }
    }

    private int dryRun(LineSource source, OperationInput operations, @Nullable ImportJournal journal)
            throws IOException {
        try {
            return database().reading(db -> {
                if (db instanceof TransactionDatabase) {
                    throw TransactionDatabase.refused();
                }
                return simulate(db, start(db, operations, journal), source, operations);
            });
        } catch (NoDatabaseException e) {
            return simulate(null, Start.NEW_DATABASE, source, operations);
        }
    }

    private int simulate(@Nullable Database db, Start start, LineSource source, OperationInput operations)
            throws IOException {
        DryRunTarget dryRunTarget = ImportCheck.dryRunTarget(db, start.written(), false);
        DryRunReport report = new DryRunReport(out(), format() == OutputFormat.JSON);
        Importer importer =
                new Importer(dryRunTarget, null, strict, unchanged == UnchangedPolicy.SKIP, report.listener());
        importer.continueAfter(start.from().failed(), start.from().firstFailed());
        report.begin(input.layout());
        long stoppedAt = 0;
        try {
            feed(importer, source, operations);
        } catch (Importer.StoppedException e) {
            stoppedAt = e.line();
            report.listener().failed(e.line(), e.reason());
        }
        report.end(importer, stoppedAt, dryRunTarget);
        warnOfRepeatedKeys(importer, dryRunTarget);
        String override = overridden.warning(importer.tables());
        if (override != null) {
            out().flush();
            messages().warning(override);
        }
        return stoppedAt == 0 && importer.failed() == 0 ? ExitCode.DONE : ExitCode.NO;
    }

    /**
     * Warns if rows with the same key supersede each other in a versioned table. No warning is needed for a write-once
     * table, where such rows fail, or for a file in export format, where they are intentional.
     */
    private void warnOfRepeatedKeys(Importer importer, ImportTarget written) throws IOException {
        if (isKeyed() && importer.repeatedKeys().count() > 0 && written.isVersioned(destination())) {
            out().flush();
            messages().warning(importer.repeatedKeys().warning());
        }
    }

    private Start start(Database db, OperationInput operations, @Nullable ImportJournal journal) throws IOException {
        target = db;
        return resumption.start(db, operations, journal);
    }

    private ImportReader reader(LineSource source, OperationInput operations) {
        return new ImportReader(new ImportBatcher(
                operations, source::bytesRead, session().clock(), batchSize, WriteLimits.BATCH_BYTES));
    }

    /** Passes all batches of the input to the importer, and tells the user if an earlier import is being resumed. */
    private void feed(Importer importer, LineSource source, OperationInput operations) throws IOException {
        try (ImportReader reader = reader(source, operations)) {
            ImportBatch batch = reader.take();
            for (; batch != null && batch.lines() == 0; batch = reader.take()) {
                importer.write(batch); // the batch has only skipped lines, such as blank rows
            }
            resumption.report(batch == null);
            for (; batch != null; batch = reader.take()) {
                session().cancellation().check();
                importer.write(batch);
            }
        }
    }

    private void print(Importer importer, OutputFormat format, long micros, long resumedBehindLine) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        importer.lines(),
                        importer.imported(),
                        importer.existing(),
                        importer.failed(),
                        micros / 1000,
                        importer.expired(),
                        resumedBehindLine,
                        importer.tables().stream().map(TableName::toString).toList());
            }
        } else {
            out().line("Read %s in %s: %s"
                    .formatted(
                            CountFormat.format(importer.lines(), "line"),
                            DurationText.format(micros),
                            importer.summary()));
        }
    }
}
