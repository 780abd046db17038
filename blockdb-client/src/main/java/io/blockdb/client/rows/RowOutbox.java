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
 * An outbox for changes of SQL rows. Its relay compares each row from before a change with the ledger, and records a
 * gap if they differ. Each method fails with a {@code LedgerException}.
 *
 * <p>Threading: any thread.
 */
public interface RowOutbox {
    /** Statements that share a transaction. */
    interface Work<T> {
        T with(Connection connection) throws SQLException;
    }

    /** Creates the outbox's missing tables in the source. It does not ask the ledger. */
    void createSourceTables();

    /**
     * Creates the missing ones of these tables and of the relay's own in the ledger. It refuses a table that cannot
     * hold rows.
     */
    void createLedgerTables(List<String> tables);

    /** Whether the ledger has got a {@linkplain #addComparison comparison} of a table. */
    boolean wasCompared(String table);

    /** The present user of the calling thread. */
    Author author();

    /**
     * Inserts changes as the last step of their transaction. Many become several outbox rows, and so several batches.
     */
    void add(Connection connection, Author author, List<RowChange> changes);

    /**
     * Inserts the statement that all rows of these tables were compared with their records. The differences must have
     * been relayed.
     *
     * @param since when the comparison began
     */
    void addComparison(List<String> tables, Instant since);

    /**
     * Runs and commits a transaction with READ COMMITTED on a connection of its own. A failure names it with
     * {@code what}.
     */
    <T> T transact(String what, Work<T> work);

    /** Returns once the rows that are committed now have been relayed. It calls {@code pause} between its queries. */
    void awaitRelayed(Runnable pause);

    /** Those of some distinct keys' records that are not absent. */
    Map<Key, StoredRecord> find(List<Key> keys);

    /**
     * The next records of a table, in the order of their keys. It is empty at the end.
     *
     * @param after null for the first ones
     */
    Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit);
}
