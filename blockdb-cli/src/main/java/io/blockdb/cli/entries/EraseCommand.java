package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.definitions.PreviousLedgers;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.EndUserOption;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.TableRows;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.TableInfo;
import io.blockdb.service.Entry;
import io.blockdb.service.ErasedRecord;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Encoding;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code erase}: permanently erases values of one record, lists erasures, or runs or resumes age-based erasure. */
@Command(
        name = "erase",
        description = "Permanently erase a value (GDPR) without invalidating proofs.",
        footer = {
            "",
            "A value can be erased only if its table was erasable when the value was written. The erasure is recorded",
            "permanently, with its reason and author. When the command returns, the value's bytes have been removed",
            "from the ledger. Copies that may still contain them are listed on standard error. It is safe to repeat",
            "the command, for example after an interruption or to add --purge-copies.",
            "",
            "--revisions applies to the values that the record has when the command starts. If any of them cannot be",
            "erased, none is erased.",
            "",
            "In a cluster, the command waits until all reachable members have erased the value, and lists the members",
            "that have not. Repeat the command to check them again.",
            "",
            "Examples:",
            "  blockdb-cli erase user/7 --table people --sequence 4711 --reason \"ticket 815\"",
            "  blockdb-cli erase user/7 --table people --revisions all --reason \"request 17\"",
            "  blockdb-cli erase user/7 --table people           lists the sequence numbers of the key",
            "  blockdb-cli erase --list --output csv             all erasures",
            "  blockdb-cli erase --pending                       erasures whose bytes may still be on the disk",
            "  blockdb-cli erase --due                           values older than their table's --erase-after",
            "  blockdb-cli erase --resume                        resume automatic erasure after a restore"
        })
public final class EraseCommand extends RecordsCommand {
    private static final int WAIT_MAX = 600;

    /**
     * The maximum number of entries that are listed for the user to choose from if {@code --sequence} is missing.
     * {@code CANDIDATE_BYTES} is the approximate limit on the values that are read for that list.
     */
    private static final int CANDIDATES_MAX = 1_000;

    private static final int CANDIDATE_BYTES = 16 << 20;

    /**
     * The reminder printed after an erasure. BlockDB keeps no record of exports, evidence files or disk snapshots, so
     * it cannot tell whether any exist.
     */
    private static final String UNTRACKED_COPIES = "Erasure does not affect exports, evidence files or disk snapshots";

    private static final List<Column> LIST = List.of(
            Column.bytes("key", "KEY"),
            Column.text("table", "TABLE"),
            Column.number("sequence_number", "SEQUENCE"),
            Column.number("erasure_sequence", "ERASED BY"),
            Column.time("timestamp", "TIME"),
            Column.text("author", "AUTHOR"),
            Column.text("reason", "REASON"),
            Column.text("state", "STATE"));

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "KEY",
            description = "The key: text, 1 to 64,000 bytes of UTF-8.")
    private @Nullable String written;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Mixin
    private TableOption table;

    @Option(names = "--sequence", paramLabel = "N", description = "The entry's sequence number, as shown by 'history'.")
    private @Nullable Long sequence;

    @Option(
            names = "--revisions",
            paramLabel = "WHICH",
            description = "Instead of --sequence: erase 'all' revisions, or the 'older' ones (all except the latest).")
    private @Nullable RevisionScope revisions;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "The reason, which is recorded permanently. Readers can confirm a guess of its text, so use"
                    + " a ticket number rather than sensitive details.")
    private @Nullable String reason;

    @Option(
            names = "--author",
            paramLabel = "NAME",
            defaultValue = "",
            description = "The author to record for the erasure; default: none.")
    private String author;

    @Mixin
    private EndUserOption endUser;

    @Option(
            names = "--purge-copies",
            description = "Permanently delete the ledger copies in quarantine/. Backups are not modified.")
    private boolean purge;

    @Option(
            names = "--wait",
            paramLabel = "SECONDS",
            description = "How long to wait for members and the continuous backup: 0 to 600; default: 10.")
    private @Nullable Integer wait;

    @Option(names = "--list", description = "List all erasures.")
    private boolean list;

    @Option(
            names = "--pending",
            description = "List the erasures whose bytes may still be on the disk or in the continuous backup.")
    private boolean pending;

    @Option(
            names = "--due",
            description = "Erase all values that are older than their table's --erase-after period. A server does this"
                    + " automatically.")
    private boolean due;

    @Option(
            names = "--resume",
            description = "Resume automatic erasure (--erase-after), which is paused after a restore or a cluster"
                    + " recovery.")
    private boolean resume;

    @Option(names = "--yes", description = "With --resume: do not prompt for confirmation.")
    private boolean yes;

    @Override
    protected OutputFormat usualFormat() {
        return list || pending ? super.usualFormat() : OutputFormat.TABLE;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (!list && !pending && format != OutputFormat.TABLE && format != OutputFormat.JSON) {
            throw new UsageException("--output " + format + " needs --list or --pending");
        }
        if (!author.isEmpty() && root().remote()) {
            throw new UsageException("--author: a server records the logged-in principal as the author");
        }
        if (resume) {
            return resume(format);
        }
        if (yes) {
            throw new UsageException("--yes needs --resume, because only --resume prompts for confirmation");
        }
        if (due) {
            return eraseDue(format);
        }
        if (list || pending) {
            if (written != null || sequence != null || revisions != null || reason != null || purge) {
                throw new UsageException((list ? "--list" : "--pending") + " only lists: it takes no KEY, --sequence,"
                        + " --revisions, --reason or --purge-copies");
            }
            return print(format);
        }
        String given = written;
        if (given == null) {
            throw new UsageException("KEY is missing; --list shows what was erased");
        }
        TableName name = table.toWrite();
        byte[] key = WriteLimits.key((encoding == null ? Encoding.TEXT : encoding).decode("KEY", given));
        Long number = sequence;
        RevisionScope scope = revisions;
        if (number == null && scope == null) {
            return listCandidates(given, name, key);
        }
        if (number != null && scope != null) {
            throw new UsageException("give --sequence for one value, or --revisions for several, but not both");
        }
        if (wait != null && (wait < 0 || wait > WAIT_MAX)) {
            throw new UsageException("--wait must be 0 to " + WAIT_MAX + " seconds");
        }
        String why = reason;
        if (why == null || why.isBlank()) {
            throw new UsageException("--reason is missing: it is recorded with the erasure");
        }
        if (purge) {
            root().requireDirectory("--purge-copies", "empty quarantine/ on the machine that has the directory");
        }
        return scope != null
                ? erase(given, name, key, scope, why, format)
                : erase(given, name, key, Objects.requireNonNull(number), why, format);
    }

    private String author() {
        return endUser.author().through(author).toString();
    }

    private boolean selectsValues() {
        return written != null
                || table.given()
                || sequence != null
                || revisions != null
                || reason != null
                || purge
                || list
                || pending;
    }

    private int resume(OutputFormat format) throws IOException {
        if (selectsValues() || due || !endUser.author().toString().isEmpty()) {
            throw new UsageException(
                    "--resume applies to all tables: it takes no KEY, and no option but --yes, --author and"
                            + " --output");
        }
        boolean paused = database().reading(db -> ResumePreview.print(db, messages()));
        if (paused) {
            if (!yes
                    && !Confirmation.ask(
                            session(), "Resume erasing?", "this would permanently erase the values that are due")) {
                messages().line("Nothing was changed");
                return ExitCode.NO;
            }
            database().signing(db -> db.maintenance().resumeErasure(false, author()));
        }
        if (format == OutputFormat.TABLE) {
            out().line(paused ? "Resumed automatic erasure" : "Automatic erasure is not waiting for --resume");
        } else {
            try (Rows rows = Rows.object(out(), List.of(Column.flag("resumed", "")), false)) {
                rows.add(paused);
            }
        }
        return ExitCode.DONE;
    }

    private int eraseDue(OutputFormat format) throws IOException {
        if (selectsValues() || !author().isEmpty()) {
            throw new UsageException(
                    "--due applies the --erase-after periods of all tables: it takes no KEY, and no option"
                            + " but --output");
        }
        root().requireDirectory(
                        "--due",
                        "a server erases old values automatically. Without a cluster, you can stop it and use -d");
        long erased = database().signing(Database::eraseDue);
        if (format == OutputFormat.TABLE) {
            out().line("Erased " + CountFormat.format(erased) + (erased == 1 ? " value" : " values"));
        } else {
            try (Rows rows = Rows.object(out(), List.of(Column.number("erased", "")), false)) {
                rows.add(erased);
            }
        }
        return ExitCode.DONE;
    }

    private int print(OutputFormat format) throws IOException {
        database().reading(db -> {
            try (Rows rows = Rows.of(format, session(), LIST)) {
                db.erasures(
                        pending,
                        erasure -> rows.add(
                                erasure.key(),
                                erasure.table().toString(),
                                erasure.erasedSequence(),
                                erasure.sequence(),
                                erasure.timestamp(),
                                format == OutputFormat.TABLE
                                        ? Author.parse(erasure.author()).describe(null)
                                        : erasure.author(),
                                erasure.reason(),
                                erasure.pending() ? "pending" : "done"));
            }
            return 0;
        });
        if (pending) {
            warnOfUnseenBackup();
        }
        return ExitCode.DONE;
    }

    /**
     * Warns that a data directory's list of pending erasures does not cover its continuous backup, if it has one. Only
     * a running server tracks which erasures the backup lacks.
     */
    private void warnOfUnseenBackup() throws IOException {
        Path directory = database().directory();
        String url = directory == null ? "" : MemberFiles.backupUrl(MemberFiles.dataDirectoryOf(directory));
        if (!url.isEmpty()) {
            messages()
                    .warning("this list covers only the directory, and not its continuous backup " + Text.printable(url)
                            + ". For that, ask the server with --url");
        }
    }

    /**
     * Reports that {@code --sequence} is missing, lists the key's entries for the user to choose from, and returns the
     * exit code.
     */
    private int listCandidates(String given, TableName name, byte[] key) throws IOException {
        return database().reading(db -> {
            StoreSnapshot.History history = db.now().history(name, key, 0, CANDIDATES_MAX, CANDIDATE_BYTES);
            List<Entry> entries = new ArrayList<>(history.revisions());
            Collections.reverse(entries);
            PreviousLedgers.remind(db, messages(), "erasure");
            if (entries.isEmpty()) {
                UnknownTable.note(db, name, messages());
                return ErrorReport.NOT_FOUND.report(messages());
            }
            String which = history.next() < 0 ? "The entries" : "The oldest " + entries.size() + " entries";
            String heading = which + " of " + Text.printable(given) + " are:";
            TableInfo info = db.tables().stream()
                    .filter(each -> each.name().equals(name))
                    .findFirst()
                    .orElse(null);
            if (info == null || info.erasable()) {
                messages().error("--sequence is missing. " + heading);
            } else {
                messages()
                        .error("table '" + name + "' is not erasable. A value can be erased only if its table was"
                                + " erasable when the value was written");
                if (!info.declared()) { // An implicitly created table has never been erasable.
                    return ExitCode.USAGE;
                }
                messages().line("If the table was erasable earlier, select an entry from that time. " + heading);
            }
            for (Entry found : entries) {
                Revision revision = found.revision();
                messages()
                        .line("  --sequence " + revision.sequence() + "  "
                                + TableRows.time(found.requirePlace().timestamp()) + "  "
                                + RevisionState.name(revision));
            }
            if (history.next() >= 0) {
                messages().line("The key has newer entries, which 'history' lists");
            }
            if (entries.size() > 1) {
                messages().line("--revisions all erases all their values, and --revisions older all but the newest");
            }
            return ExitCode.USAGE;
        });
    }

    private int erase(String given, TableName name, byte[] key, long number, String why, OutputFormat format)
            throws IOException {
        List<String> warnings = new ArrayList<>();
        ErasureReport report = database().signing(db -> {
            ErasedValue erased = db.maintenance().erase(name, key, number, why, author(), waitTimeout());
            warnings.addAll(erased.copies().warnings());
            remindOfPredecessors(db, warnings);
            return report(db, erased);
        });
        Commit commit = report.erased().commit();
        if (format == OutputFormat.JSON) {
            printJson(
                    name,
                    key,
                    List.of(Column.number("sequence_number", "")),
                    List.of(number),
                    report,
                    report.erased().copies().warnings());
        } else {
            String sentence = commit.existing()
                    ? "The value of %s was already erased (see _erasures, sequence %s)"
                    : "Successfully erased the value of %s (see _erasures, sequence %s)";
            out().line(sentence.formatted(Text.printable(given), commit.sequence()));
        }
        report.print(messages());
        if (format == OutputFormat.TABLE && !commit.existing()) {
            messages().line(UNTRACKED_COPIES);
        }
        warn(warnings);
        return ExitCode.DONE;
    }

    private int erase(String given, TableName name, byte[] key, RevisionScope scope, String why, OutputFormat format)
            throws IOException {
        record Result(ErasedRecord counts, @Nullable ErasureReport report) {}
        List<String> warnings = new ArrayList<>();
        Result result = database().signing(db -> {
            ErasedRecord done;
            try {
                done = db.maintenance().eraseRevisions(name, key, scope, why, author(), waitTimeout());
            } catch (IOException | RefusedException e) {
                if (ErrorCode.of(e) == ErrorCode.NOT_FOUND) {
                    PreviousLedgers.remind(db, messages(), "erasure"); // The key may be in an earlier database.
                }
                throw e;
            }
            warnings.addAll(done.warnings());
            remindOfPredecessors(db, warnings);
            ErasedValue last = done.last();
            return new Result(done, last == null ? null : report(db, last));
        });
        long erased = result.counts().erased();
        long remaining = result.counts().remaining();
        ErasureReport report = result.report();
        if (format == OutputFormat.JSON) {
            List<Column> counts = List.of(Column.number("erased", ""), Column.number("remaining", ""));
            printJson(
                    name,
                    key,
                    counts,
                    List.of(erased, remaining),
                    report,
                    result.counts().warnings());
        } else {
            out().line("Erased " + CountFormat.format(erased, "value") + " of " + Text.printable(given) + "; it has "
                    + CountFormat.format(remaining, "value") + " left");
        }
        if (report != null) {
            report.print(messages());
        }
        if (format == OutputFormat.TABLE && erased > 0) {
            messages().line(UNTRACKED_COPIES);
        }
        warn(warnings);
        return ExitCode.DONE;
    }

    /**
     * Reminds the user to repeat the erasure in the predecessor databases, from which this one was imported. The
     * reminders are printed as notes, as in other commands, and removed from {@code warnings} so that they do not
     * appear twice.
     */
    private void remindOfPredecessors(Database db, List<String> warnings) {
        List<String> reminders = PreviousLedgers.reminders(db, "erasure");
        reminders.forEach(messages()::note);
        warnings.removeAll(reminders);
    }

    private void warn(List<String> warnings) {
        warnings.forEach(warning -> messages().warning(Text.printable(warning)));
    }

    private @Nullable Duration waitTimeout() {
        return wait == null ? null : Duration.ofSeconds(wait);
    }

    /**
     * Builds the report for an erasure. With {@code --purge-copies}, it first deletes the ledger copies in
     * {@code quarantine/}.
     */
    private ErasureReport report(Database db, ErasedValue erased) throws IOException {
        if (!purge) {
            return new ErasureReport(erased, List.of());
        }
        List<Path> purged = EmbeddedDatabase.engine(db).purgeQuarantine();
        ErasureCopies left = new ErasureCopies(
                List.of(), erased.copies().backups(), erased.copies().warnings());
        return new ErasureReport(new ErasedValue(erased.commit(), left), purged);
    }

    private void printJson(
            TableName name,
            byte[] key,
            List<Column> own,
            List<Long> numbers,
            @Nullable ErasureReport report,
            List<String> warnings)
            throws IOException {
        List<Column> columns = new ArrayList<>(List.of(Column.bytes("key", ""), Column.text("table", "")));
        List<Object> cells = new ArrayList<>(List.of(key, name.toString()));
        columns.addAll(own);
        cells.addAll(numbers);
        if (report != null) {
            report.addTo(columns, cells);
        }
        if (!warnings.isEmpty()) {
            columns.add(new Column("warnings", "", Column.Kind.OBJECT));
            cells.add(warnings);
        }
        try (Rows rows = Rows.object(out(), columns, false)) {
            rows.add(cells.toArray());
        }
    }
}
