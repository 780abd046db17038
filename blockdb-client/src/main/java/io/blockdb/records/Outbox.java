package io.blockdb.records;

import io.blockdb.base.Internal;
import io.blockdb.client.rows.RowOutbox;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * A transactional outbox, which makes writes to a ledger part of a transaction in a JDBC database, the <i>source</i>.
 * The writes are inserted as one row of the source's table {@code blockdb_outbox}, and a {@link Relay} later moves them
 * to the ledger. The application can therefore commit while BlockDB is down.
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * updateInvoice(connection, invoice);
 * outbox.add(connection, new Writes().put(invoices, "17", invoice));
 * connection.commit();
 * }</pre>
 *
 * <p>Each committed transaction is delivered exactly once, as one batch, and a rolled-back one never is. Writes to the
 * same record are delivered in commit order. Transactions that share no record may be reordered.
 *
 * <p>Thread-safe.
 */
public final class Outbox {
    private final OutboxTable table;
    private final Ledger ledger;

    private Outbox(OutboxTable table, Ledger ledger) {
        this.table = table;
        this.ledger = ledger;
    }

    /**
     * Returns an outbox that delivers from a source to a ledger, without contacting either.
     *
     * @param source a connection pool for the source's primary server. A relay borrows a connection several times a
     *     second
     * @param ledger receives the writes, and {@linkplain Ledger#withUser supplies their user}
     */
    public static Outbox of(DataSource source, Ledger ledger) {
        return new Outbox(
                new OutboxTable(Objects.requireNonNull(source, "source")), Objects.requireNonNull(ledger, "ledger"));
    }

    /**
     * Creates the outbox's tables if they are missing: {@code blockdb_outbox} and {@code blockdb_outbox_target} in the
     * source, and the write-once table {@code blockdb_outbox} in the ledger. This supports H2, MariaDB, MySQL and
     * PostgreSQL. In another source, create its two tables yourself.
     *
     * @throws LedgerException if either database rejects the request, or is unreachable
     */
    public void createTables() {
        table.createIfMissing();
        ledger.backend().createIfMissing(Markers.TABLE);
    }

    /**
     * Inserts a transaction's writes into the outbox, with the current user and time. Does not contact the ledger, and
     * does nothing if {@code writes} is empty. If this method throws, roll the transaction back.
     *
     * <p><b>Call it once, after the last change and just before the commit.</b> By then the transaction must hold the
     * locks on the rows that it has changed, because those locks order the writes of each record. With JPA, call it
     * after the flush. Omit any writes that a rollback to a savepoint has undone.
     *
     * <p>If a write deletes a record that the ledger does not have, the relay only notes that in the ledger's table
     * {@code blockdb_outbox}.
     *
     * @param connection the transaction's connection, which this method neither commits nor closes
     * @throws LedgerException if the insert fails; with {@link LedgerException.Reason#REFUSED} if there are more than
     *     9,999 writes, or if their outbox row would exceed 4,000,000 bytes
     * @throws IllegalArgumentException if the connection is in auto-commit mode, if a write is for the {@link Records}
     *     of another database, or if a write has a condition, which cannot be checked before the commit
     */
    public void add(Connection connection, Writes writes) {
        List<Write> all = writes.to(ledger.backend());
        if (!all.isEmpty()) {
            OutboxTable.insert(connection, new SourceTransaction(ledger.author(), Instant.now(), all).encode());
        }
    }

    /**
     * Returns a view of this outbox for changes of SQL rows, for use by the Hibernate library.
     *
     * @hidden
     */
    @Internal
    public RowOutbox rows() {
        return new RowOutboxTables(table, ledger);
    }

    /**
     * Starts a background relay that delivers this outbox's rows. Close the relay before the ledger. Several processes
     * may each run a relay, provided that all deliver to the same server or cluster.
     */
    public Relay startRelay() {
        return Relay.start(table, ledger.backend());
    }
}
