package io.blockdb.cli.follow;

import io.blockdb.cli.postgres.SqlSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.postgresql.copy.CopyOut;

/** The source with exactly the commits before one LSN. */
final class SourceSnapshot implements AutoCloseable {

    private static final int FAILOVER_VERSION = 17;

    /** Below PostgreSQL's usual deadlock_timeout, so that the follower gives way and the application does not. */
    private static final int LOCK_MILLIS = 100;

    private final Source source;
    private final SqlSession sql;
    private final long lsn;

    /**
     * Creates a slot, which waits for the transactions that are writing.
     *
     * @param permanent whether that is the follower's own slot. Any other is dropped at once
     */
    SourceSnapshot(Source source, boolean permanent, FollowProgress progress) throws SQLException {
        this.source = source;
        String old = source.sql().value("""
                SELECT string_agg(pid::text, ', ') FROM pg_stat_activity
                WHERE backend_xid IS NOT NULL AND coalesce(xact_start < now() - interval '1 second', true)""");
        if (!old.isEmpty()) {
            progress.note("the snapshot waits for the open transactions of PostgreSQL's processes " + old);
        }
        sql = source.connect();
        try (SqlSession replication = source.connectForReplication()) {
            List<String> slot = replication
                    .run("CREATE_REPLICATION_SLOT "
                            + (permanent ? source.name().inSource() : Source.temporarySlotName() + " TEMPORARY")
                            + " LOGICAL pgoutput "
                            + (permanent && source.version() >= FAILOVER_VERSION
                                    ? "(SNAPSHOT 'export', FAILOVER)"
                                    : "EXPORT_SNAPSHOT"))
                    .get(0);
            lsn = Source.lsn(slot.get(1));
            sql.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT "
                    + SqlSession.literal(slot.get(2)));
            if (!permanent) {
                replication.execute("DROP_REPLICATION_SLOT " + slot.get(0));
            }
        } catch (SQLException | RuntimeException e) {
            sql.close();
            throw e;
        }
    }

    long lsn() {
        return lsn;
    }

    /** Keeps tables as they are. Returns false if one is locked or has changed: a rewritten table would look empty. */
    boolean lock(List<SourceTable> tables) throws SQLException, IOException {
        String names = tables.stream().map(SourceTable::sqlName).collect(Collectors.joining(", "));
        return sql.executeWithin(LOCK_MILLIS, "LOCK " + names + " IN ACCESS SHARE MODE")
                && new SourceCatalog(source).isCurrent(tables);
    }

    /** Starts a query whose rows arrive one by one, for {@link #nextRow}. */
    CopyOut query(String select) throws SQLException {
        return sql.driver().getCopyAPI().copyOut("COPY (" + select + ") TO STDOUT");
    }

    /** Reads a line in the text format of COPY. Returns null after the last. */
    static @Nullable List<Cell> nextRow(CopyOut rows) throws SQLException {
        byte[] line = rows.readFromCopy();
        if (line == null) {
            return null;
        }
        List<Cell> cells = new ArrayList<>();
        for (int at = 0; at < line.length; at++) {
            boolean isNull = line[at] == '\\' && line[at + 1] == 'N';
            int from = at;
            int end = at;
            for (; line[at] != '\t' && line[at] != '\n'; at++) {
                byte next = line[at];
                if (next == '\\') {
                    int control = "btnvfr".indexOf(line[++at]);
                    next = control < 0 ? line[at] : (byte) ('\b' + control);
                }
                line[end++] = next;
            }
            cells.add(isNull ? Cell.NULL : Cell.of(line, from, end - from));
        }
        return cells;
    }

    @Override
    public void close() throws SQLException {
        sql.close();
    }
}
