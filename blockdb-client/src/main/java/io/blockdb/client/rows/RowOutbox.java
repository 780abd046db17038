package io.blockdb.client.rows;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A transactional outbox for changes of SQL rows, as used by the Hibernate library. Its relay compares each row's state
 * before a change with the ledger's record, and writes a recording gap if they differ. The <i>source</i> is the
 * application's SQL database. All methods report failures as a {@code LedgerException}.
 *
 * <p>Thread-safe.
 */
public interface RowOutbox {
    /** JDBC statements that {@link RowOutbox#transact} runs in one transaction. */
    interface Work<T> {
        T with(Connection connection) throws SQLException;
    }

    /** Creates the outbox's tables in the SQL database if they are missing. Does not contact the ledger. */
    void createSourceTables();

    /**
     * Creates the given tables and the relay's marker table in the ledger if they are missing. Fails if one of the
     * given tables cannot record SQL rows, because it is write-once or erases values by age.
     */
    void createLedgerTables(List<String> tables);

    /**
     * Returns when the latest {@linkplain #addComparison comparison} of all of a table's SQL rows with their records
     * ended, or empty if the ledger records none.
     */
    Optional<Instant> lastCompared(String table);

    /**
     * Inserts an outbox row that gives each table a recording gap, because the application has written to a table of
     * the same name that the relay cannot reach, such as another tenant's.
     */
    void addForeignWrites(Collection<String> tables);

    /** Returns whether the ledger has a gap of {@link #addForeignWrites} since the table's last comparison began. */
    boolean hasForeignWrites(String table);

    /**
     * Returns the random id that a relay has given to the outbox that a connection reaches, or 0 if it has none or
     * cannot be read. The connection's transaction stays usable in either case.
     */
    long sourceId(Connection connection) throws SQLException;

    /**
     * Takes or extends a lease in the ledger, and returns false if another holder has it. The lease expires by the
     * holders' clocks, so it may only prevent duplicate work, and cannot protect an invariant.
     *
     * @param name identifies the lease, and has no slash
     */
    boolean tryLease(String name, String holder, Duration length);

    /** Returns the current end user of the calling thread, or {@link Author#NONE} if there is none. */
    Author author();

    /**
     * Inserts a transaction's row changes into the outbox, as its last step before the commit. A large list is split
     * into several outbox rows, and so is delivered as several batches.
     */
    default void add(Connection connection, Author author, List<RowChange> changes) {
        add(connection, author, changes, "");
    }

    /**
     * Inserts a transaction's row changes into the outbox, with a reason that can be erased from the ledger.
     *
     * @param reason why the transaction was made; empty for none
     */
    void add(Connection connection, Author author, List<RowChange> changes, String reason);

    /**
     * Inserts an outbox row which states that all SQL rows of the given tables were compared with their records. The
     * differences found must already have been relayed.
     *
     * @param since when the comparison began
     */
    void addComparison(List<String> tables, Instant since);

    /**
     * Runs and commits a READ COMMITTED transaction on a separate connection to the SQL database.
     *
     * @param what describes the work in an error message, after the word "cannot"
     */
    <T> T transact(String what, Work<T> work);

    /**
     * Blocks until all outbox rows that are committed now have been relayed. Polls the outbox, and runs {@code pause}
     * between queries.
     */
    void awaitRelayed(Runnable pause);

    /** Reads the ledger's records for a list of distinct keys. Absent keys are omitted from the result. */
    Map<Key, StoredRecord> find(List<Key> keys);

    /**
     * Reads up to {@code limit} records of a ledger table, in key order. Returns an empty map at the end of the table.
     *
     * @param after the key after which to start; null to start at the first key
     */
    Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit);
}
