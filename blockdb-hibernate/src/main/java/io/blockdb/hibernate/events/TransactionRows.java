package io.blockdb.hibernate.events;

import io.blockdb.base.Author;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hibernate.JDBCException;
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
    private final Map<RecordedTable, TouchedRows> rows = new LinkedHashMap<>();
    private final Map<RecordedTable, TouchedOwners> owners = new LinkedHashMap<>();

    /**
     * The session that made the latest recorded write. This field and {@link #author} are null until the transaction
     * makes such a write.
     */
    private @Nullable SharedSessionContractImplementor session;

    private @Nullable Author author;

    TransactionRows(RowOutbox outbox) {
        this.outbox = outbox;
    }

    /**
     * Captures the session and the current user before a write, because another user or none may be logged in by the
     * time of the commit. A transaction with writes by different users is attributed to "several users".
     */
    void enter(SharedSessionContractImplementor writer) {
        Author present = outbox.author();
        author = author == null || author.equals(present) ? present : SEVERAL;
        session = writer;
    }

    TouchedRows of(RecordedTable table) {
        return rows.computeIfAbsent(table, unused -> new TouchedRows(table, this));
    }

    boolean isByOwner(RecordedTable table) throws SQLException {
        return table.reader(queries()).isByOwner();
    }

    TouchedOwners byOwner(RecordedTable table) {
        return owners.computeIfAbsent(table, unused -> new TouchedOwners(table, this));
    }

    private JdbcCoordinator jdbc() {
        return Objects.requireNonNull(session).getJdbcCoordinator();
    }

    @Override
    public Queries queries() {
        return new Queries(
                jdbc().getLogicalConnection().getPhysicalConnection(),
                Math.max(0, jdbc().determineRemainingTransactionTimeOutPeriod()));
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
        try {
            for (TouchedRows table : rows.values()) {
                changes.addAll(table.changes());
            }
            for (TouchedOwners table : owners.values()) {
                changes.addAll(table.changes());
            }
        } catch (SQLException e) {
            throw failure("could not read the changed rows for their history", e);
        }
        outbox.add(queries().connection(), author, changes);
        clear();
    }

    @Override
    public void afterCompletion(boolean successful, boolean delayed) {
        clear();
    }

    private void clear() {
        rows.clear();
        owners.clear();
        session = null;
        author = null;
    }
}
