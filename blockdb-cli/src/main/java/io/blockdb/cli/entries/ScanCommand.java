package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.SingleShardGuard;
import io.blockdb.cli.check.StateRows;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.KeyRangeOptions;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.SinceExpiredOption;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.trust.ProvedOptions;
import io.blockdb.cli.trust.ProvedRead;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code scan}: prints keys and values in the order of the keys' bytes. */
@Command(
        name = "scan",
        description = "List keys and values in key order.",
        footer = {
            "",
            "On a terminal, prints a table of at most 1,000 rows unless you set --limit. To a pipe or file, prints",
            "all rows as JSON lines, which 'import' can read.",
            "",
            "Keys and values that are not valid UTF-8 appear in hexadecimal (0x...) in a table. In JSON and CSV, such",
            "a row is base64-encoded, as indicated by its 'encoding' field. Use --for-spreadsheet if you will open",
            "the output in a spreadsheet, which treats values that begin with = + - @ as formulas.",
            "",
            "--keys-only and --count do not read values, which is faster if the values are large.",
            "",
            "Examples:",
            "  blockdb-cli scan --prefix user/",
            "  blockdb-cli scan --from 2026-01 --to 2026-02 --output csv",
            "  blockdb-cli scan --reverse --limit 10",
            "  blockdb-cli scan --prefix user/ --count",
            "  blockdb-cli scan --table payments --prefix 2026-03/ --proved --proof march.jsonl",
            "  blockdb-cli scan --table sessions --at 100",
            "  blockdb-cli scan --table sessions --at 2026-06-30T23:59:59Z"
        })
public final class ScanCommand extends RecordsCommand {
    private static final long TERMINAL_LIMIT = 1000;

    static final List<Column> COLUMNS = List.of(
            Column.bytes("key", "KEY"),
            Column.bytes("value", "VALUE"),
            Column.text("table", ""),
            Column.number("sequence_number", ""),
            Column.text("state", ""));

    static final List<Column> KEYS =
            List.of(Column.bytes("key", "KEY"), Column.text("table", ""), Column.number("sequence_number", ""));

    private static final List<Column> COUNT = List.of(Column.text("table", ""), Column.number("count", ""));

    @Mixin
    private KeyRangeOptions keys;

    @Option(names = "--limit", paramLabel = "N", description = "Print at most N rows; 0 means no limit.")
    private @Nullable Long limit;

    @Option(names = "--reverse", description = "Scan in descending key order.")
    private boolean reverse;

    @Option(names = "--keys-only", description = "Omit the values.")
    private boolean keysOnly;

    @Option(names = "--count", description = "Print only the number of keys.")
    private boolean count;

    @Mixin
    private TableOption table;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Converter.class,
            description = "Read as of this block height, timestamp or date. A date such as 2026-06-30 means the end of"
                    + " that day.")
    private @Nullable AtOption at;

    @Mixin
    private SinceExpiredOption sinceExpired;

    @Mixin
    private ProvedOptions proved;

    /**
     * Makes a plain number the default output of {@code --count}, even in a pipe, so that scripts can use it directly.
     */
    @Override
    protected OutputFormat usualFormat() {
        return count ? OutputFormat.TABLE : super.usualFormat();
    }

    @Override
    public Integer call() throws IOException {
        boolean terminal = session().streams().outIsTerminal();
        OutputFormat format = format();
        TableName name = table.toRead();
        KeyRange range = keys.range();
        if (proved.asked()) {
            return proved(keys.question(name), format);
        }
        if (limit != null && limit < 0) {
            throw new UsageException("--limit must not be negative");
        }
        if (count) {
            if (limit != null || reverse || keysOnly) {
                throw new UsageException("--count counts every key: it takes no --limit, --reverse or --keys-only");
            }
            return count(name, range, format);
        }
        long maxRows = limit == null ? (terminal ? TERMINAL_LIMIT : 0) : limit;
        return database().reading(db -> {
            boolean none = scan(db, name, range, format, maxRows == 0 ? Long.MAX_VALUE : maxRows);
            messages().notes(db.notes().ofRange(name, sinceExpired.point(at), range));
            if (none) {
                UnknownTable.note(db, name, messages());
            }
            return ExitCode.DONE;
        });
    }

    private int proved(StateQuestion question, OutputFormat format) throws IOException {
        if (limit != null || reverse) {
            throw new UsageException(
                    "--verified and --proved check the whole list in its order: they take no --limit or --reverse");
        }
        ProvedRead read = proved.read(session(), database(), question, sinceExpired.with(at));
        if (count) {
            read.run(revision -> {});
            printCount(out(), session(), format, question.table(), read.rows().count());
        } else {
            try (Rows rows = Rows.of(format, session(), keysOnly ? KEYS : StateRows.COLUMNS)) {
                String name = question.table().toString();
                read.run(revision -> rows.add(
                        keysOnly
                                ? new Object[] {revision.key(), name, revision.sequence()}
                                : read.rows().cells(revision)));
            }
        }
        read.printSummary();
        if (at != null) {
            ReadNotes notes = database()
                    .reading(db -> db.notes().ofRange(question.table(), sinceExpired.point(at), keys.range()));
            messages().notes(SinceExpiredOption.forCheckedRead(notes, at));
        }
        return ExitCode.DONE;
    }

    private int count(TableName name, KeyRange range, OutputFormat format) throws IOException {
        long keys = database().reading(db -> {
            SingleShardGuard.note(db, name, messages());
            long found = AtOption.of(db, sinceExpired.with(at))
                    .count(name, range, session().cancellation()::check);
            messages().notes(db.notes().ofRange(name, sinceExpired.point(at), range));
            if (found == 0) {
                UnknownTable.note(db, name, messages());
            }
            return found;
        });
        printCount(out(), session(), format, name, keys);
        return ExitCode.DONE;
    }

    static void printCount(Output out, CliSession session, OutputFormat format, TableName name, long keys)
            throws IOException {
        if (format == OutputFormat.TABLE || format == OutputFormat.RAW) {
            out.line(Long.toString(keys));
            return;
        }
        try (Rows rows =
                format == OutputFormat.CSV ? Rows.of(format, session, COUNT) : Rows.object(out, COUNT, false)) {
            rows.add(name.toString(), keys);
        }
    }

    /** Scans a key range, and prints at most {@code maxRows} rows. Returns true if there were none. */
    private boolean scan(Database db, TableName name, KeyRange range, OutputFormat format, long maxRows)
            throws IOException {
        SingleShardGuard.note(db, name, messages());
        StoreSnapshot snapshot = AtOption.of(db, sinceExpired.with(at));
        StoreScan scan = new StoreScan(
                name, range, keysOnly ? EntryDetail.KEY : EntryDetail.VALUE, reverse, false, StoreScan.MANY);
        long written = 0;
        boolean more;
        try (ScanCursor entries = snapshot.scan(scan);
                Rows rows = Rows.of(format, session(), keysOnly ? KEYS : COLUMNS)) {
            more = entries.next();
            while (more && written < maxRows) {
                if (keysOnly) {
                    rows.add(entries.key(), name.toString(), sequenceOrNull(entries.sequence()));
                } else {
                    row(rows, name, entries.entry().revision(), format);
                }
                written++;
                more = entries.next();
            }
        }
        if (more && limit == null) {
            out().flush();
            messages().note("there are more rows; --limit 0 shows all of them");
        }
        return written == 0;
    }

    static void row(Rows rows, TableName name, Revision revision, OutputFormat format) throws IOException {
        rows.add(
                revision.key(),
                RevisionState.value(revision, format),
                name.toString(),
                sequenceOrNull(revision.sequence()),
                RevisionState.name(revision));
    }

    /** Returns the sequence, or null for an uncommitted write of the open transaction, which has none yet. */
    private static @Nullable Long sequenceOrNull(long sequence) {
        return sequence < 0 ? null : sequence;
    }
}
