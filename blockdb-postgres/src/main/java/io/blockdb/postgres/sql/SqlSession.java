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
 * A connection to PostgreSQL. What is not committed is lost when it closes.
 *
 * <p>A pool may give the server's session to another client after any transaction, and a killed program cannot clean
 * up. So on a shared session, settings and locks belong to a transaction, and no statement has a name. A caller that
 * needs more must use {@link #exclusive}.
 */
public final class SqlSession implements AutoCloseable {

    public static final int NAME_BYTES_MAX = 63;
    public static final String LOCK_NOT_AVAILABLE = "55P03";
    public static final String READ_ONLY = "25006";
    static final String CANNOT_CONNECT_NOW = "57P03";

    /**
     * No user's function may stand in for a built-in one, and no policy may hide a row. The keepalives free the lock of
     * a program whose machine has gone.
     */
    private static final String SETTINGS = """
            SET search_path = pg_catalog, pg_temp; SET row_security = off; SET standard_conforming_strings = on;
            SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0;
            SET tcp_keepalives_idle = 20; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4""";

    private static final String LOCAL_SETTINGS = SETTINGS.replace("SET ", "SET LOCAL ");

    /** Whatever the default is. A serializable transaction can fail in its commit. */
    private static final String ISOLATION = "ISOLATION LEVEL READ COMMITTED";

    private final PostgresUrl url;
    private final Connection connection;

    /** Whether other clients may get the server's session. If so, a transaction is always open, which keeps it ours. */
    private final boolean shared;

    /** The keys of the advisory locks that it holds. */
    private final List<Long> locks = new ArrayList<>();

    /** The server's process, or an empty text if nobody may ask about it. The driver's login thread reads it. */
    private volatile String process = "";

    /**
     * Opens a session whose statements wait for {@link #commit}. They must create no state that outlives their
     * transaction.
     */
    public SqlSession(PostgresUrl url) throws SQLException {
        this(url, false, url.hasDeadline());
    }

    /** @param patient whether a statement may outlast the deadline while the server works on it */
    private SqlSession(PostgresUrl url, boolean autoCommit, boolean patient) throws SQLException {
        this.url = url;
        connection = url.connect(this::serverWorks);
        try {
            String encoding = value("SHOW server_encoding");
            if (!encoding.equals("UTF8")) {
                throw new SQLException("expected a database with the encoding UTF8, found " + encoding);
            }
            // A pool makes up the process id of the login, because it must route the requests to cancel a statement.
            String backend = value("SELECT pg_catalog.pg_backend_pid()");
            boolean pooled = !backend.equals(String.valueOf(driver().getBackendPID()));
            if (pooled && url.isForReplication()) {
                // This fails if the pool has ignored the request for replication, and has given us an ordinary session.
                execute("IDENTIFY_SYSTEM");
            }
            shared = pooled && !url.isForReplication();
            if (!shared) {
                execute(SETTINGS);
                driver().setPrepareThreshold(url.prepareThreshold());
                process = patient ? backend : "";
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
     * Opens a session that ends with its connection, and so may have any state. Each statement commits by itself.
     * Behind a pool it uses a connection for replication, which also takes SQL, and which pools do not share.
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

    /** Whether the server's process computes or waits for a lock. If it waits for us, the bytes between us are lost. */
    private boolean serverWorks() {
        if (process.isEmpty()) {
            return false;
        }
        try (SqlSession other = new SqlSession(url.forQueries(), false, false)) {
            return !other.value("""
                    SELECT 1 FROM pg_stat_activity WHERE pid = ?::int AND usename = session_user
                        AND coalesce(wait_event_type, '') NOT IN ('Client', 'Activity')""", process).isEmpty();
        } catch (SQLException unreachable) {
            return false;
        }
    }

    /** Whether the server refuses new connections because it shuts down. Any thread may ask. */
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

    /** Runs a statement. Returns false, and keeps the transaction, if it would wait longer than this for a lock. */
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
     * Takes an advisory lock until the connection ends. Returns false if another session keeps it for longer than this.
     */
    public boolean lockWithin(int millis, long key) throws SQLException {
        String function = shared ? "pg_advisory_xact_lock" : "pg_advisory_lock";
        boolean taken = executeWithin(millis, "SELECT " + function + "(" + key + ")");
        if (taken) {
            locks.add(key);
        }
        return taken;
    }

    /** Runs a statement, and returns its rows if it has any. NULL becomes an empty text. */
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

    /** The first cell of a result, or an empty text. */
    public String value(String sql, Object... parameters) throws SQLException {
        List<List<String>> rows = run(sql, parameters);
        return rows.isEmpty() ? "" : rows.get(0).get(0);
    }

    /** Inserts rows that have the binary format of COPY. */
    public void copy(String table, byte[] rows) throws SQLException {
        CopyIn copy = driver().getCopyAPI().copyIn("COPY " + table + " FROM STDIN BINARY");
        copy.writeToCopy(rows, 0, rows.length);
        copy.endCopy();
    }

    /** What pgjdbc offers beyond JDBC. */
    public PGConnection driver() throws SQLException {
        return connection.unwrap(PGConnection.class);
    }

    /** Cuts the connection, even while another thread uses it. */
    public void abort() throws SQLException {
        connection.abort(Runnable::run);
    }

    public void commit() throws SQLException {
        if (!shared) {
            connection.commit();
            return;
        }
        // The session holds the locks between the two transactions, so nobody else gets them. It is one request, which
        // the server completes even if we are killed. Deferred constraints must fail before the session has a lock.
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

    /** Cuts a text and appends digits of its hash. The result has at most {@code bytes} bytes. */
    public static String shorten(String text, int bytes, int digits) {
        CharBuffer kept = CharBuffer.wrap(text);
        UTF_8.newEncoder().encode(kept, ByteBuffer.allocate(bytes - digits - 1), true);
        return kept.flip() + "_"
                + HexFormat.of().formatHex(Sha256.create().digest(text.getBytes(UTF_8)), 0, digits / 2);
    }

    /**
     * Whether a failure may pass: a lost connection, a deadlock, a lack of resources, a restart, a standby or a lock.
     */
    public static boolean isTransient(SQLException failure) {
        return String.valueOf(failure.getSQLState())
                .matches("(08|40|53|57)...|" + READ_ONLY + "|" + LOCK_NOT_AVAILABLE);
    }

    /** Whether a row, table, view, column or function is missing, is in the way, or has another definition. */
    public static boolean isSchemaMismatch(SQLException failure) {
        return String.valueOf(failure.getSQLState()).matches("23...|22P04|42(P01|P07|P13|P16|703|723|809)");
    }

    /** The message of a failure without its details, which may quote values. */
    public static String message(SQLException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof DeadlineSocket.SilenceException) {
                return String.valueOf(cause.getMessage());
            }
        }
        ServerErrorMessage said = failure instanceof PSQLException known ? known.getServerErrorMessage() : null;
        return String.valueOf(said == null ? failure.getMessage() : said.getMessage());
    }
}
