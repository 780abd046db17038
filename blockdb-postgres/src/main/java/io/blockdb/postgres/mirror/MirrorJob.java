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

/** Copies some tables into one schema of PostgreSQL, or checks that copy. */
public final class MirrorJob {
    private final LedgerServer server;
    private final PostgresUrl url;
    private final String schema;
    private final List<TableName> names;

    /** Whether anything was committed. Before that, a failure probably is a mistake in the arguments. */
    private boolean started;

    /** The last failure since the last commit. */
    private String reported = "";

    /** Refuses tables that the server does not have, or that the user may not read. */
    public MirrorJob(LedgerServer server, PostgresUrl url, String schema, List<TableName> names) throws IOException {
        requireTables(server, names);
        this.server = server;
        this.url = url;
        this.schema = schema;
        this.names = names;
    }

    /** Refuses names that no copy can have. It asks no server. */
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
            // A missing right must show before --rebuild empties the copy.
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

    /** Copies, and starts again after a failure that may pass. Returns a sentence for the user. */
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
                // After a conflict, a new start tells a follower that lags from a ledger that has lost entries.
                ApiProblem problem = e.problem();
                boolean passing = problem == null
                        ? e.kind() != CallException.Kind.UNUSABLE
                        : problem.isTransient() || e.code() == ErrorCode.CONFLICT || problem.status() > 500;
                retry(e, !once && passing, String.valueOf(e.getMessage()), progress);
            }
        }
    }

    private <E extends Exception> void retry(E failure, boolean passing, String message, MirrorProgress progress)
            throws E {
        if (!passing || !started) {
            throw failure;
        }
        if (!message.equals(reported)) {
            progress.note("trying again after a failure: " + message);
        }
        reported = message;
        progress.pause(TimeUnit.SECONDS.toNanos(1));
    }
}
