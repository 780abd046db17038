package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.SingleShardGuard;
import io.blockdb.cli.check.StateRows;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.trust.ProvedOptions;
import io.blockdb.cli.trust.ProvedRead;
import io.blockdb.db.Revision;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Entry;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.text.TimeToLive;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code history}: prints every revision of a key. */
@Command(
        name = "history",
        description = "Print all revisions of a key, newest first.",
        footer = {
            "",
            "Includes deleted, expired and erased entries. If a principal wrote an entry, its id is shown, and also",
            "its name if you have permission to see it.",
            "",
            "Exit code 1: the key was never written.",
            "",
            "Examples:",
            "  blockdb-cli history session/7 --table sessions",
            "  blockdb-cli history session/7 --table sessions --from 2026-03-01T00:00:00Z --to 2026-04-01T00:00:00Z",
            "  blockdb-cli history parcel/7 --table titles --proved --proof parcel-7.jsonl",
            "  blockdb-cli history greeting --output jsonl"
        })
public final class HistoryCommand extends RecordsCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.bytes("key", ""),
            Column.number("sequence_number", "SEQUENCE"),
            Column.number("height", "HEIGHT"),
            Column.time("timestamp", "TIME"),
            Column.text("state", "STATE"),
            Column.time("expires_at", ""),
            Column.bytes("value", "VALUE"));

    /**
     * The index of the author's column in table output, just before the value. It replaces {@code expires_at}, which
     * tables do not show.
     */
    private static final int AUTHOR_COLUMN = 5;

    @Mixin
    private KeyArgument key;

    @Mixin
    private TableOption table;

    @Option(
            names = "--from",
            paramLabel = "TIME",
            converter = BoundConverter.class,
            description = "Only entries written at this time or later. A date means the end of that day, as in 'diff'.")
    private @Nullable Bound from;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            converter = BoundConverter.class,
            description = "Only entries written before this time, or by the end of this date.")
    private @Nullable Bound to;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Converter.class,
            description = "Read as of this block height, timestamp or date. A date such as 2026-06-30 means the end of"
                    + " that day.")
    private @Nullable AtOption at;

    @Mixin
    private ProvedOptions proved;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName name = table.toRead();
        byte[] bytes = key.bytes();
        if (proved.asked()) {
            int exit = proved(StateQuestion.history(name, bytes), format);
            messages().notes(database().reading(db -> notes(db, name, bytes)));
            return exit;
        }
        if (from != null && to != null && from.micros() > to.micros()) {
            messages().warning("--from is later than --to, so the period is empty");
        }
        if (from != null && from.isDate()) {
            messages().note("a date means the end of that day: to include a day, pass the previous day to --from");
        }
        boolean found = database().reading(db -> {
            boolean any = print(db, name, bytes, format);
            messages().notes(notes(db, name, bytes));
            return any;
        });
        return found ? ExitCode.DONE : ErrorReport.NOT_FOUND.report(messages());
    }

    private ReadNotes notes(Database db, TableName name, byte[] bytes) throws IOException {
        ReadPoint end = to == null ? AtOption.asOf(at).point() : to.point();
        return db.notes().ofChanges(name, from == null ? null : from.point(), end.only(name, bytes));
    }

    private int proved(StateQuestion question, OutputFormat format) throws IOException {
        if (from != null || to != null) {
            throw new UsageException("--verified and --proved check the whole history: they take no --from or --to");
        }
        List<ProvedRevision> found = new ArrayList<>();
        ProvedRead read = proved.read(session(), database(), question, at);
        read.run(found::add);
        try (Rows rows = Rows.of(format, session(), StateRows.COLUMNS)) {
            for (int i = found.size() - 1; i >= 0; i--) {
                rows.add(read.rows().cells(found.get(i)));
            }
        }
        read.printSummary();
        return found.isEmpty() ? ExitCode.NO : ExitCode.DONE;
    }

    private boolean print(Database db, TableName name, byte[] bytes, OutputFormat format) throws IOException {
        SingleShardGuard.note(db, name, messages());
        List<Entry> revisions = Database.history(AtOption.of(db, at), name, bytes);
        if (revisions.isEmpty()) {
            UnknownTable.note(db, name, messages());
            return false;
        }
        long now = TimeToLive.expiry(session().clock(), 0);
        boolean named = format != OutputFormat.RAW && revisions.stream().anyMatch(AuthorColumns::isNamed);
        boolean shown = named && format == OutputFormat.TABLE;
        List<Column> columns = new ArrayList<>(named ? AuthorColumns.after(COLUMNS) : COLUMNS);
        if (shown) {
            columns.set(AUTHOR_COLUMN, Column.text("author", "AUTHOR"));
        }
        try (Rows rows = Rows.of(format, session(), columns)) {
            for (Entry found : revisions) {
                Revision revision = found.revision();
                BlockRef block = found.requirePlace();
                if ((from != null && block.timestamp() < from.micros())
                        || (to != null && block.timestamp() >= to.micros())) {
                    continue;
                }
                boolean expired = revision.expiresAt() != 0 && revision.expiresAt() <= now;
                String state = RevisionState.name(revision);
                @Nullable
                Object[] cells = {
                    revision.key(),
                    revision.sequence(),
                    block.height(),
                    block.timestamp(),
                    expired && revision.state() == Revision.State.PRESENT ? "expired" : state,
                    revision.expiresAt() == 0 ? null : revision.expiresAt(),
                    RevisionState.value(revision, format)
                };
                if (shown) {
                    cells[AUTHOR_COLUMN] = AuthorColumns.text(found);
                }
                rows.add(named ? AuthorColumns.after(cells, found) : cells);
            }
        }
        return true;
    }

    /**
     * The value of {@code --from} or {@code --to}.
     *
     * @param micros the bound in microseconds since the Unix epoch; for a date, the following midnight in UTC
     * @param point the snapshot at the bound, for the warnings about recording gaps
     */
    private record Bound(long micros, boolean isDate, ReadPoint point) {}

    /** Parses a time such as 2026-12-31T23:59:59Z, or a date such as 2026-12-31. */
    private static final class BoundConverter implements ITypeConverter<Bound> {
        @Override
        public Bound convert(String text) {
            try {
                ReadPoint point = ReadPoint.NOW.time(text, LocalDate.now(ZoneOffset.UTC));
                boolean isDate = text.length() == "2026-12-31".length();
                long micros = isDate ? TimeText.parse(text + "T23:59:59.999999Z") + 1 : TimeText.parse(text);
                return new Bound(micros, isDate, point);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }
}
