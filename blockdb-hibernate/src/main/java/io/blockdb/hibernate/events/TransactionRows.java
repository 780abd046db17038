package io.blockdb.hibernate.events;

import io.blockdb.base.Author;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.hibernate.sql.Location;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.Selector;
import io.blockdb.hibernate.sql.TableReader;
import io.blockdb.hibernate.sql.TableReader.Provenance;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.hibernate.JDBCException;
import org.hibernate.StatelessSession;
import org.hibernate.engine.jdbc.spi.JdbcCoordinator;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.resource.transaction.spi.TransactionObserver;
import org.jspecify.annotations.Nullable;

/**
 * Collects the recorded rows that a session's current transaction writes, and adds their changes to the outbox before
 * the commit. Hibernate calls a transaction observer after its last flush and after all synchronisations, so the outbox
 * insert is the transaction's last statement.
 *
 * <p>Confined to the thread that uses the session.
 */
final class TransactionRows implements TransactionObserver, SessionQueries {
    private static final Author SEVERAL = Author.onBehalfOf(JointAuthors.SEVERAL_USERS, null);

    private final RowOutbox outbox;
    private final RelayTables relayTables;
    private final Map<RecordedTable, TouchedRows> rows = new LinkedHashMap<>();

    /** Sorted by name, so that all commits take their advisory locks in the same order. */
    private final Map<RecordedTable, TouchedOwners> owners = new TreeMap<>(Comparator.comparing(RecordedTable::name));

    /** The physical tables from which the transaction has read each table's rows. */
    private final Map<RecordedTable, Set<Location>> locations = new HashMap<>();

    /** The reason that the application has given for the transaction; empty for none. */
    private String reason = "";

    /**
     * The session that made the latest recorded write. This field and {@link #author} are null until the transaction
     * makes such a write.
     */
    private @Nullable SharedSessionContractImplementor session;

    private @Nullable Author author;
    private boolean unflushed;

    /**
     * The connection's {@linkplain WatchedConnection#uses uses} at the end of the first flush that no savepoint
     * preceded. Negative if there was no such flush, or if {@link #afterFlush} has run since.
     */
    private long usesAtFlush = -1;

    TransactionRows(RowOutbox outbox, RelayTables relayTables) {
        this.outbox = outbox;
        this.relayTables = relayTables;
    }

    /**
     * Captures the session and the current user before a write, because another user or none may be logged in by the
     * time of the commit. A transaction with writes by different users is attributed to "several users".
     */
    void enter(SharedSessionContractImplementor writer) {
        Author present = outbox.author();
        author = author == null || author.equals(present) ? present : SEVERAL;
        session = writer;
        if (usesAtFlush >= 0 && mayHaveSavepoint()) {
            // A rollback to the new savepoint would restore the rows as the earlier flushes have left them.
            afterFlush();
        }
        unflushed = true;
    }

    void setReason(String text) {
        reason = text;
    }

    TouchedRows of(RecordedTable table) {
        return rows.computeIfAbsent(table, unused -> new TouchedRows(table, this));
    }

    TableReader reader(RecordedTable table) throws SQLException {
        return table.reader(queries());
    }

    TouchedOwners byOwner(RecordedTable table) {
        return owners.computeIfAbsent(table, unused -> new TouchedOwners(table, this));
    }

    private JdbcCoordinator jdbc() {
        return Objects.requireNonNull(session).getJdbcCoordinator();
    }

    private Connection connection() {
        return jdbc().getLogicalConnection().getPhysicalConnection();
    }

    @Override
    public Queries queries() {
        return new Queries(
                WatchedConnection.unwatched(connection()),
                Math.max(0, jdbc().determineRemainingTransactionTimeOutPeriod()));
    }

    @Override
    public List<Row> read(RecordedTable table, Collection<Selector> selectors, Lock lock, Provenance provenance)
            throws SQLException {
        Queries queries = queries();
        List<Row> found = table.reader(queries).read(queries, selectors, lock, provenance);
        Set<Location> seen = locations.computeIfAbsent(table, unused -> new HashSet<>());
        if (provenance != Provenance.NONE) {
            found.forEach(row -> seen.add(Objects.requireNonNull(row.location())));
        }
        return found;
    }

    /** Returns whether a recorded row was written since the end of the last flush was noted. */
    boolean hasUnflushedWrites() {
        return unflushed;
    }

    /** Returns whether the application may have set a savepoint. The transaction must have made a recorded write. */
    boolean mayHaveSavepoint() {
        WatchedConnection watched = WatchedConnection.of(connection());
        return watched == null || watched.mayHaveSavepoint();
    }

    /** Notes the end of a flush that no rollback to a savepoint can undo, so that its rows keep their locks. */
    void afterFlushWithoutSavepoint() {
        unflushed = false;
        if (usesAtFlush < 0) {
            usesAtFlush = uses();
        }
    }

    @Override
    public boolean isUsedSinceFlush() {
        return usesAtFlush >= 0 && uses() != usesAtFlush;
    }

    private long uses() {
        return Objects.requireNonNull(WatchedConnection.of(connection())).uses();
    }

    /** Notes that a flush has ended and that the application continues, so that it may roll back to a savepoint. */
    void afterFlush() {
        unflushed = false;
        usesAtFlush = -1;
        try {
            for (TouchedRows table : rows.values()) {
                table.afterFlush();
            }
            for (TouchedOwners table : owners.values()) {
                table.afterFlush();
            }
        } catch (SQLException e) {
            throw failure("could not read the flushed rows for their history", e);
        }
    }

    @Override
    public boolean isStateless() {
        return session instanceof StatelessSession;
    }

    @Override
    public void sendBatch() {
        jdbc().executeBatch();
    }

    /**
     * Converts an SQL error to Hibernate's exception type. The application then gets the same exception as if its own
     * write had failed, for example after a deadlock.
     */
    JDBCException failure(String what, SQLException cause) {
        return Objects.requireNonNull(session)
                .getJdbcServices()
                .getSqlExceptionHelper()
                .convert(cause, what);
    }

    @Override
    public void afterBegin() {
        clear();
    }

    @Override
    public void beforeCompletion() {
        if (author == null) {
            return;
        }
        sendBatch();
        List<RowChange> changes = new ArrayList<>();
        Set<String> foreign = new HashSet<>();
        try {
            for (Map.Entry<RecordedTable, TouchedRows> table : rows.entrySet()) {
                collect(table.getKey(), table.getValue().changes(), changes, foreign);
            }
            for (Map.Entry<RecordedTable, TouchedOwners> table : owners.entrySet()) {
                collect(table.getKey(), table.getValue().changes(), changes, foreign);
            }
        } catch (SQLException e) {
            throw failure("could not read the changed rows for their history", e);
        }
        if (!foreign.isEmpty()) {
            relayTables.addForeignWrites(foreign);
        }
        outbox.add(queries().connection(), author, changes, reason);
        clear();
    }

    /** Adds a table's changes to those for the outbox or, if the table is not the relay's, its name to the foreign. */
    private void collect(RecordedTable table, List<RowChange> ofTable, List<RowChange> changes, Set<String> foreign)
            throws SQLException {
        if (ofTable.isEmpty()) {
            return;
        }
        Set<Location> ofChanges = Objects.requireNonNull(locations.get(table));
        assert !ofChanges.isEmpty() : "no query has selected the location of " + table.name();
        for (Location seen : ofChanges) {
            if (!relayTables.contain(table, seen, queries().connection())) {
                foreign.add(table.name());
                return;
            }
        }
        changes.addAll(ofTable);
    }

    @Override
    public void afterCompletion(boolean successful, boolean delayed) {
        clear();
    }

    private void clear() {
        rows.clear();
        owners.clear();
        locations.clear();
        unflushed = false;
        usesAtFlush = -1;
        session = null;
        author = null;
        reason = "";
    }
}
