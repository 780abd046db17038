package io.blockdb.postgres.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.db.KeyRange;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.Report;
import io.blockdb.postgres.Reporter;
import io.blockdb.postgres.sql.PostgresUrl;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Implements the {@code mirror} command: replicates some BlockDB tables into one PostgreSQL schema, or checks that
 * replica.
 */
public final class MirrorJob {
    private final LedgerServer server;
    private final PostgresUrl url;
    private final String schema;
    private final List<TableName> names;

    /**
     * Whether anything has been committed. Until then failures are not retried, because they probably come from wrong
     * arguments.
     */
    private boolean started;

    /**
     * The message of the last failure reported since the last commit, so that it is not repeated; empty if there is
     * none.
     */
    private String reported = "";

    /** Creates the job. Throws if the server lacks one of the tables, or the principal may not read it. */
    public MirrorJob(LedgerServer server, PostgresUrl url, String schema, List<TableName> names) throws IOException {
        requireTables(server, names);
        this.server = server;
        this.url = url;
        this.schema = schema;
        this.names = names;
    }

    /** Rejects schema and table names that cannot be mirrored, without contacting either server. */
    public static void requireNames(String schema, List<TableName> names) {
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

    private static void requireTables(LedgerServer server, List<TableName> names) throws IOException {
        List<String> known = server.now().tables(false).stream()
                .map(table -> table.info().name().toString())
                .toList();
        for (TableName name : names) {
            if (!name.equals(TableName.DEFAULT) && !known.contains(name.toString())) {
                String nearest = Spelling.nearest(name.toString(), known);
                throw new UsageException("the server has no table '" + name + "' that you may read"
                        + (nearest == null ? "" : " (did you mean '" + nearest + "'?)"));
            }
            // Try a read, so that a missing permission is found before --rebuild empties the mirror.
            try (ScanCursor first =
                    server.now().scan(new StoreScan(name, KeyRange.all(), EntryDetail.KEY, false, false, 1))) {
                first.next();
            }
        }
    }

    public Report check(Reporter reporter) throws IOException, SQLException {
        try (SqlSession sql = new SqlSession(url.primary())) {
            MirrorCheck result = new MirrorCheck(sql);
            result.run(server, schema, names, new MirrorProgress(reporter));
            return result;
        }
    }

    /**
     * Replicates the tables, reconnecting after transient failures unless {@code once} is set. Returns a message for
     * the user.
     */
    public String copy(boolean once, boolean rebuild, Reporter reporter) throws IOException, SQLException {
        MirrorProgress progress = new MirrorProgress(reporter);
        for (; ; ) {
            try (SqlSession sql = new SqlSession(url.primary())) {
                Mirror mirror = new Mirror(server, sql, schema, progress);
                try (MirrorFeed feed = mirror.prepare(names, rebuild && !started)) {
                    mirror.follow(feed, once, () -> {
                        started = true;
                        reported = "";
                    });
                }
                return "Copied " + MirrorProgress.entries(mirror.copied());
            } catch (SQLException e) {
                retry(e, !once && SqlSession.isTransient(e), url + ": " + SqlSession.message(e), progress);
            } catch (CallException e) {
                // Retry after a conflict too: reopening the stream distinguishes a lagging Raft follower from a ledger
                // that has lost entries.
                ApiProblem problem = e.problem();
                boolean retryable = problem == null
                        ? e.kind() != CallException.Kind.UNUSABLE
                        : problem.isTransient() || e.code() == ErrorCode.CONFLICT || problem.status() > 500;
                retry(e, !once && retryable, String.valueOf(e.getMessage()), progress);
            }
        }
    }

    private <E extends Exception> void retry(E failure, boolean retryable, String message, MirrorProgress progress)
            throws E {
        if (!retryable || !started) {
            throw failure;
        }
        if (!message.equals(reported)) {
            progress.note("trying again after a failure: " + message);
        }
        reported = message;
        progress.pause(TimeUnit.SECONDS.toNanos(1));
    }
}
