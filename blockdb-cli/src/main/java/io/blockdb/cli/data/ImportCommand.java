package io.blockdb.cli.data;

import io.blockdb.base.TableName;
import io.blockdb.cli.BaseCommand;
import io.blockdb.cli.Cancellation;
import io.blockdb.cli.ExitCode;
import io.blockdb.cli.LifetimeClock;
import io.blockdb.cli.Limits;
import io.blockdb.cli.TableOption;
import io.blockdb.cli.UsageException;
import io.blockdb.cli.data.ImportJournal.Place;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.database.NotAllowedException;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.Sizes;
import io.blockdb.cli.output.TimeTaken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
            "option that decides.",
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
            "its beginning. Entries that another import wrote to write-once tables count as already there.",
            "",
            "In versioned tables every put adds a revision. --unchanged skip leaves out a value that is already",
            "the newest. Each batch is compared just before it is written. If somebody else writes the same key",
            "at that moment, either value may become the newest. The history has both.",
            "",
            "When the command ends, everything is on disk. A power failure during the import can lose its last",
            "second.",
            "",
            "Exit code 1: some lines of the file were not written, by this run or by the one that it continues.",
            "",
            "Examples:",
            "  blockdb-cli import customers.csv --key id --table customers",
            "  blockdb-cli import orders.csv.gz --key-template 'order/{year}/{id}'",
            "  blockdb-cli import bank.csv --key-template '{day}/{text}/{amount}/{#line}'",
            "  blockdb-cli import prices.csv --key item --table prices --unchanged skip",
            "  blockdb-cli import rates.tsv --key currency --value rate --strict",
            "  blockdb-cli import events.jsonl --key id",
            "  zcat dump.jsonl.gz | blockdb-cli import --table packages -"
        })
public final class ImportCommand extends BaseCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.number("lines", ""),
            Column.number("imported", ""),
            Column.number("existing", ""),
            Column.number("failed", ""),
            Column.number("duration_ms", ""),
            Column.number("expired", ""),
            Column.number("resumed_behind_line", ""));

    /** Failures that are printed with their line. Further ones are only counted. */
    private static final int FAILURES_SHOWN = 20;

    /** What to do with a put to a versioned table if its value is already the newest one. */
    enum Unchanged {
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

    @Option(
            names = "--strict",
            description = "Stop at the first line that cannot be written. Nothing of its batch is written.")
    private boolean strict;

    @Option(names = "--restart", description = "Import the whole file again, even if it was imported before.")
    private boolean restart;

    @Option(
            names = "--unchanged",
            paramLabel = "write|skip",
            description = "In versioned tables, write or skip a value that is already the newest; default: write.")
    private Unchanged unchanged = Unchanged.WRITE;

    @Option(
            names = "--batch-size",
            paramLabel = "N",
            description = "Operations in a batch, 1 to 10,000; default: 1,000.")
    private int batchSize = 1000;

    @Mixin
    private InputOptions input;

    @Mixin
    private TableOption table;

    private @Nullable Place resumedAt;

    /** The database to write to. Set before the first line is read. */
    private @Nullable Database target;

    @Override
    protected List<OutputFormat> formats() {
        return SENTENCE;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (batchSize < 1 || batchSize > Limits.BATCH_OPERATIONS) {
            throw new UsageException("--batch-size must be 1 to " + Counts.format(Limits.BATCH_OPERATIONS));
        }
        TableName name = table.toWrite();
        long begun = System.nanoTime();
        try (LineSource source = LineSource.open(file, session());
                OperationInput operations = input.open(source, file, name, new LifetimeClock(this::lifetimeBegin))) {
            ImportJournal journal = journal(name);
            Importer importer = database().loading(db -> run(db, source, operations, journal));
            out().flush();
            print(importer, format, (System.nanoTime() - begun) / 1000);
            return importer.failed() == 0 ? ExitCode.DONE : ExitCode.NO;
        } catch (Importer.StoppedException e) {
            messages().error(String.valueOf(e.getMessage()));
            return ExitCode.NO;
        }
    }

    /** The journal of this import; null if the input cannot be read twice. */
    private @Nullable ImportJournal journal(TableName name) throws IOException {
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
                    input.meaning(file, name),
                    content -> input.check(file, content),
                    bytes -> bar.show(bytes, size, Sizes.format(bytes)));
        }
    }

    private long lifetimeBegin() throws IOException {
        return Objects.requireNonNull(target).expiryAfter(Duration.ZERO);
    }

    private Importer run(Database db, LineSource source, OperationInput input, @Nullable ImportJournal journal)
            throws IOException {
        target = db;
        Place from = Place.start(0);
        Written written = Written.nothing(db);
        Place last = journal == null ? null : last(db, journal);
        if (restart) {
            from = Place.start(ImportJournal.runAfter(last));
        } else if (journal != null && last != null) {
            from = last;
            written = journal.written(db, last.run());
            input.skipTo(last.offset(), last.lines());
            resumedAt = last;
        }
        try (ProgressBar bar = new ProgressBar(session(), "Importing", true)) {
            bar.startAt(source.bytesRead());
            Importer importer = new Importer(
                    db, journal, from, written, strict, unchanged == Unchanged.SKIP, listener(source, bar));
            try (ImportReader reader =
                    new ImportReader(input, source::bytesRead, session().clock(), batchSize)) {
                ImportBatch batch = reader.take();
                noteResumption(batch == null);
                for (; batch != null; batch = reader.take()) {
                    session().cancellation().check();
                    importer.write(batch);
                }
            } catch (IOException | Importer.StoppedException | Cancellation.CancelledException e) {
                bar.clear();
                messages()
                        .note("stopped at line %s; what was imported before is kept: %s"
                                .formatted(Counts.format(importer.linesEnded()), summary(importer)));
                throw e;
            }
            long failed = importer.failed() - from.failed();
            if (failed > FAILURES_SHOWN) {
                bar.clear();
                messages().note("%s could not be written in total".formatted(Counts.format(failed, "line")));
            }
            return importer;
        }
    }

    /** How far the import has come; null if it never began, or if the user may not read that. */
    private @Nullable Place last(Database db, ImportJournal journal) throws IOException {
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
        Place place = resumedAt;
        if (place == null) {
            return;
        }
        messages()
                .note(
                        complete
                                ? "this file was already imported completely; --restart imports it again"
                                : "this file was already imported up to line %s: continuing after it; --restart imports it from the beginning"
                                        .formatted(Counts.format(place.lines())));
        if (place.failed() > 0) {
            messages()
                    .error(
                            "%s of this file %s never written%s %d; --restart --unchanged skip reads it again and says why"
                                    .formatted(
                                            Counts.format(place.failed(), "line"),
                                            place.failed() == 1 ? "was" : "were",
                                            place.failed() == 1 ? ": line" : ", the first is line",
                                            place.firstFailed()));
        }
    }

    private Importer.Listener listener(LineSource source, ProgressBar bar) {
        return new Importer.Listener() {
            private final long begun = System.nanoTime();
            private long lines;
            private long failures;

            @Override
            public void failed(long line, String reason) {
                failures++;
                if (failures <= FAILURES_SHOWN) {
                    bar.clear();
                    messages().error("line " + line + ": " + reason);
                } else if (failures == FAILURES_SHOWN + 1) {
                    bar.clear();
                    messages().note("more lines cannot be written; they are only counted");
                }
            }

            @Override
            public void reached(ImportBatch batch) {
                lines += batch.lines();
                if (bar.due()) {
                    double seconds = (System.nanoTime() - begun) / 1e9;
                    String speed = Counts.format((long) (lines / Math.max(seconds, 0.001)));
                    String detail = Counts.format(lines, "line") + ", " + speed + "/s";
                    bar.showWithTimeLeft(batch.bytesRead(), source.size(), detail);
                }
            }
        };
    }

    private static String summary(Importer importer) {
        return "imported %s, already there %s, failed %s%s"
                .formatted(
                        Counts.format(importer.imported()),
                        Counts.format(importer.existing()),
                        Counts.format(importer.failed()),
                        importer.expired() == 0 ? "" : ", expired " + Counts.format(importer.expired()));
    }

    private void print(Importer importer, OutputFormat format, long micros) throws IOException {
        Place resumed = resumedAt;
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        importer.lines(),
                        importer.imported(),
                        importer.existing(),
                        importer.failed(),
                        micros / 1000,
                        importer.expired(),
                        resumed == null ? 0L : resumed.lines());
            }
        } else {
            out().line("Read %s in %s: %s"
                    .formatted(Counts.format(importer.lines(), "line"), TimeTaken.format(micros), summary(importer)));
        }
    }
}
