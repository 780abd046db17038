package io.blockdb.postgres.setup;

import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.List;

/**
 * An exported PostgreSQL snapshot that includes exactly the commits before one LSN. The consistency check reads tables
 * in it. Keeping the snapshot open locks no table, because each chunk query imports the snapshot in a short transaction
 * of its own.
 *
 * <p>Such a snapshot can be obtained only by creating a replication slot, which waits for the open write transactions
 * of all databases. To avoid that wait, the connector itself uses no such snapshot. It only creates its permanent slot,
 * with {@link #createSlot}.
 */
public final class SourceSnapshot implements AutoCloseable {

    private static final int FAILOVER_VERSION = 17;

    private final SqlSession sql;
    private final long lsn;
    private final String name;

    public SourceSnapshot(Source source, FollowProgress progress) throws SQLException {
        announceWait(source, "the snapshot", progress);
        sql = source.connect();
        try (SqlSession replication = source.connectForReplication()) {
            List<String> slot = replication
                    .run("CREATE_REPLICATION_SLOT " + Source.temporarySlotName()
                            + " TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT")
                    .get(0);
            lsn = Source.lsn(slot.get(1));
            sql.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT "
                    + SqlSession.literal(slot.get(2)));
            // Export the snapshot again from this session, so that it outlives the temporary slot.
            name = sql.value("SELECT pg_export_snapshot()");
            replication.execute("DROP_REPLICATION_SLOT " + slot.get(0));
        } catch (SQLException | RuntimeException e) {
            sql.close();
            throw e;
        }
    }

    /** Creates the connector's permanent replication slot, and returns the LSN at which it starts. */
    static long createSlot(Source source, FollowProgress progress) throws SQLException {
        announceWait(source, "the new slot", progress);
        try (SqlSession replication = source.connectForReplication()) {
            return Source.lsn(replication
                    .run("CREATE_REPLICATION_SLOT " + source.name().inSource() + " LOGICAL pgoutput "
                            + (source.version() >= FAILOVER_VERSION
                                    ? "(SNAPSHOT 'nothing', FAILOVER)"
                                    : "NOEXPORT_SNAPSHOT"))
                    .get(0)
                    .get(1));
        }
    }

    private static void announceWait(Source source, String subject, FollowProgress progress) throws SQLException {
        String old = source.sql().value("""
                SELECT string_agg(pid::text, ', ') FROM pg_stat_activity
                WHERE backend_xid IS NOT NULL AND coalesce(xact_start < now() - interval '1 second', true)""");
        if (!old.isEmpty()) {
            progress.note(subject + " waits for the open transactions of PostgreSQL's processes " + old);
        }
    }

    public long lsn() {
        return lsn;
    }

    /** Returns the exported snapshot's identifier, for {@code SET TRANSACTION SNAPSHOT}. */
    public String name() {
        return name;
    }

    @Override
    public void close() throws SQLException {
        sql.close();
    }
}
