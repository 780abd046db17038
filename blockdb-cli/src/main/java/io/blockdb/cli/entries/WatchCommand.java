package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteWatch;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.FixedRows;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.db.Revision;
import io.blockdb.text.Encoding;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code watch}: prints entries as they are written. */
@Command(
        name = "watch",
        description = "Print a server's change stream until Ctrl-C.",
        footer = {
            "",
            "Watches the whole table unless you specify KEY or --prefix. Use --from to replay earlier entries first.",
            "If the connection is lost, the command reconnects without skipping or duplicating entries. Each entry is",
            "printed immediately, as a JSON line if the output is a pipe or file.",
            "",
            "In a sharded cluster, each entry includes its ledger id, and a non-zero --from requires KEY or --ledger.",
            "",
            "Examples:",
            "  blockdb-cli --url http://127.0.0.1:8080 watch invoice-17 --values",
            "  blockdb-cli --url http://127.0.0.1:8080 watch --prefix user/ --table accounts",
            "  blockdb-cli --url http://127.0.0.1:8080 watch --all-tables --from 0 >> log.jsonl",
            "  blockdb-cli --url http://127.0.0.1:8080 watch deploy/go --count 1 && ./deploy"
        })
public final class WatchCommand extends RecordsCommand {
    private static final String ALL_TABLES = "*";

    @Parameters(index = "0", arity = "0..1", paramLabel = "KEY", description = "Only entries of this key.")
    private @Nullable String key;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Only keys with this prefix.")
    private @Nullable String prefix;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY and --prefix: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Mixin
    private TableOption table;

    @Option(names = "--all-tables", description = "Watch all tables except the system tables.")
    private boolean allTables;

    @Option(
            names = "--from",
            paramLabel = "SEQUENCE",
            description = "Start at this sequence number; default: the next entry written.")
    private @Nullable Long from;

    @Option(names = "--ledger", paramLabel = "ID", description = "In a sharded cluster, watch only this ledger.")
    private @Nullable String ledger;

    @Option(names = "--values", description = "Include the values.")
    private boolean values;

    @Option(names = "--count", paramLabel = "N", description = "Exit after N entries.")
    private @Nullable Long count;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        Function<@Nullable String, ApiRequest> requestFactory = requestFactory();
        try (RemoteWatch watch = RemoteDatabaseProvider.required(root(), "watch")
                        .watch(requestFactory, session().cancellation()::pause);
                Printer printer = new Printer(format)) {
            for (long printed = 0; count == null || printed < count; printed++) {
                printer.print(watch.next(messages()::note));
            }
        }
        return ExitCode.DONE;
    }

    /**
     * Prints the entries of a change stream, and flushes after each. It adds a ledger column if the first entry has a
     * ledger id.
     */
    private final class Printer implements AutoCloseable {
        private final OutputFormat format;
        private @Nullable Rows rows;
        private boolean ledgers;

        Printer(OutputFormat format) {
            this.format = format;
        }

        void print(EntryCalls.WatchedEntry entry) throws IOException {
            if (rows == null) {
                ledgers = !entry.entry().ledger().isEmpty();
                rows = rows(format, ledgers);
            }
            rows.add(cells(entry, format, ledgers));
            out().flush();
        }

        /** Finishes the output. CSV gets its header line even if there were no entries. */
        @Override
        public void close() throws IOException {
            (rows == null ? rows(format, false) : rows).close();
        }
    }

    private Function<@Nullable String, ApiRequest> requestFactory() {
        if (key != null && prefix != null) {
            throw new UsageException("KEY and --prefix exclude each other");
        }
        if (from != null && from < 0) {
            throw new UsageException("--from must not be negative");
        }
        if (count != null && count < 1) {
            throw new UsageException("--count must be at least 1");
        }
        TableName name = table.toRead();
        if (allTables && (key != null || prefix != null || table.given())) {
            throw new UsageException("--all-tables cannot be combined with --table, KEY or --prefix");
        }
        if (!allTables && name.toString().equals(ALL_TABLES)) {
            throw new UsageException(
                    "a table called * cannot be watched alone, because * means all tables; see --all-tables");
        }
        Encoding keyEncoding = encoding == null ? Encoding.TEXT : encoding;
        byte[] keyBytes = key == null ? null : WriteLimits.key(keyEncoding.decode("KEY", key));
        byte[] prefixBytes = prefix == null ? null : keyEncoding.decode("--prefix", prefix);
        String watched = allTables ? ALL_TABLES : name.toString();
        return lastId -> EntryCalls.watch(watched, keyBytes, prefixBytes, ledger, from, values, lastId);
    }

    /**
     * Returns a writer that outputs each row as soon as it is added. JSON therefore becomes JSON lines, and tables have
     * fixed column widths.
     */
    private Rows rows(OutputFormat format, boolean ledgers) {
        List<Column> columns = new ArrayList<>();
        columns.add(Column.number("sequence_number", "SEQUENCE"));
        columns.add(Column.time("timestamp", "TIME"));
        columns.add(Column.text("kind", "KIND"));
        columns.add(Column.text("table", allTables ? "TABLE" : ""));
        columns.add(Column.bytes("key", "KEY"));
        columns.add(Column.number("height", ""));
        columns.add(Column.time("expires_at", ""));
        columns.add(Column.text("author", "AUTHOR"));
        if (values) {
            columns.add(Column.bytes("value", "VALUE"));
        }
        if (ledgers) {
            columns.add(Column.text("ledger_id", "LEDGER"));
        }
        switch (format) {
            case TABLE:
                return new FixedRows(out(), columns);
            case JSON:
                return Rows.of(OutputFormat.JSONL, session(), columns);
            default:
                return Rows.of(format, session(), columns);
        }
    }

    private @Nullable Object[] cells(EntryCalls.WatchedEntry entry, OutputFormat format, boolean ledgers) {
        Revision revision = entry.entry().revision();
        List<@Nullable Object> cells = new ArrayList<>();
        cells.add(revision.sequence());
        cells.add(entry.timestamp());
        cells.add(revision.state() == Revision.State.DELETED ? "delete" : "put");
        cells.add(revision.table().toString());
        cells.add(revision.key());
        cells.add(entry.height());
        cells.add(revision.expiresAt() == 0 ? null : revision.expiresAt());
        String author =
                format == OutputFormat.TABLE ? Author.parse(entry.author()).describe(null) : entry.author();
        cells.add(author.isEmpty() ? null : author);
        if (values) {
            cells.add(revision.value());
        }
        if (ledgers) {
            cells.add(entry.entry().ledger());
        }
        return cells.toArray();
    }
}
