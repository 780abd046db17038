package io.blockdb.records;

import io.blockdb.base.Internal;
import io.blockdb.client.rows.RowOutbox;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * Makes writes to a ledger a part of a transaction in a JDBC database, the <i>source</i>. They wait there as one row of
 * the table {@code blockdb_outbox}, until a {@link Relay} has moved them.
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * updateInvoice(connection, invoice);
 * outbox.add(connection, new Writes().put(invoices, "17", invoice));
 * connection.commit();
 * }</pre>
 *
 * <p>Each committed row arrives exactly once, as one batch, and no other row does. The writes of one record arrive in
 * the order of their commits. Transactions that share no record may overtake each other.
 *
 * <p>Threading: any thread.
 */
public final class Outbox {
    private final OutboxTable table;
    private final Ledger ledger;

    private Outbox(OutboxTable table, Ledger ledger) {
        this.table = table;
        this.ledger = ledger;
    }

    /**
     * Connects a source with a ledger, and asks neither of them.
     *
     * @param source a pool of connections to the primary. A relay borrows one several times a second
     * @param ledger gets the writes, and {@linkplain Ledger#withUser names their user}
     */
    public static Outbox of(DataSource source, Ledger ledger) {
        return new Outbox(
                new OutboxTable(Objects.requireNonNull(source, "source")), Objects.requireNonNull(ledger, "ledger"));
    }

    /**
     * Creates those of its tables that are missing: {@code blockdb_outbox} and {@code blockdb_outbox_target} in the
     * source, and the write-once table {@code blockdb_outbox} in the ledger. It knows the SQL of H2, MariaDB, MySQL and
     * PostgreSQL.
     *
     * @throws LedgerException if one of the two databases refuses, or cannot be reached
     */
    public void createTables() {
        table.createIfMissing();
        ledger.backend().createIfMissing(Markers.TABLE);
    }

    /**
     * Inserts the writes of a transaction, with the present user and time. It does not ask the ledger, and does nothing
     * if there is no write. If it throws, roll the transaction back.
     *
     * <p><b>Call it once, after the last change and just before the commit.</b> The transaction must hold the locks of
     * its changed rows by then, because these put the writes of a record in order. With JPA, that is after the flush.
     * Leave out the writes that a rollback to a savepoint has undone.
     *
     * <p>A delete of a record that the ledger lacks is only noted in the ledger's table {@code blockdb_outbox}.
     *
     * @param connection that of the transaction. This call neither commits nor closes it
     * @throws LedgerException if the insert fails; with {@link LedgerException.Reason#REFUSED} if there are more than
     *     9,999 writes, or if their row would have more than 4,000,000 bytes
     * @throws IllegalArgumentException if the connection is in auto-commit mode, or if a write has a condition, which
     *     nothing could check before the commit
     */
    public void add(Connection connection, Writes writes) {
        List<Write> all = writes.to(ledger.backend());
        if (!all.isEmpty()) {
            OutboxTable.insert(connection, new SourceTransaction(ledger.author(), Instant.now(), all).encode());
        }
    }

    /**
     * The same outbox for changes of SQL rows. It serves the library for Hibernate.
     *
     * @hidden
     */
    @Internal
    public RowOutbox rows() {
        return new RowOutboxTables(table, ledger);
    }

    /**
     * Starts a relay in the background. Close it before the ledger. Several processes may each run one, to the same
     * server.
     */
    public Relay startRelay() {
        return Relay.start(table, ledger.backend());
    }
}
