package io.blockdb.cli.imports;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.backend.TransactionDatabase;
import io.blockdb.cli.definitions.DefinitionsFile;
import io.blockdb.cli.imports.ImportJournal.ResumePoint;
import io.blockdb.cli.options.EndUserOption;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.Cancellation;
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
import io.blockdb.imports.ImportedRange;
import io.blockdb.imports.Importer;
import io.blockdb.imports.rows.FileOptions;
import io.blockdb.imports.rows.ImportedFile;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.imports.rows.OperationInput;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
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

/** {@code import}: writes any number of operations in batches. */
@Command(
        name = "import",
        description = "Write any number of keys and values from a file or a pipe.",
        footer = {
            "",
            "Without --format, the ending of the file sets the format: .csv or .tsv, also before .gz. Anything",
            "else is jsonl. In csv and tsv, the header names the columns. Titles above it, other separators and",
            "UTF-16 are recognized. A JSON object may be on one line or on several, or be an element of an array.",
            "A file that can be read in two ways is refused before anything is written, and the message names the",
            "option that decides. An Excel workbook (.xlsx) is recognized, and its cells keep their types.",
            "",
            "--dry-run shows how the file is read, the first records as they would be stored, and every line that",
            "would fail or be skipped. It writes nothing, and ends with the exit code of the import.",
            "",
            "--type stores a column as an exact JSON number or as an ISO date, and an empty cell of it as null.",
            "If a cell such as 12.400 or 03/04/2026 can mean two things, the file is refused. A row that looks like",
            "a total or a footer is not written. It counts as failed, unless --skip-footer is given.",
            "",
            "With --key or --key-template, the file may have any columns or fields. --value names the one that is",
            "the value. Without --value, a row is stored as a JSON object of strings, and a JSON object as it is",
            "written. Without --key and --key-template, each line is an operation, as in 'export', 'scan' and",
            "'batch'. Its fields are key, value, table, encoding (text or base64), ttl_seconds or expires_at",
            "(microseconds), and type.",
            "",
            "A line that cannot be written is reported with its number and left out. The other lines are written.",
            "With --strict the import stops at that line. In a write-once table, a line with the key and value of",
            "an earlier line fails too: it may be a second event that looks the same. {#line} in the template",
            "gives each row its own key. It is the line number in the file, with ten digits.",
            "",
            "If an import of a file is interrupted, run it again: it continues where it stopped. A complete",
            "import has nothing to do. --restart reads the whole file again. Standard input is always read from",
            "its beginning. Records that another import wrote to write-once tables count as already there.",
            "",
            "In versioned tables every put adds an entry. --unchanged skip leaves out a value that is already",
            "the newest. Each batch is compared just before it is written. If somebody else writes the same key",
            "at that moment, either value may become the newest. The history has both.",
            "",
            "When the command ends, everything is on disk. A power failure during the import can lose its last",
            "second.",
            "",
            "--definitions imports a file of 'export --definitions': holds, rules, retention, indexes and grants",
            "with the records. It needs an admin and new tables, checks everything first, and stops at a record",
            "that cannot be written. Run it again to continue (docs/operate/new-database.md).",
            "",
            "Exit code 1: some lines of the file were not written, by this run or by the one that it continues.",
            "",
            "Examples:",
            "  blockdb-cli import customers.csv --key id --table customers",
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
            Column.number("resumed_behind_line", ""));

    /** What a dry run with definitions prints as JSON. */
    private static final List<Column> DRY_RUN_COLUMNS =
            List.of(Column.flag("dry_run", ""), Column.number("tables", ""), Column.number("records", ""));

    /** The other options would change the records, or write them twice. */
    private static final Set<String> WITH_DEFINITIONS =
            Set.of("--definitions", "--dry-run", "--strict", "--batch-size", "--output");

    /** A dry run may use this part of the heap to remember keys. */
    private static final int HEAP_PARTS = 4;

    /**
     * Where this run begins.
     *
     * @param written the entries that it wrote before it was interrupted
     */
    private record Start(ResumePoint from, ImportedRange written) {}

    /** What to do with a put to a versioned table if its value is already the newest one. */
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
            description = "The file; - reads standard input. Files packed by gzip are unpacked.")
    private String file;

    @Option(names = "--dry-run", description = "Show what the import would do, and write nothing.")
    private boolean dryRun;

    @Option(names = "--definitions", description = "Import a file of 'export --definitions' into new tables.")
    private boolean definitions;

    @Option(
            names = "--strict",
            description = "Stop at the first line that cannot be written. Nothing after it is written.")
    private boolean strict;

    @Option(names = "--restart", description = "Import the whole file again, even if it was imported before.")
    private boolean restart;

    @Option(
            names = "--unchanged",
            paramLabel = "write|skip",
            description = "In versioned tables, write or skip a value that is already the newest; default: write.")
    private UnchangedPolicy unchanged = UnchangedPolicy.WRITE;

    @Option(
            names = "--batch-size",
            paramLabel = "N",
            description = "Operations in a batch, 1 to 10,000; default: 1,000.")
    private int batchSize = 1000;

    @Mixin
    private InputOptions options;

    @Mixin
    private TableOption table;

    @Mixin
    private EndUserOption endUser;

    /** Set when the command begins. */
    @SuppressWarnings("NullAway.Init")
    private ImportedFile input;

    private @Nullable ResumePoint resumedAt;

    /** The database to write to. Set before the first line is read, unless a dry run finds none. */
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
        TableName name = table.toWrite();
        Author onBehalfOf = endUser.author();
        input = new ImportedFile(options.given(), ImportedFile.Limits.OF_COMMAND_LINE);
        long begun = System.nanoTime();
        try (LineSource source = FileArgument.open(file, session());
                OperationInput operations = input.open(source, file, name, new LifetimeClock(this::lifetimeBegin))) {
            String hidden = input.layout().hidden();
            if (hidden != null) {
                messages().warning(hidden);
            }
            ImportJournal journal = journal(name, onBehalfOf);
            if (dryRun) {
                return dryRun(source, operations, journal);
            }
            Importer importer = database().loading(db -> load(db, source, operations, journal));
            out().flush();
            print(importer, format, (System.nanoTime() - begun) / 1000, resumedAt == null ? 0 : resumedAt.lines());
            return importer.failed() == 0 ? ExitCode.DONE : ExitCode.NO;
        } catch (Importer.StoppedException e) {
            messages().error(String.valueOf(e.getMessage()));
            return ExitCode.NO;
        }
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
                                + " and its copies, because no erasure reaches them");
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

    /** The journal of this import; null if the input cannot be read twice. */
    private @Nullable ImportJournal journal(TableName name, Author onBehalfOf) throws IOException {
        if (file.equals("-") || !Files.isRegularFile(Path.of(file))) {
            if (restart) {
                throw new UsageException(
                        "--restart works only with a file: an import from a pipe always starts at the beginning");
            }
            return null;
        }
        Path path = Path.of(file);
        long size = Files.size(path);
        try (ProgressBar bar = new ProgressBar(session(), "Reading", true)) {
            return ImportJournal.of(
                    path,
                    onBehalfOf,
                    input.meaning(name),
                    content -> input.check(file, content),
                    bytes -> bar.show(bytes, size, Sizes.format(bytes)));
        }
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
            // The file of a workbook has been read whole by now, so its bytes show no progress.
            ImportProgress progress =
                    new ImportProgress(messages(), bar, input.layout().sheet() == null ? source.size() : 0);
            ImportTarget writing = new DatabaseTarget(db, start.written, endUser.author());
            Importer importer = new Importer(
                    writing,
                    journal == null ? null : journal.after(start.from),
                    strict,
                    unchanged == UnchangedPolicy.SKIP,
                    progress);
            importer.continueAfter(start.from.failed(), start.from.firstFailed());
            try {
                feed(importer, source, operations);
            } catch (IOException | Importer.StoppedException | Cancellation.CancelledException e) {
                bar.clear();
                messages()
                        .note("stopped at line %s; what was imported before is kept: %s"
                                .formatted(CountFormat.format(importer.linesEnded()), importer.summary()));
                throw e;
            }
            progress.end();
            bar.clear();
            warnOfRepeatedKeys(importer, writing);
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
            return simulate(
                    null, new Start(ResumePoint.start(0, ""), new ImportedRange.InLedger(0, -1)), source, operations);
        }
    }

    private int simulate(@Nullable Database db, Start start, LineSource source, OperationInput operations)
            throws IOException {
        DryRunTarget rehearsal =
                new DryRunTarget(db, start.written, Runtime.getRuntime().maxMemory() / HEAP_PARTS);
        DryRunReport report = new DryRunReport(out(), format() == OutputFormat.JSON);
        Importer importer = new Importer(rehearsal, null, strict, unchanged == UnchangedPolicy.SKIP, report.listener());
        importer.continueAfter(start.from.failed(), start.from.firstFailed());
        report.begin(input.layout());
        long stoppedAt = 0;
        try {
            feed(importer, source, operations);
        } catch (Importer.StoppedException e) {
            stoppedAt = e.line();
            report.listener().failed(e.line(), e.reason());
        }
        report.end(importer, stoppedAt, rehearsal);
        warnOfRepeatedKeys(importer, rehearsal);
        return stoppedAt == 0 && importer.failed() == 0 ? ExitCode.DONE : ExitCode.NO;
    }

    /** In a write-once table such rows fail, and in a file of operations they are meant. */
    private void warnOfRepeatedKeys(Importer importer, ImportTarget into) throws IOException {
        FileOptions given = options.given();
        boolean keyed = given.keyField() != null || given.keyTemplate() != null;
        if (keyed && importer.repeatedKeys().count() > 0 && into.isVersioned(table.toWrite())) {
            out().flush();
            messages().warning(importer.repeatedKeys().warning());
        }
    }

    /** Finds where this run begins, and moves the input there. */
    private Start start(Database db, OperationInput operations, @Nullable ImportJournal journal) throws IOException {
        target = db;
        String types = ImportJournal.hashOfTypes(input.typeMeaning());
        ImportedRange nothing = ImportedRange.nothing(db);
        ResumePoint last = journal == null ? null : last(db, journal);
        boolean otherTypes = last != null && !last.types().equals(types);
        if (last != null && otherTypes && !restart && hasRecordsAfter(last)) {
            throw new UsageException(("this file was imported up to line %s with another --type, --decimal-comma or"
                            + " --date-format: continue with the options of that import, or read the whole file again"
                            + " with --restart")
                    .formatted(CountFormat.format(last.lines())));
        }
        if (journal == null || last == null || restart || otherTypes) {
            return new Start(ResumePoint.start(ImportJournal.runAfter(last), types), nothing);
        }
        ImportedRange written = journal.written(db, last.run());
        operations.skipTo(last.offset(), last.lines());
        resumedAt = last;
        return new Start(last, written);
    }

    /** Whether an import that came up to this place is unfinished. */
    private boolean hasRecordsAfter(ResumePoint place) throws IOException {
        try (LineSource source = FileArgument.open(file, session());
                OperationInput rest =
                        input.open(source, file, table.toWrite(), session().clock())) {
            rest.skipTo(place.offset(), place.lines());
            while (rest.next()) {
                try {
                    if (rest.read() instanceof OperationLine) {
                        return true;
                    }
                } catch (UsageException e) {
                    // This row would not be written.
                }
            }
            return false;
        }
    }

    /** Hands all batches of the input to the importer. */
    private void feed(Importer importer, LineSource source, OperationInput operations) throws IOException {
        try (ImportReader reader = new ImportReader(new ImportBatcher(
                operations, source::bytesRead, session().clock(), batchSize, WriteLimits.BATCH_BYTES))) {
            ImportBatch batch = reader.take();
            for (; batch != null && batch.lines() == 0; batch = reader.take()) {
                importer.write(batch); // it has only skipped lines
            }
            noteResumption(batch == null);
            for (; batch != null; batch = reader.take()) {
                session().cancellation().check();
                importer.write(batch);
            }
        }
    }

    /** How far the import has come; null if it never began, or if the user may not read that. */
    private @Nullable ResumePoint last(Database db, ImportJournal journal) throws IOException {
        try {
            return journal.last(db);
        } catch (NotAllowedException e) {
            if (restart) {
                throw e;
            }
            messages()
                    .note(
                            "only auditors may see how far this file was imported before. It is read from its beginning, and"
                                    + " batches that were written within the last day are not written again");
            return null;
        }
    }

    private void noteResumption(boolean complete) {
        ResumePoint place = resumedAt;
        if (place == null) {
            return;
        }
        messages()
                .note(
                        complete
                                ? "this file was already imported completely; --restart imports it again"
                                : "this file was already imported up to line %s: continuing after it; --restart imports it from the beginning"
                                        .formatted(CountFormat.format(place.lines())));
        if (place.failed() > 0) {
            messages()
                    .error(
                            "%s of this file %s never written%s %d; --restart --unchanged skip reads it again and says why"
                                    .formatted(
                                            CountFormat.format(place.failed(), "line"),
                                            place.failed() == 1 ? "was" : "were",
                                            place.failed() == 1 ? ": line" : ", the first is line",
                                            place.firstFailed()));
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
                        resumedBehindLine);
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
