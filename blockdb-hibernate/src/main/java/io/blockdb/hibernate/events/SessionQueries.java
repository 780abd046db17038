package io.blockdb.hibernate.events;

import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.Selector;
import io.blockdb.hibernate.sql.TableReader.Provenance;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;

/** Provides access to the JDBC connection of a Hibernate session's current transaction. */
interface SessionQueries {
    Queries queries();

    /** Reads the selected rows of a table, and notes which physical table they came from, if the query selects that. */
    List<Row> read(RecordedTable table, Collection<Selector> rows, Lock lock, Provenance provenance)
            throws SQLException;

    /** Returns whether the session is stateless. Its transaction can then still commit after a write has failed. */
    boolean isStateless();

    /**
     * Returns whether the application has used the connection after a flush that no savepoint preceded. It may then
     * have switched to another tenant.
     */
    boolean isUsedSinceFlush();

    /** Executes Hibernate's pending JDBC batch, so that later queries see the rows that it writes. */
    void sendBatch();
}
