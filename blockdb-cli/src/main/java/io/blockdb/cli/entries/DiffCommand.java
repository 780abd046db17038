package io.blockdb.cli.entries;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.SingleShardGuard;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.PeriodOptions;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.trust.CheckedDiff;
import io.blockdb.client.AsOf;
import io.blockdb.client.Verdict;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.Revision;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchNotes;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.Encoding;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code diff}: prints the changes to a table's records between two points in time. */
@Command(
        name = "diff",
        description = "Show what changed between two points in time, and who changed it.",
        footer = {
            "",
            "A point in time (MOMENT) is a block height, a timestamp or a date. A date means the end of that day in",
            "UTC, so --from 2026-03-31 shows the changes after March. A record that was changed and then reverted is",
            "also listed. Counts and sums are each record's net effect, including the changes that --author, --kind or",
            "--changed-field does not match. For what one user did, use 'log --author'.",
            "",
            "Exit code 1 means that the result may be misleading: --where encountered a type mismatch or a field that",
            "no value contains, or --sum found only unreadable values and zeros. An empty result also exits with 1 if",
            "you lack permission to look up the author's name, if no value contains the --changed-field, or if",
            "entries attributed to several users or references were omitted. Exit code 3: the table does not exist.",
            "",
            "Examples:",
            "  blockdb-cli diff --table payments --from 2026-03-31",
            "  blockdb-cli diff --table payments --kind changed,deleted --author ada --output csv",
            "  blockdb-cli diff --table payments --from 2026-03-31 --fields '*' --for-spreadsheet",
            "  blockdb-cli diff --table payments --from 2026-03-31 --where 'total > 1000' --sum total",
            "  blockdb-cli diff --table payments --from 2026-03-31 --changed-field total",
            "  blockdb-cli diff --table payments --prefix 2026-03/ --from 2026-03-31 --proved"
        })
public final class DiffCommand extends BaseCommand {
    private static final long HISTORY_BYTES_MAX = 16 << 20;

    @Mixin
    private TableOption table;

    @Mixin
    private PeriodOptions period;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Only keys with this prefix.")
    private String prefix = "";

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of the prefix: text (default), base64 or hex.")
    private Encoding encoding = Encoding.TEXT;

    @Mixin
    private ChangeOptions changes;

    @Option(names = "--count", description = "Print only the number of records for each kind of change.")
    private boolean count;

    @Option(
            names = "--sum",
            paramLabel = "FIELDS",
            description = "Like --count, but also print the sums of these fields before and after the changes.")
    private String sum = "";

    @Mixin
    private CheckedDiff checked;

    @Override
    protected List<OutputFormat> formats() {
        return List.of(OutputFormat.TABLE, OutputFormat.JSONL, OutputFormat.JSON, OutputFormat.CSV);
    }

    @Override
    public Integer call() throws IOException {
        DiffQuery query = query();
        DiffPrinter printer = new DiffPrinter(session(), format(), query, changes.fields(format(), query));
        try {
            AsOf start = period.start(messages());
            return checked.asked()
                    ? check(start, query, printer)
                    : database().reading(db -> read(db, start, query, printer));
        } catch (NoSuchMomentException e) {
            throw new UsageException("--from or --to: " + e.getMessage());
        }
    }

    private DiffQuery query() {
        DiffQuery query = changes.query(table.toRead()).range(KeyRange.prefix(encoding.decode("--prefix", prefix)));
        return count || !sum.isEmpty() ? ChangeOptions.parse("--sum", sum, query::totals) : query;
    }

    private int read(Database db, @Nullable AsOf first, DiffQuery query, DiffPrinter printer) throws IOException {
        SingleShardGuard.note(db, query.table(), messages());
        StoreSnapshot end = db.read(period.end().point());
        ReadPoint start = first == null ? null : first.point();
        Listing listing = pages(
                end,
                start,
                query,
                (change, names) -> printer.add(change, names, intermediateValues(end, change, printer)::get));
        DiffTotals totals = listing.totals();
        if (query.output() != DiffQuery.Content.TOTALS && !totals.gaps().isEmpty()) {
            // Query the totals separately, because adding up the pages may count a missing or unreadable field twice.
            DiffTotals exact =
                    pages(end, start, query.totals(""), (change, names) -> {}).totals();
            totals = totals.withGaps(exact.compared(), exact.gaps());
        }
        UnknownTable.refuse(db, query.table());
        DiffTotals all = printer.end(totals);
        messages().notes(notes(db, first));
        return explain(messages(), listing.notes(), all.counts().equals(DiffTotals.NONE.counts()), all);
    }

    /**
     * Prints warnings about what could not be searched and, if the result is empty, a note on what was searched.
     * Returns the command's exit code.
     */
    static int explain(ErrorOutput messages, SearchNotes notes, boolean empty, DiffTotals totals) {
        if (empty && !notes.searched().isEmpty()) {
            messages.note(notes.searched() + " If you expected more, check the spelling and the case.");
        }
        notes.warnings().forEach(messages::warning);
        return empty && !notes.warnings().isEmpty() ? ExitCode.NO : exitCode(totals);
    }

    private ReadNotes notes(Database db, @Nullable AsOf start) throws IOException {
        return db.notes()
                .ofChanges(
                        table.toRead(),
                        start == null ? null : start.point(),
                        period.end().point());
    }

    private record Listing(DiffTotals totals, SearchNotes notes) {}

    private interface ChangeHandler {
        void accept(RecordChange change, Map<String, String> names) throws IOException;
    }

    private Listing pages(StoreSnapshot end, @Nullable ReadPoint first, DiffQuery query, ChangeHandler handler)
            throws IOException {
        DiffTotals totals = DiffTotals.NONE;
        ReadPoint start = first;
        byte[] next = null;
        List<String> warnings = List.of();
        DiffResult result;
        do {
            session().cancellation().check();
            result = end.diff(start, query.limit(Query.LIMIT_MAX).after(next));
            for (RecordChange change : result.page().changes()) {
                handler.accept(change, result.names());
            }
            totals = totals.plus(result.page().totals());
            warnings = result.notes().with(warnings).warnings();
            start = result.start();
            next = result.page().next();
        } while (next != null);
        return new Listing(totals, result.notes().with(warnings));
    }

    /**
     * Fetches from a record's history the intermediate values that the printer needs and the change does not include.
     * Returns them by sequence.
     */
    private Map<Long, RecordChange.Value> intermediateValues(
            StoreSnapshot end, RecordChange change, DiffPrinter printer) throws IOException {
        Map<Long, RecordChange.Value> values = new HashMap<>();
        OptionalLong first = printer.firstLackingValue(change);
        // Skip the request if all values are withheld: an auditor who may not read values may not read the history
        // either.
        if (first.isPresent() && change.values().stream().anyMatch(value -> value.bytes() != null)) {
            for (Entry entry : end.history(
                            table.toRead(), change.key(), first.getAsLong(), RecordChange.EVENTS_MAX, HISTORY_BYTES_MAX)
                    .revisions()) {
                Revision read = entry.revision();
                values.put(
                        read.sequence(),
                        new RecordChange.Value(
                                read.sequence(), -1, 0, "", read.expiresAt(), read.erasureSequence(), 0, read.value()));
            }
        }
        return values;
    }

    /**
     * Returns exit code 1 if the result may be misleading, and otherwise 0. A field that only some records lack is
     * normal. The result is misleading if a field cannot be compared or exists in no record, if the server does not
     * report such fields, or if a sum found only zeros and unreadable values.
     */
    private static int exitCode(DiffTotals totals) {
        boolean emptySum = totals.sums().stream()
                .anyMatch(sum -> sum.unreadable() > 0
                        && sum.before().signum() == 0
                        && sum.after().signum() == 0);
        return emptySum
                        || totals.compared() < 0
                        || totals.gaps().stream().anyMatch(gap -> gap.unknown() || gap.unreadable() > 0)
                ? ExitCode.NO
                : ExitCode.DONE;
    }

    private int check(@Nullable AsOf start, DiffQuery query, DiffPrinter printer) throws IOException {
        CheckedDiff.Result result = checked.run(session(), database(), start, period.end(), query, (change, values) -> {
            try {
                session().cancellation().check();
                printer.add(change, Map.of(), values);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        Verdict verdict = result.verdict();
        if (!query.sum().isEmpty() && verdict.unproved().contains(Verdict.Caveat.WITHHELD_VALUES)) {
            throw new IOException(
                    "the server withheld values without proving that they were erased, so no sum is proved");
        }
        DiffTotals totals = printer.end(result.gaps());
        checked.printSummary(session(), query, verdict);
        messages().notes(database().reading(db -> notes(db, start)));
        return exitCode(totals);
    }
}
