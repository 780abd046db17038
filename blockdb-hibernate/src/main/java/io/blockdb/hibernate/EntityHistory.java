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
 * Records an audit history of the SQL rows that Hibernate writes, including the user who made each change, in a BlockDB
 * ledger. Spring Boot creates this bean from the {@code blockdb.*} properties. Without Spring Boot, set it up like
 * this:
 *
 * <pre>{@code
 * EntityHistory history = EntityHistory.builder(dataSource, ledger).entities("Invoice").build();
 * EntityManagerFactory factory = Persistence.createEntityManagerFactory("shop", history.settings());
 * history.start();
 * }</pre>
 *
 * <p>Each recorded SQL table maps to a table in the ledger, and each row to a record that holds its columns as JSON.
 * Changes are delivered asynchronously through a transactional {@link Outbox}, so the application's transactions commit
 * even while the ledger is unavailable.
 *
 * <p>Hibernate does not report bulk updates or native SQL. Such a change is detected when the row is next edited, or by
 * {@link #reconcile}. The ledger then gets a recording gap. The author of that next edit gets the reference "may
 * include earlier changes", so that the unrecorded change is not attributed to that user.
 *
 * <p>Thread-safe.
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
     * The delivery status of the history, for monitoring. Raise an alert if a problem persists, or if the lag keeps
     * growing.
     *
     * @param lag the age of the oldest change that may not have reached the ledger yet
     * @param loaded whether the initial load, which records the rows that already existed, is complete for all tables
     * @param problem a description of what is blocking delivery or the initial load, or null if nothing is
     */
    public record Status(
            Duration lag, boolean loaded, @Nullable String problem) {}

    /**
     * Builds an {@link EntityHistory}, and selects the entities and columns that it records. Tables and columns are
     * identified by their SQL names, which are in lower case unless the mapping quotes them.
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
         * Adds entities to record, identified by their JPA entity names or fully qualified class names. Each includes
         * its whole inheritance hierarchy, and the tables of its collections. Associated entities must be added
         * separately.
         */
        public Builder entities(String... names) {
            entities.addAll(List.of(names));
            return this;
        }

        /**
         * Excludes columns or collection tables from the history. Name a column together with its table, as in
         * {@code customer.birthday}.
         */
        public Builder exclude(String... names) {
            excluded.addAll(List.of(names));
            return this;
        }

        /**
         * Sets the name of the ledger table that records an SQL table. By default, it has the same name as the SQL
         * table.
         */
        public Builder table(String sqlName, String ledgerName) {
            tables.put(sqlName, ledgerName);
            return this;
        }

        /**
         * Creates the history, without contacting the SQL database or the ledger. The entity, table and column names
         * are validated later, when Hibernate builds the {@code EntityManagerFactory}.
         *
         * @throws IllegalStateException if no entity has been added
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
     * Returns a builder for a new history.
     *
     * @param source a connection pool for the SQL database that Hibernate writes to
     * @param ledger the ledger that stores the history. It also {@linkplain Ledger#withUser supplies the current user}
     *     whenever Hibernate writes a row
     */
    public static Builder builder(DataSource source, Ledger ledger) {
        return new Builder(source, ledger);
    }

    /**
     * Returns the properties to add to the configuration of exactly one {@code EntityManagerFactory}. That factory
     * creates the outbox's SQL tables if they are missing, and records changes from its first transaction onwards.
     * Building the factory fails if its mapping cannot be recorded.
     */
    public Map<String, Object> settings() {
        return Map.of(SettingIntegrator.SETTING, recorder);
    }

    /**
     * Starts the relay that delivers changes to the ledger, and the initial load of tables that are new to the ledger.
     * Call this method once the SQL schema exists. It returns immediately, and further calls have no effect.
     *
     * @throws IllegalStateException if no factory has been built with the {@link #settings}, or if this history is
     *     closed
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
     * Compares all rows of the recorded SQL tables with their ledger records, and writes any differences to the ledger
     * without a user. Call this method after bulk changes, a migration or a restore. It is safe to run alongside other
     * writers, because it locks only the rows that differ, and only briefly. It {@linkplain #start starts} the relay if
     * necessary, and returns once the differences are in the ledger.
     *
     * <p>Do not call it inside a transaction that has written recorded rows, because it would wait for that
     * transaction's locks.
     *
     * @throws LedgerException if the SQL database or the ledger fails, or if an error blocks the relay for more than a
     *     minute. A later call starts again from the beginning
     */
    public void reconcile() {
        started().reconcile();
    }

    /**
     * Returns the records of a ledger table, for reading their {@linkplain Records#history history}. Each value is a
     * map from column names to Java objects, as {@link JsonObjects#parse(byte[])} returns it.
     *
     * @param table the name of the table in the ledger
     * @throws IllegalArgumentException if the {@code EntityManagerFactory} has been built, and no recorded table has
     *     this name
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

    /**
     * Returns the current delivery status. This method does not block on the SQL database or the ledger, so it is
     * suitable for health checks.
     */
    public synchronized Status status() {
        return delivery == null ? new Status(Duration.ZERO, false, "the relay is not started") : delivery.status();
    }

    /**
     * Stops the relay and any running reconciliation. Undelivered and later changes stay in the outbox until a relay is
     * started again. This method does not close the ledger; close that afterwards.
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
