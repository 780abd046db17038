package io.blockdb.hibernate.events;

import io.blockdb.hibernate.sql.Queries;

/** Provides access to the JDBC connection of a Hibernate session's current transaction. */
interface SessionQueries {
    Queries queries();

    /** Executes Hibernate's pending JDBC batch, so that later queries see the rows that it writes. */
    void sendBatch();
}
