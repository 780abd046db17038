package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.PeriodOptions;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.client.AsOf;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.Hits;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.SearchNotes;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code log}: prints the writes, deletes and erasures of all tables, the newest first. */
@Command(
        name = "log",
        description = "Print the activity log of all tables, newest first.",
        footer = {
            "",
            "A point in time (MOMENT) is a block height, a timestamp or a date. A date means the end of that day in",
            "UTC. The output has no completeness proof. Use 'history' for the details of a record, and 'receipt",
            "--sequence' to prove an entry.",
            "",
            "Exit code 1 means that the result may be misleading: --where encountered a type mismatch or a field that",
            "no value contains. An empty result also exits with 1 if your role did not permit the whole search, if no",
            "value contains the --changed-field, or if entries attributed to several users or references were",
            "omitted.",
            "",
            "Examples:",
            "  blockdb-cli log --author ann --from 2026-12-13 --to 2026-12-20",
            "  blockdb-cli log --reference T-874",
            "  blockdb-cli log --key-contains INV-2185 --changed-field amount",
            "  blockdb-cli log --scope admin",
            "  blockdb-cli log --from 2026-03-31 --where 'date starts with \"2026-03\"' --for-spreadsheet",
            "  blockdb-cli log --table payments --kind deleted,erased"
        })
public final class LogCommand extends BaseCommand {
    private static final int DEFAULT_TABLE_LIMIT = 50;

    @Option(
            names = {"-t", "--table"},
            paramLabel = TableOption.LABEL,
            description = "Only this table; default: all tables that you can access.")
    private @Nullable String table;

    @Mixin
    private PeriodOptions period;

    @Mixin
    private ChangeOptions changes;

    @Option(
            names = "--reference",
            paramLabel = "TEXT",
            description = "Only entries with this reference, such as a ticket number.")
    private String reference = "";

    @Option(
            names = "--key-contains",
            paramLabel = "TEXT",
            description = "Only keys that contain this text (case-insensitive).")
    private String keyContains = "";

    @Option(
            names = "--scope",
            paramLabel = "SCOPE",
            description = "records (default), admin or all. admin covers permissions, constraints, retention, legal"
                    + " holds, signing keys and restores.")
    private String scope = "records";

    @Option(
            names = "--bookkeeping",
            description = "Include the progress entries of PostgreSQL connectors and outbox relays. Always on with"
                    + " JSON, CSV or --table.")
    private boolean bookkeeping;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Stop after N entries; default: 50, and no limit for JSON and CSV.")
    private @Nullable Long limit;

    @Option(
            names = "--cursor",
            paramLabel = "CURSOR",
            description = "Continue from the cursor printed by a previous run of the same command.")
    private @Nullable String cursor;

    /**
     * The pagination cursor after the last printed entry; null if there is nothing to resume. A shutdown hook reads it
     * after Ctrl-C.
     */
    private volatile @Nullable String resumeCursor;

    @Override
    protected List<OutputFormat> formats() {
        return List.of(OutputFormat.TABLE, OutputFormat.JSONL, OutputFormat.JSON, OutputFormat.CSV);
    }

    @Override
    public Integer call() throws IOException {
        if (limit != null && limit < 1) {
            throw new UsageException("--limit must be at least 1, is " + limit);
        }
        TableName only = table == null ? null : TableNames.parse(table);
        DiffQuery filter = changes.query(TableName.DEFAULT);
        List<String> fields = Objects.requireNonNullElse(changes.fields(format(), filter), List.of());
        Thread shutdownHook = new Thread(this::printResume);
        resumeCursor = null;
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try {
            ActivityQuery query = ActivityQuery.of(only, filter)
                    .reference(reference)
                    .keyContains(keyContains)
                    .scope(ChangeOptions.parse("--scope", scope, ActivityQuery.Scope::parse));
            out().alsoUnproved("complete");
            return database().reading(db -> list(db, only, query, new LogPrinter(session(), format(), query, fields)));
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        } finally {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
            printResume();
        }
    }

    private void printResume() {
        String next = resumeCursor;
        if (next != null) {
            messages().note("older entries were not searched: to continue, repeat the command with --cursor " + next);
        }
    }

    private int list(Database db, @Nullable TableName only, ActivityQuery query, LogPrinter printer)
            throws IOException {
        AsOf start = period.start(messages());
        StoreSnapshot now = db.now();
        long wanted = limit != null ? limit : format() == OutputFormat.TABLE ? DEFAULT_TABLE_LIMIT : Long.MAX_VALUE;
        long found = 0;
        long examined = 0;
        long hidden = 0;
        DiffTotals gaps = DiffTotals.NONE;
        String next = cursor;
        SearchNotes notes = new SearchNotes(List.of(), "", List.of());
        try (ProgressBar progress = new ProgressBar(session(), "Searching", true)) {
            do {
                ActivityQuery rest = query.limit((int) Math.min(query.limit(), wanted - found));
                ActivityResult result = now.activity(
                        new ActivityRequest(
                                start == null ? null : start.point(),
                                period.end().point(),
                                rest,
                                next,
                                format() == OutputFormat.TABLE && only == null && !bookkeeping),
                        id -> true);
                ActivityPage page = result.page();
                for (ActivityPage.Row row : page.rows()) {
                    progress.clear();
                    printer.add(row, result.names());
                }
                next = result.cursor();
                notes = result.notes().with(notes.warnings());
                if (printer.flush()) {
                    resumeCursor = next;
                }
                found += page.rows().size();
                examined += page.examined();
                hidden += result.hidden();
                gaps = gaps.plus(page.gaps());
                progress.showWithTimeLeft(examined, examined + page.remaining(), CountFormat.format(found) + " found");
            } while (next != null && found < wanted);
        }
        if (found == 0 && only != null) {
            UnknownTable.refuse(db, only);
        }
        printer.end();
        resumeCursor = next;
        if (hidden > 0) {
            messages()
                    .note("left out " + CountFormat.format(hidden, "entry")
                            + " of connectors and relays, which --bookkeeping shows");
        }
        summarize(found, gaps, db.spansShards() ? "up to " : "");
        messages()
                .notes(db.notes()
                        .ofChanges(
                                only,
                                start == null ? null : start.point(),
                                period.end().point()));
        boolean empty = found == 0 && cursor == null;
        if (empty && notes.searched().isEmpty() && !query.authors().isEmpty()) {
            messages()
                    .warning(
                            "this older server does not say whether you may look up the author: give a principal's id");
        }
        return DiffCommand.explain(messages(), notes, empty, gaps);
    }

    private void summarize(long found, DiffTotals gaps, String precision) {
        for (Hits.Gap gap : gaps.gaps()) {
            GapWarnings.warn(
                    messages(),
                    gap,
                    gap.unknown() ? "value that was read" : null,
                    count -> precision + CountFormat.format(count, "value"));
        }
        messages()
                .note("found " + CountFormat.format(found, "entry")
                        + " in the tables that you may see; nothing proves that the list is complete");
    }
}
