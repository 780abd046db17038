/**
 * Listens to Hibernate's write events, reads the affected SQL rows before and after the change, and adds the
 * differences to the outbox. The package is compiled against Hibernate 7, but uses only APIs that Hibernate 6.6 also
 * has.
 *
 * <p>While Hibernate builds a session factory, {@link io.blockdb.hibernate.events.SettingIntegrator} attaches a
 * {@link io.blockdb.hibernate.events.Recorder}, which installs the {@code WriteListener}. That listener reports each
 * write to the transaction's {@code TransactionRows}, using {@code CollectionWrite} to predict the rows of a
 * collection. {@code TouchedRows} locks and reads the rows of one table, and {@code TouchedOwners} does so for a
 * collection table without a primary key. Just before the commit, {@code TransactionRows} inserts the changes into the
 * outbox, unless {@link io.blockdb.hibernate.events.RelayTables} finds that they belong to another tenant's tables.
 * {@code RowTrace} detects the writes of other transactions after a rollback to a savepoint, and
 * {@code WatchedConnection} spares that work in transactions that set none.
 */
@NullMarked
package io.blockdb.hibernate.events;

import org.jspecify.annotations.NullMarked;
