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

/**
 * The {@code mirror} command, which replicates BlockDB tables to PostgreSQL, or compares such a copy with the ledger.
 */
@Command(
        name = "mirror",
        description = "Replicate a server's tables to PostgreSQL for SQL access.",
        footer = {
            "",
            "For each table T, creates the views T and T_history and the function T_at(time). The mirror resumes",
            "where it stopped, and retries while a server is unavailable. Its token requires the reader and auditor",
            "roles. BlockDB permissions do not apply to the data in PostgreSQL.",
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
            description = "postgresql://USER@HOST:PORT/DATABASE, optionally with libpq or pgjdbc parameters such as"
                    + " ?sslmode=verify-full. The password is read from PGPASSWORD or ~/.pgpass.")
    private String to;

    @Option(
            names = {"-t", "--table"},
            required = true,
            paramLabel = TableOption.LABEL,
            description = "A table to mirror. Can be repeated.")
    private List<String> tables;

    @Option(names = "--schema", paramLabel = "NAME", description = "The target PostgreSQL schema; default: blockdb.")
    private String schema = "blockdb";

    @Option(
            names = "--once",
            description = "Exit after copying everything that was written before the command started.")
    private boolean once;

    @Option(
            names = "--rebuild",
            description = "Empty and reload the mirror. Erasures and your own views, indexes and grants are preserved.")
    private boolean rebuild;

    @Option(
            names = "--check",
            description = "Compare the mirror's rows, views and functions with the ledger, without changing anything.")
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
