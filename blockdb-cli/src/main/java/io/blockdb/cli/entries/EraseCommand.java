package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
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
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.Revision;
import io.blockdb.service.Entry;
import io.blockdb.service.ErasedValue;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Encoding;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code erase}: erases the value of one entry for good, or lists what was erased. */
@Command(
        name = "erase",
        description = "Erase a value for good; every proof stays valid.",
        footer = {
            "",
            "Only values that were written while their table was erasable can be erased. The erasure itself is",
            "recorded forever, with its reason and author. When the command returns, the bytes of the value are",
            "gone from the ledger. Copies that may still contain them are listed on standard error. The command",
            "can be repeated, for example after an interruption, or to add --purge-copies.",
            "",
            "In a cluster, the command waits until all members that answer have erased the value, and names those",
            "that have not. Repeat it to check them again.",
            "",
            "Examples:",
            "  blockdb-cli erase user/7 --table people --sequence 4711 --reason \"requested by the customer\"",
            "  blockdb-cli erase user/7 --table people           lists the sequence numbers of the key",
            "  blockdb-cli erase --list --output csv             all erasures",
            "  blockdb-cli erase --pending                       erasures whose bytes may still be on the disk",
            "  blockdb-cli erase --due                           all that is older than its table's --erase-after"
        })
public final class EraseCommand extends RecordsCommand {
    private static final int WAIT_MAX = 600;

    private static final List<Column> ERASED = List.of(
            Column.bytes("key", ""),
            Column.text("table", ""),
            Column.number("sequence_number", ""),
            Column.number("erasure_sequence", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.flag("existing", ""),
            Column.number("quarantined_copies", ""),
            Column.number("backups", ""));

    /** What a cluster adds to {@link #ERASED}. */
    private static final List<Column> ERASED_ON =
            List.of(Column.flag("erased_everywhere", ""), new Column("members", "", Column.Kind.OBJECT));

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
            description = "How KEY is written: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Mixin
    private TableOption table;

    @Option(
            names = "--sequence",
            paramLabel = "N",
            description = "The sequence number of the entry, as 'history' shows it.")
    private @Nullable Long sequence;

    @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, which is recorded with the erasure.")
    private @Nullable String reason;

    @Option(
            names = "--author",
            paramLabel = "NAME",
            defaultValue = "",
            description = "Who erases the value; default:" + " no name.")
    private String author;

    @Mixin
    private EndUserOption endUser;

    @Option(
            names = "--purge-copies",
            description = "Delete the copies of the ledger in quarantine/, for good. Backups are never changed.")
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
            description =
                    "Erase all values that are older than their table's --erase-after. A server does that itself.")
    private boolean due;

    /** The result of an erasure. */
    private record EraseResult(
            Commit commit,
            ErasureCopies copies,
            List<ErasedValue.Member> members,
            @Nullable Boolean backupPending,
            List<Path> purged) {}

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
        if (due) {
            return eraseDue(format);
        }
        if (list || pending) {
            if (written != null || sequence != null || reason != null || purge) {
                throw new UsageException((list ? "--list" : "--pending") + " only lists: it takes no KEY, --sequence,"
                        + " --reason or --purge-copies");
            }
            return print(format);
        }
        String given = written;
        if (given == null) {
            throw new UsageException("KEY is missing; --list shows what was erased");
        }
        TableName name = table.toWrite();
        byte[] key = WriteLimits.key((encoding == null ? Encoding.TEXT : encoding).decode("KEY", given));
        if (sequence == null) {
            return candidates(given, name, key);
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
        if (!author.isEmpty() && root().remote()) {
            throw new UsageException("--author: a server records the logged-in principal as the author");
        }
        return erase(given, name, key, sequence, why, format);
    }

    private String author() {
        return endUser.author().through(author).toString();
    }

    private int eraseDue(OutputFormat format) throws IOException {
        if (written != null
                || table.given()
                || sequence != null
                || reason != null
                || !author().isEmpty()
                || purge
                || list
                || pending) {
            throw new UsageException(
                    "--due follows the rules of all tables: it takes no KEY, and no option but --output");
        }
        root().requireDirectory("--due", "a server erases old values by itself");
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
        return ExitCode.DONE;
    }

    /** Lists the entries of the key, for a command without --sequence. */
    private int candidates(String given, TableName name, byte[] key) throws IOException {
        return database().reading(db -> {
            List<Entry> revisions = Database.history(db.now(), name, key);
            if (revisions.isEmpty()) {
                UnknownTable.note(db, name, messages());
                return ErrorReport.NOT_FOUND.report(messages());
            }
            messages().error("--sequence is missing. The entries of " + Text.printable(given) + " are:");
            for (Entry found : revisions) {
                Revision revision = found.revision();
                messages()
                        .line("  --sequence " + revision.sequence() + "  "
                                + TableRows.time(found.requirePlace().timestamp()) + "  "
                                + RevisionState.name(revision));
            }
            return ExitCode.USAGE;
        });
    }

    private int erase(String given, TableName name, byte[] key, long number, String why, OutputFormat format)
            throws IOException {
        EraseResult done = database().signing(db -> erase(db, name, key, number, why));
        Commit commit = done.commit();
        if (format == OutputFormat.JSON) {
            List<Column> columns = new ArrayList<>(ERASED);
            List<Object> cells = new ArrayList<>(List.of(
                    key,
                    name.toString(),
                    number,
                    commit.sequence(),
                    commit.height(),
                    commit.blockHash().toString(),
                    commit.timestamp(),
                    commit.existing(),
                    (long) done.copies().quarantined().size(),
                    (long) done.copies().backups().size()));
            if (done.backupPending() != null) {
                columns.add(Column.flag("backup_pending", ""));
                cells.add(done.backupPending());
            }
            if (!done.members().isEmpty()) {
                columns.addAll(ERASED_ON);
                cells.add(!Boolean.TRUE.equals(done.backupPending())
                        && done.members().stream().allMatch(ErasedValue.Member::done));
                cells.add(done.members().stream().map(EraseCommand::fields).toList());
            }
            try (Rows rows = Rows.object(out(), columns, false)) {
                rows.add(cells.toArray());
            }
        } else {
            String sentence = commit.existing()
                    ? "The value of %s was already erased (see _erasures, sequence %s)"
                    : "Successfully erased the value of %s (see _erasures, sequence %s)";
            out().line(sentence.formatted(Text.printable(given), commit.sequence()));
        }
        printMembers(done.members());
        Boolean backupPending = done.backupPending();
        if (backupPending != null) {
            messages()
                    .line(
                            backupPending
                                    ? "The continuous backup may still have the value; 'erase --pending' lists it until it is gone"
                                    : "The value is gone from the continuous backup");
        }
        for (Path file : done.purged()) {
            messages().line("Removed " + Text.printable(file.toString()));
        }
        for (Path file : done.copies().quarantined()) {
            messages().line("A copy may remain in " + Text.printable(file.toString()) + "; --purge-copies removes it");
        }
        for (Path backup : done.copies().backups()) {
            messages()
                    .line("A copy may remain in the backup " + Text.printable(backup.toString())
                            + "; erasures do not change backups");
        }
        return ExitCode.DONE;
    }

    private static Map<String, Object> fields(ErasedValue.Member member) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", member.id());
        fields.put("reachable", member.reachable());
        fields.put("overwritten", member.overwritten());
        fields.put("log_purged", member.logPurged());
        return fields;
    }

    /** Says on which members of the cluster the value is gone. */
    private void printMembers(List<ErasedValue.Member> members) {
        String done = members.stream()
                .filter(ErasedValue.Member::done)
                .map(member -> Text.printable(member.id()))
                .collect(Collectors.joining(", "));
        if (!done.isEmpty()) {
            messages().line("The value is gone from the ledger and the Raft log of " + done);
        }
        boolean left = false;
        for (ErasedValue.Member member : members) {
            if (!member.done()) {
                left = true;
                messages()
                        .line(Text.printable(member.id())
                                + (member.reachable()
                                        ? " still has the value in its "
                                                + (member.overwritten() ? "Raft log" : "ledger")
                                        : " does not answer; it erases the value when it returns"));
            }
        }
        if (left) {
            messages().line("Repeat the command to check again");
        }
    }

    private EraseResult erase(Database db, TableName name, byte[] key, long number, String why) throws IOException {
        ErasedValue erased = db.maintenance()
                .erase(name, key, number, why, author(), wait == null ? null : Duration.ofSeconds(wait));
        if (!purge) {
            return new EraseResult(
                    erased.commit(), erased.copies(), erased.members(), erased.backupPending(), List.of());
        }
        BlockDb engine = EmbeddedDatabase.engine(db);
        List<Path> purged = engine.purgeQuarantine();
        return new EraseResult(
                erased.commit(), engine.copiesOf(number), erased.members(), erased.backupPending(), purged);
    }
}
