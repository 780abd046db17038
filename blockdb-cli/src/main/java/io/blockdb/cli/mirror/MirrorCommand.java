package io.blockdb.cli.mirror;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.postgres.RemoteLedgerServer;
import io.blockdb.cli.postgres.TerminalReporter;
import io.blockdb.postgres.Report;
import io.blockdb.postgres.mirror.MirrorJob;
import io.blockdb.postgres.sql.PostgresUrl;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirror}: keeps a copy of tables in PostgreSQL, or checks one. */
@Command(
        name = "mirror",
        description = "Keep a copy of a server's tables in PostgreSQL, for SQL tools.",
        footer = {
            "",
            "A table T gets the views T and T_history, and the function T_at(time). The mirror continues where it",
            "stopped, and waits for a server that goes away. Its token needs the roles reader and auditor.",
            "BlockDB's rights do not apply to the copy.",
            "",
            "Examples:",
            "  blockdb-cli mirror --url http://127.0.0.1:8080 --to postgresql://ann@localhost/reports -t invoices",
            "  blockdb-cli mirror --url http://127.0.0.1:8080 --to postgresql://ann@localhost/reports -t invoices --check"
        })
public final class MirrorCommand extends BaseCommand {

    @Option(
            names = "--to",
            required = true,
            paramLabel = "URL",
            description =
                    "postgresql://USER@HOST:PORT/DATABASE, with parameters of libpq or pgjdbc such as ?sslmode=verify-full."
                            + " The password comes from PGPASSWORD or ~/.pgpass.")
    private String to;

    @Option(
            names = {"-t", "--table"},
            required = true,
            paramLabel = TableOption.LABEL,
            description = "A table to copy. Repeat it for each table.")
    private List<String> tables;

    @Option(names = "--schema", paramLabel = "NAME", description = "The schema of the copy; default: blockdb.")
    private String schema = "blockdb";

    @Option(names = "--once", description = "End when the copy has what was written before the start.")
    private boolean once;

    @Option(
            names = "--rebuild",
            description = "Empty the copy and fill it again. Erasures and your own views, indexes and grants stay.")
    private boolean rebuild;

    @Option(
            names = "--check",
            description = "Change nothing, and compare the copy's rows, views and functions with the ledger.")
    private boolean check;

    @Override
    public Integer call() throws IOException {
        PostgresUrl url = new PostgresUrl(to, "mirror", "--to", session().streams()::variable);
        List<TableName> names =
                tables.stream().distinct().map(TableNames::parse).toList();
        checkArguments(names);
        url.warnings().forEach(messages()::warning);
        MirrorJob job = new MirrorJob(
                new RemoteLedgerServer(RemoteDatabaseProvider.required(root(), "mirror")), url, schema, names);
        try {
            if (check) {
                Report report = compare(job);
                TerminalReporter.print(report, out());
                return report.passed() ? ExitCode.DONE : ExitCode.NO;
            }
            out().line(copy(job));
            return ExitCode.DONE;
        } catch (SQLException e) {
            throw new IOException(url + ": " + SqlSession.message(e) + advice(e), e);
        }
    }

    private String advice(SQLException failure) {
        if (!SqlSession.isSchemaMismatch(failure)) {
            return "";
        }
        return ". Somebody else has changed the schema '" + schema + "': undo that, "
                + (rebuild ? "" : "try --rebuild, ") + "or mirror into another --schema";
    }

    private void checkArguments(List<TableName> names) {
        if (check && (once || rebuild)) {
            throw new UsageException("--check changes nothing, and cannot be combined with --once or --rebuild");
        }
        MirrorJob.requireNames(schema, names);
    }

    private Report compare(MirrorJob job) throws IOException, SQLException {
        try (TerminalReporter reporter = new TerminalReporter(session(), "Checking")) {
            return job.check(reporter);
        }
    }

    private String copy(MirrorJob job) throws IOException, SQLException {
        try (TerminalReporter reporter = new TerminalReporter(session(), "Mirroring")) {
            return job.copy(once, rebuild, reporter);
        }
    }
}
