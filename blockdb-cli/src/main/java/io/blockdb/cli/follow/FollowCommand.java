package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Cancellation;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.postgres.RemoteLedgerServer;
import io.blockdb.cli.postgres.TerminalReporter;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.check.CheckReport;
import io.blockdb.postgres.check.FollowCheck;
import io.blockdb.postgres.check.FollowStatus;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.follow.Connector;
import io.blockdb.postgres.follow.FollowRemoval;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.sql.PostgresUrl;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code follow} command, which runs the PostgreSQL connector, or checks, inspects or removes it. */
@Command(
        name = "follow",
        description = "Record PostgreSQL tables using change data capture (CDC).",
        footer = {
            "",
            "Runs the PostgreSQL connector, which copies the existing rows to a BlockDB server and then records every",
            "change. Requires PostgreSQL 14 or later, wal_level = logical, and a user with the REPLICATION attribute.",
            "",
            "The connector stores its table and column selection, resumes where it stopped, and retries while a",
            "server is unavailable. While the connector is stopped, PostgreSQL retains WAL for its replication slot.",
            "Use --remove to remove the connector permanently.",
            "",
            "Examples:",
            "  blockdb-cli follow postgresql://ann@db/shop --url http://127.0.0.1:8080 --table public.invoices",
            "  blockdb-cli follow postgresql://ann@db/shop --schema public --exclude users.password",
            "  blockdb-cli follow postgresql://ann@db/shop --status",
            "  blockdb-cli follow postgresql://ann@db/shop --check",
            "  blockdb-cli follow postgresql://ann@db/shop --show 7421",
            "  blockdb-cli get 17 --table public.invoices --at source:2026-06-30T12:00:00Z"
        })
public final class FollowCommand extends SentenceCommand {

    @Parameters(
            arity = "0..1",
            paramLabel = "SOURCE",
            description = "postgresql://USER@HOST:PORT/DATABASE, optionally with libpq or pgjdbc parameters such as"
                    + " ?sslmode=verify-full. The password is read from PGPASSWORD or ~/.pgpass.")
    private @Nullable String address;

    @Mixin
    private SelectionOptions options;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "The connector name, used for its replication slot and its own tables; default: the database"
                    + " name.")
    private @Nullable String name;

    @Option(
            names = "--once",
            description = "Exit after recording everything that was committed before the command started.")
    private boolean once;

    @Option(
            names = "--check",
            description = "Compare every PostgreSQL row with its BlockDB record, without changing anything.")
    private boolean check;

    @Option(
            names = "--status",
            description = "Print the replication lag, the retained WAL, and the tables that need attention.")
    private boolean status;

    @Option(
            names = "--repair",
            description = "Record any recording gap, resynchronise the records with the PostgreSQL rows, and continue.")
    private boolean repair;

    @Option(
            names = "--failover",
            description = "If a promoted standby is consistent with the ledger but lacks the replication slot, record"
                    + " a gap and continue.")
    private boolean failover;

    @Option(
            names = "--remove",
            description = "Stop capturing the specified tables and schemas (default: all). Removing the last one drops"
                    + " the replication slot and the publication.")
    private boolean remove;

    @Option(
            names = "--show",
            paramLabel = "XID",
            description = "Print the changes made by this PostgreSQL transaction. SOURCE is optional with --name.")
    private @Nullable Long show;

    @Option(
            names = "--metrics-file",
            paramLabel = "FILE",
            description = "Write Prometheus metrics to this file every five seconds.")
    private @Nullable Path metricsFile;

    @Override
    public Integer call() throws IOException {
        Selection selection = options.parse();
        requireOneTask(selection);
        PostgresUrl url = address == null
                ? null
                : new PostgresUrl(address, "follow", "SOURCE", session().streams()::variable);
        boolean json = format() == OutputFormat.JSON;
        ConnectorName connectorName = name == null ? null : new ConnectorName(name);
        if (show != null) {
            return show(show, url, connectorName, json);
        } else if (url == null) {
            throw new UsageException("name the SOURCE, as in postgresql://USER@HOST:PORT/DATABASE");
        }
        url.warnings().forEach(messages()::warning);
        try {
            if (status) {
                return status(url, connectorName, json);
            } else if (check) {
                CheckReport report = check(url, connectorName, selection);
                if (json) {
                    print(report::writeJson);
                } else {
                    TerminalReporter.print(report, out());
                }
                return report.passed() ? ExitCode.DONE : ExitCode.NO;
            }
            String result = remove ? remove(url, connectorName, selection) : follow(url, connectorName, selection);
            if (json) {
                print(fields -> fields.writeStringField("message", result));
            } else {
                out().line(Text.printable(result));
            }
            return ExitCode.DONE;
        } catch (FollowException e) {
            e.each().forEach(this::print);
            return e.isRefusal() ? ExitCode.USAGE : ExitCode.NO;
        } catch (CancellationException interrupted) {
            throw new Cancellation.CancelledException();
        } catch (SQLException e) {
            String advice = "53400".equals(e.getSQLState())
                    ? ". Raise max_replication_slots: a connector needs two, and a check two more"
                    : "";
            throw new IOException(url + ": " + SqlSession.message(e) + advice, e);
        }
    }

    private void requireOneTask(Selection selection) {
        if (Stream.of(check, status, remove, show != null, once || repair || failover)
                        .filter(given -> given)
                        .count()
                > 1) {
            throw new UsageException(
                    "--check, --status, --show and --remove cannot be combined with each other, --once, --repair or --failover");
        }
        if (remove
                && selection.options().contains(FollowOption.AUTHORS)
                && !(selection.named().isEmpty() && selection.schemas().isEmpty())) {
            throw new UsageException(
                    "--remove --authors removes the trigger from all tables, and takes no table or schema."
                            + " To stop capturing tables, omit --authors");
        }
        if (remove && !selection.chosen().isEmpty()) {
            // Reject column options: without --table, --remove would remove the whole connector, which the user is
            // unlikely to intend.
            throw new UsageException(
                    "--remove applies to tables and schemas, and does not accept column options. To record a"
                            + " column again, list it with --columns");
        }
    }

    private int status(PostgresUrl url, @Nullable ConnectorName connectorName, boolean json)
            throws IOException, SQLException {
        try (Source source = new Source(url, connectorName)) {
            FollowStatus found = new FollowStatus(source, server());
            if (json) {
                print(found::writeJson);
            } else {
                TerminalReporter.print(found, out());
            }
            return found.passed() ? ExitCode.DONE : ExitCode.NO;
        }
    }

    /**
     * Implements {@code --show}: prints the changes of one PostgreSQL transaction. It reads only the ledger, so it
     * works even if the source database is gone.
     */
    private int show(long xid, @Nullable PostgresUrl url, @Nullable ConnectorName connectorName, boolean json)
            throws IOException {
        if (xid < 0) {
            throw new UsageException("--show: expected the id of a transaction, found " + xid);
        }
        ConnectorName connector =
                connectorName != null || url == null || url.database().isEmpty()
                        ? connectorName
                        : ConnectorName.ofDatabase(url.database());
        if (connector == null) {
            throw new UsageException("--show needs --name, or a SOURCE with its database");
        }
        TableName transactions = connector.transactions();
        return database().reading(db -> {
            TransactionReport report = new TransactionReport(
                    db, transactions, connector.position(), xid, session().cancellation()::check);
            if (report.hasImportedParts()) {
                String imported =
                        " was imported, or written by somebody other than the connector, so its changes are not"
                                + " here. Run --show in the previous database";
                if (report.isEmpty()) {
                    messages().error("the record of transaction " + xid + imported);
                    return ExitCode.NO;
                }
                messages().warning("an earlier record with the id " + xid + imported);
            }
            if (report.isEmpty()) {
                UnknownTable.refuse(db, transactions);
                messages()
                        .error("'" + transactions + "' has no transaction " + xid
                                + ". Either it changed no captured table, it has not arrived yet, or its record was"
                                + " erased. The id may also belong to a savepoint or EXCEPTION block, as a row's xmin can"
                                + " be. To list the transactions of a row, run: find " + transactions
                                + " --fields xid,committed --where 'rows.\"SCHEMA.TABLE\" = \"KEY\"'");
                return ExitCode.NO;
            } else if (json) {
                report.writeJson(out());
            } else {
                report.print(out(), session().style());
            }
            return ExitCode.DONE;
        });
    }

    private void print(JsonTree.Content fields) throws IOException {
        out().line(new String(JsonTree.write(fields), UTF_8));
    }

    /** Prints a failure's message, followed by each corrective SQL statement or command on a separate line. */
    private void print(FollowException failure) {
        messages().error(failure.getMessage() + (failure.statements().isEmpty() ? "" : ":"));
        for (String statement : failure.statements()) {
            messages().line("  " + Text.printable(statement));
        }
    }

    private LedgerServer server() throws IOException {
        return new RemoteLedgerServer(RemoteDatabaseProvider.required(root(), "follow"));
    }

    private String follow(PostgresUrl url, @Nullable ConnectorName connectorName, Selection selection)
            throws IOException, SQLException {
        try (TerminalReporter reporter = new TerminalReporter(session(), "Following");
                FollowProgress progress = new FollowProgress(reporter, metricsFile)) {
            runUntilSignal(new Connector(server(), selection, once, repair, failover, progress), url, connectorName);
            return "Recorded " + CountFormat.format(progress.written(), "change");
        }
    }

    /**
     * Runs the connector until it finishes or the process receives a signal. After a signal, the connector has two
     * seconds to record a final watermark; otherwise the previous watermark stays in effect.
     */
    private static void runUntilSignal(Connector connector, PostgresUrl url, @Nullable ConnectorName connectorName)
            throws IOException, SQLException {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        Thread atExit = new Thread(() -> {
            connector.stop();
            ended.completeOnTimeout(false, 2, TimeUnit.SECONDS).join();
        });
        Runtime.getRuntime().addShutdownHook(atExit);
        try {
            connector.run(url, connectorName);
        } finally {
            ended.complete(true);
            try {
                Runtime.getRuntime().removeShutdownHook(atExit);
            } catch (IllegalStateException exiting) {
                // The JVM is shutting down, so the hook is already running.
            }
        }
    }

    private CheckReport check(PostgresUrl url, @Nullable ConnectorName connectorName, Selection selection)
            throws IOException, SQLException {
        try (TerminalReporter reporter = new TerminalReporter(session(), "Checking");
                FollowProgress progress = new FollowProgress(reporter, null);
                Source source = new Source(url, connectorName)) {
            return new FollowCheck(source, server(), selection.secret(), progress)
                    .run(selection.named().keySet());
        }
    }

    private String remove(PostgresUrl url, @Nullable ConnectorName connectorName, Selection selection)
            throws IOException, SQLException {
        try (TerminalReporter reporter = new TerminalReporter(session(), "Removing");
                FollowProgress progress = new FollowProgress(reporter, null);
                Source source = new Source(url, connectorName)) {
            FollowRemoval removal = new FollowRemoval(source, server(), selection.secret(), progress);
            return selection.options().contains(FollowOption.AUTHORS)
                    ? removal.removeTrigger()
                    : removal.run(selection.named().keySet(), selection.schemas());
        }
    }
}
