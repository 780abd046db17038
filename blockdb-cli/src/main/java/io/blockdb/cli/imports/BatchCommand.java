package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.trust.VerifiedWrite;
import io.blockdb.db.Commit;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.imports.rows.LineInput;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.OperationParser;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.TimeToLive;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code batch} command, which commits all operations in a file atomically. */
@Command(
        name = "batch",
        description = "Commit the operations in a file atomically.",
        footer = {
            "",
            "The file has one operation per line, at most 10,000, with at most 8 MB of keys and values:",
            "  {\"key\":\"invoice/17\",\"value\":\"19.90\"}",
            "  {\"type\":\"delete\",\"key\":\"session/7\",\"table\":\"sessions\"}",
            "Other fields: ttl_seconds, and encoding (text or base64) for key and value.",
            "",
            "Examples:",
            "  blockdb-cli batch transfer.jsonl",
            "  generate | blockdb-cli batch -"
        })
public final class BatchCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.number("total_processed", ""),
            Column.number("sequence_number", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.flag("existing", ""));

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "JSON lines; - reads standard input. May be gzip-compressed.")
    private Path file;

    @Mixin
    private TableOption table;

    @Mixin
    private VerifiedWrite verified;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        List<OperationLine> operations = read();
        WriteBatch batch = new WriteBatch();
        Set<TableName> tables = new LinkedHashSet<>();
        for (OperationLine operation : operations) {
            operation.addTo(batch);
            tables.add(operation.table());
        }
        Commit commit;
        try {
            commit = database()
                    .writing(db -> session()
                            .implicitTables()
                            .write(db, tables, into -> verified.write(session(), into, batch)));
        } catch (RefusedException e) {
            return reportRejection(operations, e);
        }
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        (long) operations.size(),
                        commit.sequence(),
                        commit.height(),
                        commit.blockHash().toString(),
                        commit.timestamp(),
                        commit.existing());
            }
        } else {
            out().line("Successfully committed " + CountFormat.format(operations.size(), "operation")
                    + (commit.existing() ? " (already there)" : ""));
        }
        return ExitCode.DONE;
    }

    private List<OperationLine> read() throws IOException {
        TableName defaultTable = table.toWrite();
        OperationParser parser = new OperationParser(defaultTable, new LifetimeClock(this::lifetimeBegin));
        List<OperationLine> operations = new ArrayList<>();
        long bytes = 0;
        try (LineSource source = FileArgument.open(file.toString(), session())) {
            LineInput lines = source.lines();
            while (lines.next()) {
                try {
                    String line = lines.text();
                    if (line.isBlank()) {
                        continue;
                    }
                    OperationLine operation = parser.parse(lines.number(), line);
                    bytes += operation.size();
                    operations.add(operation);
                    check(operations.size(), bytes);
                } catch (UsageException e) {
                    throw new UsageException("line " + lines.number() + ": " + e.getMessage());
                }
            }
        }
        if (operations.isEmpty()) {
            throw new UsageException(
                    "there is no operation in " + (file.toString().equals("-") ? "standard input" : file));
        }
        if (table.given() && !parser.defaultTableUsed()) {
            operations.stream()
                    .map(OperationLine::table)
                    .filter(named -> !named.equals(defaultTable))
                    .findFirst()
                    .ifPresent(named -> messages()
                            .warning("--table has no effect, because every line names its own table, such as '" + named
                                    + "'"));
        }
        return operations;
    }

    private long lifetimeBegin() throws IOException {
        try {
            return database().reading(db -> db.expiryAfter(Duration.ZERO));
        } catch (NoDatabaseException e) {
            return TimeToLive.expiry(session().clock(), 0);
        }
    }

    private static void check(int count, long bytes) {
        if (count > WriteLimits.BATCH_OPERATIONS) {
            throw new UsageException("a batch has at most " + CountFormat.format(WriteLimits.BATCH_OPERATIONS)
                    + " operations; 'import' has no limit");
        }
        if (bytes > WriteLimits.BATCH_BYTES) {
            throw new UsageException("a batch has at most " + Sizes.format(WriteLimits.BATCH_BYTES)
                    + " of keys and values; 'import' has no limit");
        }
    }

    /**
     * Prints the line number and the reason for each operation that the database has rejected, and returns the exit
     * code.
     */
    private int reportRejection(List<OperationLine> operations, RefusedException e) {
        for (int number : e.operations()) {
            OperationLine operation = operations.get(number);
            messages().error("line " + operation.line() + ": " + operation.complaint(e));
        }
        if (e.operations().isEmpty()) {
            messages().error(ErrorReport.text(e));
        }
        messages().note("nothing was written");
        return ExitCode.NO;
    }
}
