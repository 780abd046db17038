package io.blockdb.hibernate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.JsonObjects;
import io.blockdb.hibernate.events.Recorder;
import io.blockdb.hibernate.events.SettingIntegrator;
import io.blockdb.hibernate.mapping.Choice;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.records.Ledger;
import io.blockdb.records.LedgerException;
import io.blockdb.records.Outbox;
import io.blockdb.records.Records;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Records in a ledger the rows that Hibernate writes, with their users. Spring Boot creates this bean from the
 * properties {@code blockdb.*}. Without it:
 *
 * <pre>{@code
 * EntityHistory history = EntityHistory.builder(dataSource, ledger).entities("Invoice").build();
 * EntityManagerFactory factory = Persistence.createEntityManagerFactory("shop", history.settings());
 * history.start();
 * }</pre>
 *
 * <p>Each SQL table gets a table in the ledger, and each row a record with its columns as JSON. Changes travel through
 * an {@link Outbox}, so transactions commit while the ledger is down.
 *
 * <p>Hibernate does not report bulk updates and SQL. Such a change is noticed at the row's next edit, or by
 * {@link #reconcile}. The ledger then records a gap, and marks the author of that edit.
 *
 * <p>Threading: any thread.
 */
public final class EntityHistory implements AutoCloseable {
    private final Ledger ledger;
    private final Outbox outbox;
    private final Recorder recorder;

    @GuardedBy("this")
    private @Nullable Delivery delivery;

    @GuardedBy("this")
    private boolean closed;

    /**
     * How far the ledger is behind. Raise an alert for a problem that stays, and for a lag that grows.
     *
     * @param lag the age of the oldest change that may still be waiting
     * @param loaded whether the initial load of all tables is complete
     * @param problem why changes or the initial load wait; null if they do not
     */
    public record Status(
            Duration lag, boolean loaded, @Nullable String problem) {}

    /**
     * Chooses what is recorded. Tables and columns have their SQL names, in lower case unless the mapping quotes them.
     */
    public static final class Builder {
        private final DataSource source;
        private final Ledger ledger;
        private final Set<String> entities = new HashSet<>();
        private final Set<String> excluded = new HashSet<>();
        private final Map<String, String> tables = new HashMap<>();

        private Builder(DataSource source, Ledger ledger) {
            this.source = Objects.requireNonNull(source, "source");
            this.ledger = Objects.requireNonNull(ledger, "ledger");
        }

        /**
         * Adds entities by their names or those of their classes. Each brings its whole hierarchy, and its collections'
         * tables.
         */
        public Builder entities(String... names) {
            entities.addAll(List.of(names));
            return this;
        }

        /** Leaves out columns, such as {@code customer.birthday}, or the tables of collections. */
        public Builder exclude(String... names) {
            excluded.addAll(List.of(names));
            return this;
        }

        /** Records an SQL table in a table of the ledger that has another name. */
        public Builder table(String sqlName, String ledgerName) {
            tables.put(sqlName, ledgerName);
            return this;
        }

        /**
         * Asks neither database. Hibernate checks the names when it starts.
         *
         * @throws IllegalStateException if there is no entity
         */
        public EntityHistory build() {
            if (entities.isEmpty()) {
                throw new IllegalStateException(
                        "no entity is chosen: name those that get a history in blockdb.entities");
            }
            return new EntityHistory(
                    source, ledger, new Choice(Set.copyOf(entities), Set.copyOf(excluded), Map.copyOf(tables)));
        }
    }

    private EntityHistory(DataSource source, Ledger ledger, Choice choice) {
        this.ledger = ledger;
        this.outbox = Outbox.of(source, ledger);
        this.recorder = new Recorder(outbox.rows(), choice);
    }

    /**
     * Begins a choice.
     *
     * @param source a pool of connections to the database that Hibernate writes
     * @param ledger gets the history, and {@linkplain Ledger#withUser names the user} whenever Hibernate writes a row
     */
    public static Builder builder(DataSource source, Ledger ledger) {
        return new Builder(source, ledger);
    }

    /**
     * What the properties of one {@code EntityManagerFactory} must include. That factory then records from its first
     * transaction on, and creates the outbox's SQL tables if they are missing. It refuses to start with a mapping that
     * cannot be recorded.
     */
    public Map<String, Object> settings() {
        return Map.of(SettingIntegrator.SETTING, recorder);
    }

    /**
     * Starts the relay and, for tables that are new to the ledger, the initial load. Call it once the schema exists. It
     * returns at once, and a second call does nothing.
     *
     * @throws IllegalStateException if no factory was built with the {@link #settings}, or if this is closed
     */
    public void start() {
        started();
    }

    private synchronized Delivery started() {
        if (closed) {
            throw new IllegalStateException("the EntityHistory is closed");
        }
        if (delivery == null) {
            List<RecordedTable> tables = recorder.tables()
                    .orElseThrow(
                            () -> new IllegalStateException(
                                    "no EntityManagerFactory is recorded: build one with the"
                                            + " EntityHistory's settings first. In Spring, it must use the primary DataSource"));
            delivery = Delivery.start(outbox, tables);
        }
        return delivery;
    }

    /**
     * Compares all rows with their records, and writes the differences without a user. Call it after bulk changes, a
     * migration or a restore. Others may write meanwhile: it locks only rows that differ, and briefly. It
     * {@linkplain #start starts} the relay if necessary, and returns once the ledger has the differences.
     *
     * <p>Do not call it in a transaction that has written recorded rows, because it would wait for their locks.
     *
     * @throws LedgerException if either database fails, or if the relay cannot go on for a minute. A later call begins
     *     again
     */
    public void reconcile() {
        started().reconcile();
    }

    /**
     * The records of a table in the ledger, for reading their {@linkplain Records#history history}. A value maps
     * columns to what {@link JsonObjects#parse(byte[])} gives.
     *
     * @throws IllegalArgumentException if Hibernate has started, and no recorded table has this name
     */
    public Records<Map<String, @Nullable Object>> records(String table) {
        List<String> names = recorder.tables().orElse(List.of()).stream()
                .map(RecordedTable::name)
                .toList();
        if (!names.isEmpty() && !names.contains(table)) {
            throw new IllegalArgumentException("the recorded tables are " + names + ", not '" + table + "'");
        }
        return ledger.records(table, JsonObjects::toBytes, JsonObjects::parse);
    }

    /** Returns at once, and asks neither database. */
    public synchronized Status status() {
        return delivery == null ? new Status(Duration.ZERO, false, "the relay is not started") : delivery.status();
    }

    /**
     * Stops the relay and any reconciliation. Later changes wait in the outbox for the next start. Close the ledger
     * afterwards.
     */
    @Override
    public void close() {
        Delivery running;
        synchronized (this) {
            closed = true;
            running = delivery;
        }
        if (running != null) {
            running.close();
        }
    }
}
