package io.blockdb.postgres.source;

import io.blockdb.postgres.sql.PostgresUrl;
import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.postgresql.replication.LogSequenceNumber;

/**
 * The captured PostgreSQL database: its connections, its identity and its replication slots. Every connection has a
 * deadline, after which silence counts as a failure.
 */
public final class Source implements AutoCloseable {

    public static final String CONNECTION_FAILURE = "08006";
    static final String NO_PRIVILEGE = "42501";

    private static final int VERSION_MIN = 14;

    /**
     * The settings of every session. They make values print identically on all connections, and disable timeouts meant
     * for applications, which could abort a long initial load. They also make chunk and catalog queries use indexes,
     * whatever the statistics say.
     */
    private static final String SETTINGS = """
            SET TimeZone = 'UTC'; SET DateStyle = 'ISO, YMD'; SET IntervalStyle = postgres; SET extra_float_digits = 1;
            SET bytea_output = hex; SET lc_monetary = 'C'; SET jit = off; SET enable_seqscan = off;
            SELECT set_config(name, '0', false) FROM pg_settings
            WHERE name IN ('lock_timeout', 'idle_session_timeout', 'transaction_timeout')""";

    /** Matches one name in {@code synchronous_standby_names}, with or without quotes. */
    private static final Pattern STANDBY_NAME = Pattern.compile("\"((?:[^\"]|\"\")*+)\"|[^\\s,()]+");

    private final PostgresUrl url;
    private final SqlSession sql;
    private final ConnectorName name;
    private final int version;
    private final int moneyScale;

    /**
     * Identifies a database and its WAL history.
     *
     * @param system the cluster's system identifier
     * @param database the database's OID, which changes if it is dropped and restored
     */
    public record Identity(String system, long database, long timeline) {
        public boolean hasDatabaseOf(Identity other) {
            return system.equals(other.system) && database == other.database;
        }
    }

    /**
     * The state of a replication slot.
     *
     * @param confirmed its {@code confirmed_flush_lsn}; 0 if it has none yet
     * @param lost whether PostgreSQL has invalidated it
     * @param retained the bytes of WAL that it retains
     * @param safe how many more bytes it may retain before it is invalidated; null without a limit
     */
    public record Slot(
            long confirmed,
            boolean active,
            boolean lost,
            long retained,
            @Nullable Long safe) {}

    /**
     * Connects to the primary, and checks its version.
     *
     * @param chosen the connector's name, or null to derive it from the database's name
     */
    public Source(PostgresUrl url, @Nullable ConnectorName chosen) throws SQLException {
        this.url = url.withDeadline().primary();
        sql = SqlSession.exclusive(this.url);
        try {
            version = Integer.parseInt(sql.value("SHOW server_version_num")) / 10_000;
            if (version < VERSION_MIN) {
                throw FollowException.refusal(
                        "expected PostgreSQL " + VERSION_MIN + " or newer, found " + version, "Upgrade it");
            }
            if (holds("pg_is_in_recovery()")) {
                throw new SQLException("expected a primary, found a standby", CONNECTION_FAILURE);
            }
            moneyScale = Integer.parseInt(sql.value("SELECT scale(0::money::numeric)"));
            name = chosen != null ? chosen : ConnectorName.ofDatabase(sql.value("SELECT current_database()"));
            prepare(sql);
        } catch (SQLException | RuntimeException e) {
            sql.close();
            throw e;
        }
    }

    public SqlSession sql() {
        return sql;
    }

    public ConnectorName name() {
        return name;
    }

    public int version() {
        return version;
    }

    public int moneyScale() {
        return moneyScale;
    }

    private boolean holds(String condition) throws SQLException {
        return !sql.value("SELECT 1 WHERE " + condition).isEmpty();
    }

    public SqlSession connect() throws SQLException {
        return open(url);
    }

    public SqlSession connectForReplication() throws SQLException {
        try {
            return open(url.forReplication());
        } catch (SQLException e) {
            if (NO_PRIVILEGE.equals(e.getSQLState())) {
                throw lacksReplication();
            }
            throw e;
        }
    }

    /**
     * Throws unless the user has the replication privilege. It queries the catalog, because the server's settings may
     * not allow a replication connection yet.
     */
    public void requireReplicationRight() throws SQLException {
        if (!holds("(SELECT rolsuper OR rolreplication FROM pg_roles WHERE rolname = session_user)"
                + " OR pg_has_role(to_regrole('rds_replication'), 'MEMBER')")) {
            throw lacksReplication();
        }
    }

    private FollowException lacksReplication() throws SQLException {
        String user = sql.value("SELECT quote_ident(session_user)");
        return FollowException.refusal(
                "the user " + user + " may not read PostgreSQL's log",
                "Let an admin run",
                holds("to_regrole('rds_replication') IS NOT NULL")
                        ? "GRANT rds_replication TO " + user + ";"
                        : "ALTER ROLE " + user + " REPLICATION;");
    }

    private SqlSession open(PostgresUrl address) throws SQLException {
        SqlSession session = SqlSession.exclusive(address);
        try {
            prepare(session);
            return session;
        } catch (SQLException e) {
            session.close();
            throw e;
        }
    }

    /**
     * Applies the session settings, and takes a shared advisory lock. The lock excludes nobody: it lets
     * {@link #endLostSessions} find the sessions that this command has opened.
     */
    private void prepare(SqlSession session) throws SQLException {
        session.execute(SETTINGS + "; SELECT pg_advisory_lock_shared(" + url.owner() + ")");
    }

    /**
     * Terminates the other sessions that this command has opened. Behind a proxy, PostgreSQL may never learn that a
     * silent connection was abandoned. That connection's session would keep the connector's lock, the slot or a
     * snapshot.
     */
    private void endLostSessions() throws SQLException {
        sql.run("""
                SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1
                    AND (classid::int8 << 32) | objid::int8 = ? AND pid <> pg_backend_pid()""", url.owner());
    }

    /**
     * Throws if {@code synchronous_standby_names} could select the connector. Commits would then wait for the ledger,
     * and would count as replicated to a standby that cannot take over. An administrator can change the setting at any
     * time, so a running connector checks it repeatedly.
     */
    public void requireAsynchronous() throws SQLException {
        List<String> settings = sql.run(
                        "SELECT current_setting('synchronous_standby_names'), current_setting('application_name')")
                .get(0);
        for (Matcher standby = STANDBY_NAME.matcher(settings.get(0)); standby.find(); ) {
            String listed = standby.group(1) == null
                    ? standby.group()
                    : standby.group(1).replace("\"\"", "\"");
            if (listed.equals("*") || listed.equalsIgnoreCase(settings.get(1))) {
                throw FollowException.refusal(
                        "synchronous_standby_names has " + standby.group()
                                + ", so commits could wait for the connector",
                        "Let an admin name only the standbys",
                        "ALTER SYSTEM SET synchronous_standby_names = 'NAME, ...';",
                        "SELECT pg_reload_conf();");
            }
        }
    }

    /**
     * Takes the advisory lock that admits only one connector with this name, and holds it until the connection ends.
     * Returns false if another connector holds the lock. This method also terminates the command's other sessions, so
     * it must be called before further connections are opened.
     */
    public boolean tryLock() throws SQLException {
        endLostSessions();
        return holds("pg_try_advisory_lock(" + lockId() + ")");
    }

    public boolean isFollowerRunning() throws SQLException {
        return holds("(" + lockId() + ") IN (SELECT classid::int8, objid::int8 FROM pg_locks l JOIN pg_database d"
                + " ON d.oid = l.database WHERE locktype = 'advisory' AND datname = current_database())");
    }

    private String lockId() {
        return ("blockdb follow".hashCode() & Integer.MAX_VALUE) + ", "
                + (name.text().hashCode() & Integer.MAX_VALUE);
    }

    public long endOfLog() throws SQLException {
        return lsn(sql.value("SELECT pg_current_wal_flush_lsn()"));
    }

    public Identity identity() throws SQLException {
        try (SqlSession replication = connectForReplication()) {
            List<String> system = replication.run("IDENTIFY_SYSTEM").get(0);
            String database = sql.value("SELECT oid FROM pg_database WHERE datname = current_database()");
            return new Identity(system.get(0), Long.parseLong(database), Long.parseLong(system.get(1)));
        }
    }

    /**
     * Throws unless this is the expected database, and its WAL history includes the expected timeline up to
     * {@code lsn}.
     */
    public void requireHistory(Identity found, Identity expected, long lsn) throws SQLException {
        if (!found.hasDatabaseOf(expected)) {
            throw FollowException.lostLog(
                    "this is another or a restored database: expected system %s and database %s, found %s and %s"
                            .formatted(expected.system(), expected.database(), found.system(), found.database()));
        }
        if (found.timeline() < expected.timeline()) {
            throw FollowException.formerPrimary(
                    "this is a former primary, or was restored from one: expected timeline %s or later, found %s"
                            .formatted(expected.timeline(), found.timeline()));
        }
        long end = found.timeline() == expected.timeline() ? endOfLog() : endOfTimeline(found, expected);
        if (end < lsn) {
            throw FollowException.lostLog(
                    "PostgreSQL was restored or has failed over: its timeline %s ends at %s, but the ledger is at %s"
                            .formatted(expected.timeline(), lsnText(end), lsnText(lsn)));
        }
    }

    /**
     * Returns the LSN at which this server's history branched off from an earlier timeline, or 0 if that timeline is
     * not among its ancestors.
     */
    public long endOfTimeline(Identity found, Identity earlier) throws SQLException {
        try (SqlSession replication = connectForReplication()) {
            String history = replication
                    .run("TIMELINE_HISTORY " + found.timeline())
                    .get(0)
                    .get(1);
            Matcher fork =
                    Pattern.compile("(?m)^" + earlier.timeline() + "\\t(\\S+)").matcher(history);
            return fork.find() ? lsn(fork.group(1)) : 0;
        }
    }

    /** Returns the state of the connector's replication slot, or null if it does not exist. */
    public @Nullable Slot slot() throws SQLException {
        return slot(name.inSource());
    }

    public boolean lacksSlot() throws SQLException {
        Slot slot = slot();
        return slot == null || slot.lost();
    }

    private @Nullable Slot slot(String slot) throws SQLException {
        List<List<String>> rows = sql.run("""
                SELECT coalesce(confirmed_flush_lsn, '0/0'), active::text,
                       (wal_status = 'lost' OR to_jsonb(s) ->> 'invalidation_reason' IS NOT NULL)::text,
                       coalesce(pg_current_wal_lsn() - restart_lsn, 0)::int8, safe_wal_size,
                       (plugin = 'pgoutput')::text, nullif(database, current_database())
                FROM pg_replication_slots s WHERE slot_name = ?""", slot);
        if (rows.isEmpty()) {
            return null;
        }
        List<String> row = rows.get(0);
        if (!Boolean.parseBoolean(row.get(5))) {
            throw FollowException.refusal("the slot " + slot + " belongs to another program", "Choose another --name");
        } else if (!row.get(6).isEmpty()) {
            throw FollowException.refusal(
                    "the slot " + slot + " belongs to the database '" + row.get(6) + "'",
                    "To capture both databases, give this one another --name, and another BlockDB database"
                            + " if their tables have the same names. Only if this database replaces that one: let the"
                            + " connector catch up there with --once, drop the slot, and run follow here with"
                            + " --repair. This statement drops the slot",
                    "SELECT pg_drop_replication_slot('" + slot + "');");
        }
        return new Slot(
                lsn(row.get(0)),
                Boolean.parseBoolean(row.get(1)),
                Boolean.parseBoolean(row.get(2)),
                Long.parseLong(row.get(3)),
                row.get(4).isEmpty() ? null : Long.valueOf(row.get(4)));
    }

    /**
     * Returns a slot's {@code confirmed_flush_lsn}, at which streaming would start. Throws if the slot is missing or
     * invalidated. Also throws if the slot is ahead of {@code lsn}, because PostgreSQL would silently skip the changes
     * in between.
     */
    public long requireSlot(String slotName, long lsn) throws SQLException {
        Slot slot = slot(slotName);
        String subject = "the slot " + name.inSource();
        if (slot == null || slot.lost()) {
            throw FollowException.lostLog(subject + (slot == null ? " is missing" : " was invalidated by PostgreSQL"));
        }
        if (slot.confirmed() > lsn) {
            throw FollowException.lostLog(subject + " is at " + lsnText(slot.confirmed()) + ", ahead of the ledger at "
                    + lsnText(lsn) + ": BlockDB was restored, or another program has read the slot");
        }
        return slot.confirmed();
    }

    public void dropSlot() throws SQLException {
        if (slot() != null) {
            sql.run("SELECT pg_drop_replication_slot(?)", name.inSource());
        }
    }

    public static String temporarySlotName() {
        return "blockdb__" + UUID.randomUUID().toString().replace("-", "");
    }

    public static long lsn(String text) {
        return LogSequenceNumber.valueOf(text).asLong();
    }

    public static String lsnText(long lsn) {
        return (Long.toHexString(lsn >>> 32) + "/" + Integer.toHexString((int) lsn)).toUpperCase(Locale.ROOT);
    }

    @Override
    public void close() throws SQLException {
        sql.close();
    }
}
