package io.blockdb.cli.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.postgres.PostgresUrl;
import io.blockdb.cli.postgres.SqlSession;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.db.KeyRange;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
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
                    "postgresql://USER@HOST:PORT/DATABASE, with parameters of pgjdbc such as ?sslmode=verify-full."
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
            description = "Empty the copy and fill it again. Your own views, indexes and grants stay.")
    private boolean rebuild;

    @Option(
            names = "--check",
            description = "Change nothing, and compare the copy's rows, views and functions with the ledger.")
    private boolean check;

    /** Whether anything was committed. Before that, a failure probably is a mistake in the arguments. */
    private boolean started;

    /** The last failure since the last commit. */
    private String reported = "";

    @Override
    public Integer call() throws IOException {
        PostgresUrl url = new PostgresUrl(to, "mirror", "--to", session().streams()::variable);
        List<TableName> names =
                tables.stream().distinct().map(TableNames::parse).toList();
        checkArguments(names);
        RemoteDatabase server = RemoteDatabaseProvider.required(root(), "mirror");
        requireTables(server, names);
        try {
            if (check) {
                return compare(server, url, names).report(out());
            }
            out().line("Copied " + MirrorProgress.entries(copy(server, url, names)));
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
        if (schema.isEmpty() || schema.getBytes(UTF_8).length > SqlSession.NAME_BYTES_MAX || schema.startsWith("pg_")) {
            throw new UsageException("--schema must have 1 to 63 bytes, and must not begin with pg_");
        }
        Set<String> views = new HashSet<>();
        for (TableName name : names) {
            if (name.isSystem()) {
                throw new UsageException("table '" + name + "' belongs to BlockDB, and cannot be mirrored");
            }
            MirroredTable table = new MirroredTable(schema, name);
            for (String view : List.of(table.present(), table.history())) {
                if (!views.add(view)) {
                    throw new UsageException(
                            "two tables need the view " + view + ": mirror '" + name + "' into another --schema");
                }
            }
        }
    }

    private static void requireTables(RemoteDatabase server, List<TableName> names) throws IOException {
        List<String> known =
                server.tables().stream().map(table -> table.name().toString()).toList();
        for (TableName name : names) {
            if (!name.equals(TableName.DEFAULT) && !known.contains(name.toString())) {
                String nearest = Spelling.nearest(name.toString(), known);
                throw new UsageException("the server has no table '" + name + "' that you may read"
                        + (nearest == null ? "" : " (did you mean '" + nearest + "'?)"));
            }
            // A missing right must show before --rebuild empties the copy.
            try (ScanCursor first =
                    server.now().scan(new StoreScan(name, KeyRange.all(), EntryDetail.KEY, false, false, 1))) {
                first.next();
            }
        }
    }

    private MirrorCheck compare(RemoteDatabase server, PostgresUrl url, List<TableName> names)
            throws IOException, SQLException {
        try (MirrorProgress progress = new MirrorProgress(session(), "Checking");
                SqlSession sql = new SqlSession(url)) {
            MirrorCheck result = new MirrorCheck(sql);
            result.run(server, schema, names, progress);
            return result;
        }
    }

    /** Copies, and starts again after a failure that may pass. Returns the number of entries. */
    private long copy(RemoteDatabase server, PostgresUrl url, List<TableName> names) throws IOException, SQLException {
        try (MirrorProgress progress = new MirrorProgress(session(), "Mirroring")) {
            for (; ; ) {
                try (SqlSession sql = new SqlSession(url)) {
                    Mirror mirror = new Mirror(server, sql, schema, progress);
                    try (MirrorFeed feed = mirror.prepare(names, rebuild && !started)) {
                        mirror.follow(feed, once, () -> {
                            started = true;
                            reported = "";
                        });
                    }
                    return mirror.copied();
                } catch (SQLException e) {
                    retry(e, SqlSession.isTransient(e), url + ": " + SqlSession.message(e), progress);
                } catch (CallException e) {
                    // After a conflict, a new start tells a follower that lags from a ledger that has lost entries.
                    ApiProblem problem = e.problem();
                    boolean passing = problem == null
                            ? e.kind() != CallException.Kind.UNUSABLE
                            : problem.isTransient() || e.code() == ErrorCode.CONFLICT || problem.status() > 500;
                    retry(e, passing, String.valueOf(e.getMessage()), progress);
                }
            }
        }
    }

    private <E extends Exception> void retry(E failure, boolean passing, String message, MirrorProgress progress)
            throws E {
        if (!passing || !started || once) {
            throw failure;
        }
        if (!message.equals(reported)) {
            progress.note("trying again after a failure: " + message);
        }
        reported = message;
        progress.pause(TimeUnit.SECONDS.toNanos(1));
    }
}
