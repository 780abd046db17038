package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.SinceExpiredOption;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code find}: searches the JSON values of a table by their fields. */
@Command(
        name = "find",
        description = "Query and aggregate records by their JSON fields.",
        footer = {
            "",
            "A condition compares a field using =, !=, <, <=, >, >=, 'in (1, 2)', 'contains' or 'starts with'.",
            "Combine conditions with 'and', 'or', 'not' and parentheses. Quote strings, and use dots for nested",
            "fields, as in customer.id. An array matches if any element matches. 'note is empty' matches a field that",
            "is missing, null or ''.",
            "",
            "total:number parses strings as numbers, date:time parses them as timestamps, and name:nocase compares",
            "case-insensitively. A warning reports the number of records in which a field is missing or has an",
            "incompatible type.",
            "",
            "date:time reads ISO 8601. date:timestamp also reads the unambiguous formats of logs, such as",
            "2026-03-01T12:34:56+0000 and 'Sun Mar 1 12:34:56 2026'. For a Unix time, name its unit: date:epoch_s,",
            "date:epoch_ms, date:epoch_us or date:epoch_ns. Group these as in date:epoch_ms:month.",
            "",
            "On a terminal, output is limited to 1,000 rows unless you set --limit. 'receipt --sequence N' proves a",
            "returned entry, but not that the result is complete.",
            "",
            "Examples:",
            "  blockdb-cli find invoices --where 'customer.id = 17 and total >= 1000'",
            "  blockdb-cli find invoices --where 'city = \"Basel\"' --order date:desc --limit 20",
            "  blockdb-cli find invoices --where 'paid = false' --count --at 2026-06-30",
            "  blockdb-cli find invoices --sum total --group-by date:month"
        })
public final class FindCommand extends RecordsCommand {
    private static final long TERMINAL_LIMIT = 1000;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = TableOption.LABEL,
            description = "The table; default: 'default', or the table selected with \\use in an interactive session.")
    private @Nullable String table;

    @Mixin
    private TableOption tableOption;

    @Option(names = "--where", paramLabel = "CONDITIONS", description = "Only records that match these conditions.")
    private String where = "";

    @Option(
            names = "--order",
            paramLabel = "FIELDS",
            description = "Sort by these fields, such as 'date:desc, total'. Records that lack the fields are omitted.")
    private String order = "";

    @Option(
            names = "--fields",
            paramLabel = "FIELDS",
            description = "Print these fields in place of the value, such as 'date, total'.")
    private String fields = "";

    @Option(
            names = "--group-by",
            paramLabel = "FIELDS",
            description = "Group by these fields. Group timestamps with date:day, date:month or date:year.")
    private String groupBy = "";

    @Option(names = "--sum", paramLabel = "FIELDS", description = "Print the exact sums of these fields.")
    private String sum = "";

    @Option(names = "--min", paramLabel = "FIELDS", description = "Print the minimum of each of these fields.")
    private String min = "";

    @Option(names = "--max", paramLabel = "FIELDS", description = "Print the maximum of each of these fields.")
    private String max = "";

    @Option(names = "--no-index", description = "Force a full table scan, so that warnings cover all records.")
    private boolean noIndex;

    @Option(names = "--limit", paramLabel = "N", description = "Print at most N rows; 0 means no limit.")
    private @Nullable Long limit;

    @Option(names = "--keys-only", description = "Omit the values.")
    private boolean keysOnly;

    @Option(names = "--count", description = "Print only the number of matching records.")
    private boolean count;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Converter.class,
            description = "Read as of this block height, timestamp or date. A date such as 2026-06-30 means the end of"
                    + " that day.")
    private @Nullable AtOption at;

    @Mixin
    private SinceExpiredOption sinceExpired;

    @Option(
            names = "--scan-limit",
            paramLabel = "N",
            description = "Abort after reading N entries; default: unlimited on a data directory, 1000000 on a server.")
    private @Nullable Long scanLimit;

    /**
     * Makes a plain number the default output of {@code --count}, even in a pipe, so that scripts can use it directly.
     */
    @Override
    protected OutputFormat usualFormat() {
        return count && (groupBy + sum + min + max).isBlank() ? OutputFormat.TABLE : super.usualFormat();
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (table != null && tableOption.given() && !TableNames.parse(table).equals(tableOption.toRead())) {
            throw new UsageException(
                    "TABLE is '" + table + "', but --table is '" + tableOption.toRead() + "': give one of them");
        }
        TableName name = table == null ? tableOption.toRead() : TableNames.parse(table);
        if (limit != null && limit < 0) {
            throw new UsageException("--limit must not be negative");
        }
        if (scanLimit != null && scanLimit < 1) {
            throw new UsageException("--scan-limit must be at least 1");
        }
        Query requested = Query.of(name)
                .where(where)
                .order(order)
                .fields(fields)
                .groupBy(groupBy)
                .sum(sum)
                .min(min)
                .max(max)
                .scanMax(scanLimit == null ? Query.SCAN_MAX : scanLimit);
        Query query = noIndex ? requested.withoutIndex() : requested;
        if (query.isGrouped() && (keysOnly || !order.isEmpty())) {
            throw new UsageException(
                    "groups are sorted by their values, and cannot be combined with --order or --keys-only");
        }
        if (!fields.isBlank() && (keysOnly || count)) {
            throw new UsageException("--fields cannot be combined with --keys-only or --count");
        }
        if (count && !query.isGrouped()) {
            if (limit != null || keysOnly || !order.isEmpty()) {
                throw new UsageException("--count counts every record: it takes no --limit, --order or --keys-only");
            }
            return database().reading(db -> count(db, limited(db, query).counting(), format));
        }
        long defaultLimit = session().streams().outIsTerminal() ? TERMINAL_LIMIT : 0;
        long wanted = limit == null ? defaultLimit : limit;
        long maxRows = wanted == 0 ? Long.MAX_VALUE : wanted;
        return database().reading(db -> print(db, limited(db, query), format, maxRows));
    }

    /**
     * Removes the default scan limit on a data directory, unless {@code --scan-limit} is given. The limit only exists
     * to protect the other users of a server.
     */
    private Query limited(Database db, Query query) {
        return scanLimit == null && db instanceof EmbeddedDatabase ? query.scanMax(Long.MAX_VALUE) : query;
    }

    private StoreSnapshot openSnapshot(Database db, Query query) throws IOException {
        StoreSnapshot snapshot = AtOption.of(db, sinceExpired.with(at));
        messages().notes(db.notes().ofRange(query.table(), sinceExpired.point(at), KeyRange.all()));
        return snapshot;
    }

    private int count(Database db, Query query, OutputFormat format) throws IOException {
        StoreSnapshot snapshot = openSnapshot(db, query);
        SearchResultPage counted =
                snapshot.find(query, EntryDetail.KEY, session().cancellation()::check);
        noteIfNone(db, query, counted.count());
        noteGaps(counted);
        ScanCommand.printCount(out(), session(), format, query.table(), counted.count());
        GapWarnings gaps = new GapWarnings(query);
        gaps.add(counted);
        printSearchNotes(snapshot, gaps, counted.index(), counted.examined());
        return ExitCode.DONE;
    }

    /**
     * Adds {@code gaps} to the JSON field {@code unproved} if a searched field was missing or unreadable in some
     * records. A count or sum may omit such records.
     */
    private void noteGaps(SearchResultPage page) {
        if (!page.gaps().isEmpty()) {
            out().alsoUnproved("gaps");
        }
    }

    private List<Column> columns(Query query) {
        if (query.columns().isEmpty()) {
            return keysOnly ? ScanCommand.KEYS : ScanCommand.COLUMNS;
        }
        List<Column> columns = new ArrayList<>();
        int named = Query.of(query.table())
                .fields(fields)
                .groupBy(groupBy)
                .columns()
                .size();
        for (String field : query.columns()) {
            // Quote a field whose name clashes with a built-in column. In query syntax, the quoted name is the same
            // field.
            String name = List.of("key", "encoding", "count", "unproved").contains(field) ? '"' + field + '"' : field;
            columns.add(columns.size() < named ? Column.text(name, name) : Column.number(name, name));
        }
        if (query.isGrouped()) {
            columns.add(Column.number("count", "count"));
        } else {
            columns.add(0, Column.bytes("key", "KEY"));
        }
        return columns;
    }

    /**
     * Converts the values of selected fields to the cells of a row. Numbers keep all their digits, and have no
     * exponent.
     */
    private static List<@Nullable Object> cells(Map<String, @Nullable Object> values) {
        List<@Nullable Object> cells = new ArrayList<>();
        values.forEach((name, value) ->
                cells.add(value instanceof BigDecimal number ? new Hits.Json(number.toPlainString()) : value));
        return cells;
    }

    private void row(Rows rows, Query query, SearchResultPage.Hit hit, OutputFormat format) throws IOException {
        if (keysOnly) {
            rows.add(hit.key(), query.table().toString(), hit.sequence());
        } else if (query.columns().isEmpty()) {
            ScanCommand.row(rows, query.table(), hit.entry().run().revision(), format);
        } else {
            List<@Nullable Object> cells =
                    cells(query.select(hit.entry().run().revision().value()));
            cells.add(0, hit.key());
            rows.add(cells.toArray());
        }
    }

    private int print(Database db, Query query, OutputFormat format, long maxRows) throws IOException {
        // Fetch one extra row, to detect whether there are more.
        Query page = query.limit((int) Math.min(Query.LIMIT_MAX, maxRows == Long.MAX_VALUE ? maxRows : maxRows + 1));
        StoreSnapshot snapshot = openSnapshot(db, query);
        long written = 0;
        long examined = 0;
        boolean more = false;
        SearchResultPage found;
        GapWarnings gaps = new GapWarnings(query);
        try (Rows rows = Rows.of(format, session(), columns(query))) {
            do {
                found = snapshot.find(
                        page,
                        keysOnly ? EntryDetail.KEY : EntryDetail.VALUE,
                        session().cancellation()::check);
                examined += found.examined();
                gaps.add(found);
                if (query.isGrouped()) {
                    noteGaps(found);
                }
                int size =
                        query.isGrouped() ? found.groups().size() : found.hits().size();
                more = size > maxRows - written;
                for (int i = 0; i < size && written < maxRows; i++, written++) {
                    if (query.isGrouped()) {
                        List<@Nullable Object> cells =
                                cells(found.groups().get(i).values());
                        cells.add(found.groups().get(i).count());
                        rows.add(cells.toArray());
                    } else {
                        row(rows, query, found.hits().get(i), format);
                    }
                }
                page = page.after(found.next());
            } while (!more && found.next() != null);
        }
        noteIfNone(db, query, query.isGrouped() ? found.count() : written);
        printSearchNotes(snapshot, gaps, found.index(), examined);
        if (more && limit == null) {
            out().flush();
            messages().note("there are more rows; --limit 0 shows all of them");
        }
        return ExitCode.DONE;
    }

    private void printSearchNotes(StoreSnapshot snapshot, GapWarnings gaps, @Nullable String index, long examined)
            throws IOException {
        out().flush();
        boolean checked = gaps.complete(snapshot, session().cancellation()::check);
        gaps.print(messages());
        if (session().streams().errIsTerminal()) {
            messages()
                    .note((index == null ? "no index was used" : "index " + index + " was used") + ", and "
                            + CountFormat.format(examined, "entry") + " read");
            if (index != null && !checked) {
                messages()
                        .note("the index skips records whose field is missing or has an incompatible type;"
                                + " --no-index counts them");
            }
        }
    }

    private void noteIfNone(Database db, Query query, long found) throws IOException {
        if (found == 0) {
            UnknownTable.note(db, query.table(), messages());
        }
    }
}
