package io.blockdb.records;

import io.blockdb.client.rows.RowOutbox.Work;
import io.blockdb.records.LedgerException.Reason;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Runs the outbox's SQL against its two tables in the source database: {@code blockdb_outbox} has the pending rows, and
 * {@code blockdb_outbox_target} has one row with the relay's state.
 *
 * <p>Only the insert runs in the application's transaction. Everything else runs in short READ COMMITTED transactions,
 * whatever the pool's isolation level is. A lower level would expose rows that are later rolled back. At a higher
 * level, InnoDB takes a gap lock for a row that another relay has deleted, which blocks the application's inserts.
 */
record OutboxTable(DataSource source) {
    static final int ROWS_MAX = 1000;

    /**
     * The largest content, in bytes, that the listing query returns inline. JDBC drivers buffer a whole result, so a
     * larger row is fetched separately, and only while the rows read so far are small enough.
     */
    private static final int INLINE_BYTES_MAX = SourceTransaction.BYTES_MAX / ROWS_MAX;

    /**
     * The factor that packs two numbers into the column {@code moves}. The column holds the source's id times this
     * factor, plus the number of moves (deletes of delivered rows). The id thus needs no column of its own, and
     * incrementing the count leaves the id unchanged.
     */
    private static final long MOVES_PER_ID = 100_000_000_000L;

    /**
     * The maximum number of rows per DELETE statement in MariaDB and MySQL. MariaDB turns an IN list of a thousand
     * values into a join.
     */
    private static final int ROWS_PER_DELETE = 200;

    private static final Set<String> LIKE_MYSQL = Set.of("MariaDB", "MySQL");
    private static final Set<String> LIKE_POSTGRESQL = Set.of("H2", "PostgreSQL");

    /**
     * One pending row of the outbox.
     *
     * @param seq the auto-incremented number that orders the rows. A restored source reuses numbers, so it does not
     *     identify a row
     * @param id a random UUID that identifies the row, and becomes the key of its deduplication marker
     */
    record Row(long seq, String id, byte[] content) {}

    /**
     * The state that the last <i>move</i>, a relay's delete of delivered rows, left in {@code blockdb_outbox_target}.
     *
     * @param source the source's id, or 0 if no relay has chosen one yet
     * @param moves the number of moves so far
     * @param ids for each shard, the id of the deleted row whose marker is the newest there. A shard that loses its
     *     latest blocks cannot lose an older marker without losing this one
     */
    record LastMove(long source, long moves, List<String> ids) {
        /** Returns whether an operator has cleared the ids, to accept that the ledger has lost delivered rows. */
        boolean acceptsLoss() {
            return moves > 0 && ids.isEmpty();
        }
    }

    /**
     * The oldest pending rows of the outbox.
     *
     * @param more whether further rows may be pending
     * @param before the last move, which is read before the rows and so is never newer than they are
     */
    record Rows(List<Row> oldest, boolean more, LastMove before) {}

    /** The ids that bind a source database to its ledger, as stored in {@code blockdb_outbox_target}. */
    record Pairing(String ledger, long source) {}

    void createIfMissing() {
        if (!exists("blockdb_outbox") || !exists("blockdb_outbox_target")) {
            transact("create blockdb_outbox and blockdb_outbox_target", connection -> {
                try (Statement statement = connection.createStatement()) {
                    for (String sql : definitions(connection.getMetaData().getDatabaseProductName())) {
                        statement.addBatch(sql);
                    }
                    return statement.executeBatch();
                }
            });
        }
    }

    /**
     * Returns whether a table exists, by querying it. CREATE TABLE IF NOT EXISTS would need the privilege to create
     * tables even if it has nothing to do.
     */
    private boolean exists(String table) {
        return transact("look for " + table, connection -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute("SELECT 1 FROM " + table + " WHERE 1 = 0");
            } catch (SQLException missing) {
                connection.rollback();
                return false;
            }
        });
    }

    static List<String> definitions(String product) {
        boolean mysql = LIKE_MYSQL.contains(product);
        if (!mysql && !LIKE_POSTGRESQL.contains(product)) {
            throw new LedgerException(
                    Reason.REFUSED,
                    "the outbox does not know the SQL of " + product
                            + ": create blockdb_outbox and blockdb_outbox_target as docs/develop/outbox.md#tables-and-permissions describes them",
                    null);
        }
        String engine = mysql ? " ENGINE=InnoDB" : "";
        return List.of(
                "CREATE TABLE IF NOT EXISTS blockdb_outbox (seq BIGINT "
                        + (mysql ? "AUTO_INCREMENT" : "GENERATED BY DEFAULT AS IDENTITY")
                        + " PRIMARY KEY, id VARCHAR(36) NOT NULL, bytes INT NOT NULL, content "
                        + (mysql ? "MEDIUMBLOB" : "BYTEA") + " NOT NULL)" + engine,
                "CREATE TABLE IF NOT EXISTS blockdb_outbox_target (seq INT PRIMARY KEY, id VARCHAR(36) NOT NULL,"
                        + " moves BIGINT NOT NULL, last_ids TEXT)" + engine);
    }

    static void insert(Connection connection, byte[] content) {
        try (PreparedStatement insert =
                connection.prepareStatement("INSERT INTO blockdb_outbox (id, bytes, content) VALUES (?, ?, ?)")) {
            if (connection.getAutoCommit()) {
                throw new IllegalArgumentException(
                        "the connection is in auto-commit mode, so a change and its outbox row would commit"
                                + " separately: pass the connection of the transaction that makes the change");
            }
            insert.setString(1, UUID.randomUUID().toString());
            insert.setInt(2, content.length);
            insert.setBytes(3, content);
            insert.executeUpdate();
        } catch (SQLException e) {
            throw failure("insert into blockdb_outbox", e);
        }
    }

    /**
     * Reads the oldest committed rows from one snapshot, in {@code seq} order and without skipping any. It does not
     * resume where the last read ended, because a row with a lower {@code seq} may commit later.
     */
    Rows read() {
        return transact("read blockdb_outbox", connection -> {
            LastMove before = lastMove(connection);
            // PostgreSQL's planner does not see setMaxRows, and without a LIMIT might sort the whole table.
            String limit = LIKE_POSTGRESQL.contains(connection.getMetaData().getDatabaseProductName())
                    ? " LIMIT " + ROWS_MAX
                    : "";
            try (PreparedStatement list = connection.prepareStatement("SELECT seq, id, CASE WHEN bytes <= "
                    + INLINE_BYTES_MAX + " THEN content END FROM blockdb_outbox ORDER BY seq" + limit)) {
                list.setMaxRows(ROWS_MAX);
                try (ResultSet listed = list.executeQuery()) {
                    return rows(connection, listed, before);
                }
            }
        });
    }

    /** Returns the highest {@code seq} of a committed row that is at most {@code limit}, or 0 if there is none. */
    long newestUpTo(long limit) {
        return transact("read blockdb_outbox", connection -> {
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT MAX(seq) FROM blockdb_outbox WHERE seq <= ?")) {
                select.setLong(1, limit);
                try (ResultSet found = select.executeQuery()) {
                    return found.next() ? found.getLong(1) : 0;
                }
            }
        });
    }

    /**
     * Returns the source's id as a connection in an open transaction sees it, or 0 if there is none or it cannot be
     * read. The savepoint keeps PostgreSQL from aborting the transaction if the table is missing.
     */
    static long sourceId(Connection connection) throws SQLException {
        Savepoint before = connection.setSavepoint();
        try {
            return lastMove(connection).source();
        } catch (SQLException e) {
            if (!String.valueOf(e.getSQLState()).startsWith("42")) {
                throw e;
            }
            connection.rollback(before);
            return 0;
        }
    }

    private static LastMove lastMove(Connection connection) throws SQLException {
        try (PreparedStatement select =
                        connection.prepareStatement("SELECT moves, last_ids FROM blockdb_outbox_target");
                ResultSet found = select.executeQuery()) {
            if (!found.next()) {
                return new LastMove(0, 0, List.of());
            }
            long moves = found.getLong(1);
            String ids = found.getString(2);
            return new LastMove(
                    moves / MOVES_PER_ID,
                    moves % MOVES_PER_ID,
                    ids == null || ids.isEmpty() ? List.of() : List.of(ids.split(",")));
        }
    }

    private static Rows rows(Connection connection, ResultSet listed, LastMove before) throws SQLException {
        List<Row> rows = new ArrayList<>();
        long bytes = 0;
        while (listed.next()) {
            long seq = listed.getLong(1);
            String id = listed.getString(2);
            byte[] content = listed.getBytes(3);
            if (content == null && bytes < SourceTransaction.BYTES_MAX / 2) {
                content = content(connection, seq, id);
            }
            if (content == null) {
                return new Rows(rows, true, before);
            }
            bytes += content.length;
            rows.add(new Row(seq, id, content));
        }
        return new Rows(rows, rows.size() == ROWS_MAX, before);
    }

    /** Fetches the content of one large row, or returns null if another relay has deleted the row. */
    private static byte @Nullable [] content(Connection connection, long seq, String id) throws SQLException {
        try (PreparedStatement select =
                connection.prepareStatement("SELECT content FROM blockdb_outbox WHERE seq = ? AND id = ?")) {
            select.setLong(1, seq);
            select.setString(2, id);
            try (ResultSet found = select.executeQuery()) {
                return found.next() ? found.getBytes(1) : null;
            }
        }
    }

    /**
     * Deletes delivered rows, and stores the ids of the newest markers, in one transaction. This is a compare-and-swap
     * on the count of such deletes. If another relay has deleted rows since {@code before} was read, that relay's
     * marker ids may be newer, so this method does nothing and returns false.
     */
    boolean delete(long sourceId, List<Row> rows, LastMove before, List<String> ids) {
        return transact("update blockdb_outbox_target and delete from blockdb_outbox", connection -> {
            try (PreparedStatement update = connection.prepareStatement(
                    "UPDATE blockdb_outbox_target SET moves = moves + 1, last_ids = ? WHERE moves = ?")) {
                update.setString(1, String.join(",", ids));
                update.setLong(2, sourceId * MOVES_PER_ID + before.moves());
                if (update.executeUpdate() == 0) {
                    return false;
                }
            }
            if (LIKE_MYSQL.contains(connection.getMetaData().getDatabaseProductName())) {
                for (int from = 0; from < rows.size(); from += ROWS_PER_DELETE) {
                    deleteTogether(connection, rows.subList(from, Math.min(rows.size(), from + ROWS_PER_DELETE)));
                }
            } else {
                deleteEach(connection, rows);
            }
            return true;
        });
    }

    /**
     * Deletes rows with one statement each, in a JDBC batch. With a range or a long list, the database might scan the
     * table, and block on uncommitted rows.
     */
    private static void deleteEach(Connection connection, List<Row> rows) throws SQLException {
        try (PreparedStatement delete =
                connection.prepareStatement("DELETE FROM blockdb_outbox WHERE seq = ? AND id = ?")) {
            for (Row row : rows) {
                delete.setLong(1, row.seq());
                delete.setString(2, row.id());
                delete.addBatch();
            }
            delete.executeBatch();
        }
    }

    /**
     * Deletes rows with a single statement, because MySQL parses and plans each statement of a batch separately. The
     * index hint prevents a table scan, and only the multi-table form of DELETE accepts one.
     */
    private static void deleteTogether(Connection connection, List<Row> rows) throws SQLException {
        String list = String.join(", ", Collections.nCopies(rows.size(), "?"));
        try (PreparedStatement delete = connection.prepareStatement(
                "DELETE blockdb_outbox FROM blockdb_outbox FORCE INDEX (PRIMARY) WHERE seq IN (" + list
                        + ") AND id IN (" + list + ")")) {
            for (int i = 0; i < rows.size(); i++) {
                delete.setLong(1 + i, rows.get(i).seq());
                delete.setString(1 + rows.size() + i, rows.get(i).id());
            }
            delete.executeUpdate();
        }
    }

    /**
     * Returns the ids of the source and of the ledger that it is bound to. The first relay binds the source to
     * {@code ledgerIdIfUnbound}, and chooses a random source id. A relay that races with the first one fails once.
     */
    Pairing target(String ledgerIdIfUnbound) {
        return transact("read or set blockdb_outbox_target", connection -> {
            Pairing found = pairing(connection, ledgerIdIfUnbound);
            if (found.source() != 0) {
                return found;
            }
            try (PreparedStatement update = connection.prepareStatement(
                    "UPDATE blockdb_outbox_target SET moves = moves + ? WHERE moves < " + MOVES_PER_ID)) {
                update.setLong(1, new SecureRandom().nextLong(1, Long.MAX_VALUE / MOVES_PER_ID) * MOVES_PER_ID);
                update.executeUpdate();
            }
            // Reread the row, because another relay may have chosen the source's id first.
            return pairing(connection, ledgerIdIfUnbound);
        });
    }

    /**
     * Reads the row of {@code blockdb_outbox_target}, or inserts it with the given ledger id if there is none. The
     * source's id is 0 until a relay has chosen one.
     */
    private static Pairing pairing(Connection connection, String ledgerIdIfUnbound) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement("SELECT id, moves FROM blockdb_outbox_target");
                ResultSet found = select.executeQuery()) {
            if (found.next()) {
                return new Pairing(found.getString(1), found.getLong(2) / MOVES_PER_ID);
            }
        }
        try (PreparedStatement insert =
                connection.prepareStatement("INSERT INTO blockdb_outbox_target (seq, id, moves) VALUES (1, ?, 0)")) {
            insert.setString(1, ledgerIdIfUnbound);
            insert.executeUpdate();
            return new Pairing(ledgerIdIfUnbound, 0);
        }
    }

    <T> T transact(String what, Work<T> work) {
        try (Connection connection = source.getConnection();
                Borrowed borrowed = new Borrowed(connection)) {
            borrowed.begin();
            T result = work.with(connection);
            connection.commit();
            return result;
        } catch (SQLException e) {
            throw failure(what, e);
        }
    }

    /**
     * A pooled connection and its original settings, which {@link #close} restores because not every pool resets them.
     */
    private static final class Borrowed implements AutoCloseable {
        private final Connection connection;
        private final boolean autoCommit;

        /** The session's original isolation level, or null if {@link #begin} has not changed it. */
        private @Nullable Integer isolation;

        Borrowed(Connection connection) throws SQLException {
            this.connection = connection;
            this.autoCommit = connection.getAutoCommit();
        }

        /** Begins a READ COMMITTED transaction. */
        void begin() throws SQLException {
            if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
                beginWithoutSessionState();
                return;
            }
            int found = connection.getTransactionIsolation();
            connection.setAutoCommit(false);
            if (found != Connection.TRANSACTION_READ_COMMITTED) {
                isolation = found;
                connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            }
        }

        /**
         * Begins a READ COMMITTED transaction in PostgreSQL without changing the session. JDBC would set the isolation
         * level of the whole session, which a pooler such as PgBouncer lends to another client after each transaction.
         * SET TRANSACTION does not work either: PostgreSQL rejects it after the savepoint that the driver's autosave
         * may send first.
         */
        private void beginWithoutSessionState() throws SQLException {
            connection.setAutoCommit(true);
            try (Statement statement = connection.createStatement()) {
                statement.execute("START TRANSACTION ISOLATION LEVEL READ COMMITTED");
            }
            connection.setAutoCommit(false);
        }

        @Override
        public void close() throws SQLException {
            if (!connection.getAutoCommit()) {
                connection.rollback();
            }
            if (isolation != null) {
                connection.setTransactionIsolation(isolation);
            }
            connection.setAutoCommit(autoCommit);
        }
    }

    private static LedgerException failure(String what, SQLException cause) {
        // SQLSTATE class 42 covers missing tables and missing privileges.
        boolean refused = String.valueOf(cause.getSQLState()).startsWith("42");
        String advice = "";
        if (refused && what.startsWith("create ")) {
            advice = ". Have an administrator create them, as docs/develop/outbox.md#tables-and-permissions describes";
        } else if (refused && what.contains("blockdb_outbox")) {
            advice = ". Call Outbox.createTables, and check the privileges of the data source's user";
        }
        return new LedgerException(
                refused ? Reason.REFUSED : Reason.UNAVAILABLE,
                "cannot " + what + ": " + cause.getMessage() + advice,
                cause);
    }
}
