package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.frame.AtOption;
import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.frame.TableOption;
import io.blockdb.cli.frame.UnknownTable;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.UsageException;
import io.blockdb.db.Query;
import io.blockdb.service.Detail;
import io.blockdb.service.Matches;
import io.blockdb.service.Moment;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code find}: searches the JSON values of a table by their fields. */
@Command(
        name = "find",
        description = "Find entries by the fields of their JSON values.",
        footer = {
            "",
            "Conditions compare a field with =, <, <=, > or >=, or by 'starts with', and are joined by 'and'.",
            "Texts are in quotes. A field in an object is written customer.id. An array is found if one of its",
            "elements is. total:number reads texts as numbers, date:time reads them as times.",
            "",
            "On a terminal at most 1,000 rows are shown, unless --limit says otherwise. 'receipt --sequence N'",
            "proves an entry that was found. It does not prove that nothing else fits.",
            "",
            "Examples:",
            "  blockdb-cli find invoices --where 'customer.id = 17 and total >= 1000'",
            "  blockdb-cli find invoices --where 'city = \"Basel\"' --order date:desc --limit 20",
            "  blockdb-cli find invoices --where 'paid = false' --count --at 2026-06-30T23:59:59Z"
        })
public final class FindCommand extends BaseCommand {
    private static final long TERMINAL_LIMIT = 1000;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = TableOption.LABEL,
            description = "The table; default: default, or in a session the table of \\use.")
    private @Nullable String table;

    @Option(names = "--where", paramLabel = "CONDITIONS", description = "Only entries that fulfil them.")
    private String where = "";

    @Option(
            names = "--order",
            paramLabel = "FIELDS",
            description = "Sort by these fields, such as 'date:desc, total'. Entries without them are left out.")
    private String order = "";

    @Option(names = "--limit", paramLabel = "N", description = "Print at most N rows; 0: all.")
    private @Nullable Long limit;

    @Option(names = "--keys-only", description = "Leave the values out.")
    private boolean keysOnly;

    @Option(names = "--count", description = "Print only how many entries there are.")
    private boolean count;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Text.class,
            description = "As of the block of this height, or of a time such as 2026-06-30T23:59:59Z.")
    private @Nullable AtOption at;

    @Option(
            names = "--scan-limit",
            paramLabel = "N",
            description = "Give up after reading N entries; default: 1000000.")
    private @Nullable Long scanLimit;

    @Override
    protected List<OutputFormat> formats() {
        return RECORDS;
    }

    /** {@code --count} prints a plain number, which scripts can use directly. */
    @Override
    protected OutputFormat usualFormat() {
        return count ? OutputFormat.TABLE : super.usualFormat();
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName name = table == null ? session().table() : TableOption.parse(table);
        if (limit != null && limit < 0) {
            throw new UsageException("--limit must not be negative");
        }
        if (scanLimit != null && scanLimit < 1) {
            throw new UsageException("--scan-limit must be at least 1");
        }
        if (count && (limit != null || keysOnly || !order.isEmpty())) {
            throw new UsageException("--count counts every entry: it takes no --limit, --order or --keys-only");
        }
        Query query = Query.of(name).where(where).order(order).scanMax(scanLimit == null ? Query.SCAN_MAX : scanLimit);
        if (count) {
            return count(query, format);
        }
        long usual = session().streams().outIsTerminal() ? TERMINAL_LIMIT : 0;
        long asked = limit == null ? usual : limit;
        long most = asked == 0 ? Long.MAX_VALUE : asked;
        return database().reading(db -> print(db, query, format, most));
    }

    private int count(Query query, OutputFormat format) throws IOException {
        Matches counted = database().reading(db -> {
            Matches found = AtOption.of(db, at)
                    .find(query.counting(), Detail.KEY, session().cancellation()::check);
            noteIfNone(db, query, found.count());
            return found;
        });
        ScanCommand.printCount(out(), session(), format, query.table(), counted.count());
        noteHow(counted.index(), counted.examined());
        return ExitCode.DONE;
    }

    private int print(Database db, Query query, OutputFormat format, long most) throws IOException {
        // One more than is shown, to know whether there are more.
        Query page = query.limit((int) Math.min(Query.LIMIT_MAX, most == Long.MAX_VALUE ? most : most + 1));
        Moment moment = AtOption.of(db, at);
        long written = 0;
        long examined = 0;
        boolean more = false;
        Matches found;
        try (Rows rows = Rows.of(format, session(), keysOnly ? ScanCommand.KEYS : ScanCommand.COLUMNS)) {
            do {
                found = moment.find(
                        page, keysOnly ? Detail.KEY : Detail.VALUE, session().cancellation()::check);
                examined += found.examined();
                for (Matches.Hit hit : found.hits()) {
                    more = written == most;
                    if (more) {
                        break;
                    }
                    if (keysOnly) {
                        rows.add(hit.key(), query.table().toString(), hit.sequence());
                    } else {
                        ScanCommand.row(rows, query.table(), hit.entry().run().revision(), format);
                    }
                    written++;
                }
                page = page.after(found.next());
            } while (!more && found.next() != null);
        }
        noteIfNone(db, query, written);
        noteHow(found.index(), examined);
        if (more && limit == null) {
            out().flush();
            messages().note("there are more rows; --limit 0 shows all of them");
        }
        return ExitCode.DONE;
    }

    private void noteHow(@Nullable String index, long examined) throws IOException {
        if (session().streams().errIsTerminal()) {
            out().flush();
            messages()
                    .note((index == null ? "no index was used" : "index " + index + " was used") + ", and "
                            + Counts.format(examined, "entry") + " read");
        }
    }

    private void noteIfNone(Database db, Query query, long found) throws IOException {
        if (found == 0) {
            UnknownTable.note(db, query.table(), messages());
        }
    }
}
