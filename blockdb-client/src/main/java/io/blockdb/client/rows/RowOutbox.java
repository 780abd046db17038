package io.blockdb.client.rows;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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
     * Returns whether the ledger records a {@linkplain #addComparison comparison} of all of a table's SQL rows with
     * their records.
     */
    boolean wasCompared(String table);

    /** Returns the current end user of the calling thread, or {@link Author#NONE} if there is none. */
    Author author();

    /**
     * Inserts a transaction's row changes into the outbox, as its last step before the commit. A large list is split
     * into several outbox rows, and so is delivered as several batches.
     */
    void add(Connection connection, Author author, List<RowChange> changes);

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
