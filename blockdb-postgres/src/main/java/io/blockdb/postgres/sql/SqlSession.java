package io.blockdb.postgres.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Sha256;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * A connection to PostgreSQL that is safe to use behind a connection pooler. Uncommitted work is lost when it closes.
 *
 * <p>A pooler may hand the server session to another client after any transaction, and a killed program cannot clean
 * up. On a shared session, settings and locks are therefore transaction-scoped, and no prepared statement is named. A
 * caller that needs session state must use {@link #exclusive}.
 */
public final class SqlSession implements AutoCloseable {

    public static final int NAME_BYTES_MAX = 63;
    public static final String LOCK_NOT_AVAILABLE = "55P03";
    public static final String READ_ONLY = "25006";
    static final String CANNOT_CONNECT_NOW = "57P03";

    /**
     * The settings of every session. No user-defined function may shadow a built-in one, and no row security policy may
     * silently hide a row. TCP keepalives release the locks of a client whose machine has failed.
     */
    private static final String SETTINGS = """
            SET search_path = pg_catalog, pg_temp; SET row_security = off; SET standard_conforming_strings = on;
            SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0;
            SET tcp_keepalives_idle = 20; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4""";

    private static final String LOCAL_SETTINGS = SETTINGS.replace("SET ", "SET LOCAL ");

    /**
     * The isolation level of transactions on a shared session, regardless of the server's default, because a
     * serializable transaction can fail at commit.
     */
    private static final String ISOLATION = "ISOLATION LEVEL READ COMMITTED";

    private final PostgresUrl url;
    private final Connection connection;

    /**
     * Whether a pooler may hand the server session to other clients. If so, a transaction is always kept open, which
     * pins the session to this connection.
     */
    private final boolean shared;

    /** The keys of the advisory locks that this session holds. */
    private final List<Long> locks = new ArrayList<>();

    /**
     * The backend's process id, with which another connection checks whether an overdue statement is still running.
     * Empty if that check is disabled. Volatile, because the driver's login thread reads it.
     */
    private volatile String backendPid = "";

    /**
     * Opens a session without auto-commit, whose statements take effect with {@link #commit}. They must create no state
     * that outlives their transaction.
     */
    public SqlSession(PostgresUrl url) throws SQLException {
        this(url, false, url.hasDeadline());
    }

    /**
     * Connects, detects a connection pooler, and applies the session settings.
     *
     * @param waitWhileBusy whether a statement may exceed the deadline while the server is still executing it
     */
    private SqlSession(PostgresUrl url, boolean autoCommit, boolean waitWhileBusy) throws SQLException {
        this.url = url;
        connection = url.connect(this::serverWorks);
        try {
            String encoding = value("SHOW server_encoding");
            if (!encoding.equals("UTF8")) {
                throw new SQLException("expected a database with the encoding UTF8, found " + encoding);
            }
            // Detect a pooler by comparing process ids. At login a pooler reports a synthetic id, because it must route
            // cancel requests.
            String backend = value("SELECT pg_catalog.pg_backend_pid()");
            boolean pooled = !backend.equals(String.valueOf(driver().getBackendPID()));
            if (pooled && url.isForReplication()) {
                // This fails if the pooler has ignored the replication parameter, and opened an ordinary session.
                execute("IDENTIFY_SYSTEM");
            }
            shared = pooled && !url.isForReplication();
            if (!shared) {
                execute(SETTINGS);
                driver().setPrepareThreshold(url.prepareThreshold());
                backendPid = waitWhileBusy ? backend : "";
            }
            connection.setAutoCommit(autoCommit);
            if (shared && !autoCommit) {
                execute("SET TRANSACTION " + ISOLATION + "; " + LOCAL_SETTINGS);
            }
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }

    /**
     * Opens an auto-commit session that is never shared, so it may hold any session state. Behind a pooler it uses a
     * replication connection, which also accepts SQL, and which poolers do not share.
     */
    public static SqlSession exclusive(PostgresUrl url) throws SQLException {
        SqlSession session = new SqlSession(url, true, url.hasDeadline());
        if (!session.shared) {
            return session;
        }
        session.close();
        try {
            return new SqlSession(url.forReplication(), true, url.hasDeadline());
        } catch (SQLException e) {
            throw new SQLException(
                    "the address leads to a connection pool, which gave no connection for replication (" + message(e)
                            + "). Use the address of PostgreSQL itself",
                    e.getSQLState(),
                    e);
        }
    }

    /**
     * Returns whether this session's backend is still executing a statement or waiting for a lock, as seen from another
     * connection. If it is waiting for the client instead, the connection has lost data.
     */
    private boolean serverWorks() {
        if (backendPid.isEmpty()) {
            return false;
        }
        try (SqlSession other = new SqlSession(url.forQueries(), false, false)) {
            return !other.value("""
                    SELECT 1 FROM pg_stat_activity WHERE pid = ?::int AND usename = session_user
                        AND coalesce(wait_event_type, '') NOT IN ('Client', 'Activity')""", backendPid).isEmpty();
        } catch (SQLException unreachable) {
            return false;
        }
    }

    /** Returns whether the server rejects new connections because it is shutting down. Thread-safe. */
    public boolean isServerStopping() {
        try {
            url.forQueries().connect(() -> false).close();
            return false;
        } catch (SQLException e) {
            return CANNOT_CONNECT_NOW.equals(e.getSQLState());
        }
    }

    public void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(sql);
        }
    }

    /**
     * Runs a statement with a lock timeout. Returns false if the timeout expires, in which case only this statement is
     * rolled back.
     */
    public boolean executeWithin(int millis, String sql) throws SQLException {
        try {
            execute("SAVEPOINT wait; SET LOCAL lock_timeout = " + millis + "; " + sql
                    + "; SET LOCAL lock_timeout = DEFAULT");
            return true;
        } catch (SQLException e) {
            if (!LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
                throw e;
            }
            execute("ROLLBACK TO wait");
            return false;
        }
    }

    /**
     * Takes an advisory lock, and holds it until the connection ends. Returns false if another session does not release
     * it within {@code millis}.
     */
    public boolean lockWithin(int millis, long key) throws SQLException {
        String function = shared ? "pg_advisory_xact_lock" : "pg_advisory_lock";
        boolean taken = executeWithin(millis, "SELECT " + function + "(" + key + ")");
        if (taken) {
            locks.add(key);
        }
        return taken;
    }

    /**
     * Runs a statement with parameters, and returns its rows as strings, if it has any. NULL becomes an empty string.
     */
    public List<List<String>> run(String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            List<List<String>> rows = new ArrayList<>();
            for (ResultSet result = statement.execute() ? statement.getResultSet() : null;
                    result != null && result.next(); ) {
                List<String> row = new ArrayList<>();
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(Objects.requireNonNullElse(result.getString(i), ""));
                }
                rows.add(row);
            }
            return rows;
        }
    }

    /**
     * Runs a query, and returns the first column of its first row, or an empty string if that is NULL or there is no
     * row.
     */
    public String value(String sql, Object... parameters) throws SQLException {
        List<List<String>> rows = run(sql, parameters);
        return rows.isEmpty() ? "" : rows.get(0).get(0);
    }

    /** Inserts rows into a table with {@code COPY}. They must be in its binary format. */
    public void copy(String table, byte[] rows) throws SQLException {
        CopyIn copy = driver().getCopyAPI().copyIn("COPY " + table + " FROM STDIN BINARY");
        copy.writeToCopy(rows, 0, rows.length);
        copy.endCopy();
    }

    /** Returns pgjdbc's extended interface to the connection, for replication and {@code COPY}. */
    public PGConnection driver() throws SQLException {
        return connection.unwrap(PGConnection.class);
    }

    /** Closes the connection abruptly, even while another thread is using it. */
    public void abort() throws SQLException {
        connection.abort(Runnable::run);
    }

    public void commit() throws SQLException {
        if (!shared) {
            connection.commit();
            return;
        }
        // Bridge the two transactions with session-level advisory locks, so that nobody else can take the locks in
        // between. All this is one request, which the server completes even if the client is killed. Check deferred
        // constraints first, because a failed COMMIT would leave the session-level locks behind.
        execute("SET CONSTRAINTS ALL IMMEDIATE; " + forEachLock("pg_advisory_lock")
                + "COMMIT; BEGIN " + ISOLATION + "; "
                + forEachLock("pg_advisory_xact_lock") + forEachLock("pg_advisory_unlock") + LOCAL_SETTINGS);
    }

    private String forEachLock(String function) {
        return locks.stream()
                .map(key -> "SELECT pg_catalog." + function + "('" + key + "'::pg_catalog.int8); ")
                .collect(Collectors.joining());
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }

    public static String identifier(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    public static String literal(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    /**
     * Truncates a string, and appends an underscore and {@code digits} hexadecimal digits of its SHA-256. The result
     * has at most {@code bytes} bytes in UTF-8.
     */
    public static String shorten(String text, int bytes, int digits) {
        CharBuffer kept = CharBuffer.wrap(text);
        UTF_8.newEncoder().encode(kept, ByteBuffer.allocate(bytes - digits - 1), true);
        return kept.flip() + "_"
                + HexFormat.of().formatHex(Sha256.create().digest(text.getBytes(UTF_8)), 0, digits / 2);
    }

    /**
     * Returns whether a failure may be transient: a lost connection, a deadlock, a lack of resources, a restart, a
     * read-only standby or a lock timeout.
     */
    public static boolean isTransient(SQLException failure) {
        return String.valueOf(failure.getSQLState())
                .matches("(08|40|53|57)...|" + READ_ONLY + "|" + LOCK_NOT_AVAILABLE);
    }

    /**
     * Returns whether a failure means that a row, table, view, column or function is missing, already exists, or has an
     * unexpected definition.
     */
    public static boolean isSchemaMismatch(SQLException failure) {
        return String.valueOf(failure.getSQLState()).matches("23...|22P04|42(P01|P07|P13|P16|703|723|809)");
    }

    /** Returns a failure's primary message, without the server's detail fields, which may quote row values. */
    public static String message(SQLException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof DeadlineSocket.SilenceException) {
                return String.valueOf(cause.getMessage());
            }
        }
        ServerErrorMessage serverMessage =
                failure instanceof PSQLException known ? known.getServerErrorMessage() : null;
        return String.valueOf(serverMessage == null ? failure.getMessage() : serverMessage.getMessage());
    }
}
