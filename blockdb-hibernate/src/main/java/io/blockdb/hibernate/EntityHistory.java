package io.blockdb.hibernate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.Internal;
import io.blockdb.db.JsonObjects;
import io.blockdb.hibernate.events.Recorder;
import io.blockdb.hibernate.events.RelayTables;
import io.blockdb.hibernate.events.SettingIntegrator;
import io.blockdb.hibernate.mapping.Choice;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.records.ChangePage;
import io.blockdb.records.ChangeQuery;
import io.blockdb.records.Ledger;
import io.blockdb.records.LedgerException;
import io.blockdb.records.Outbox;
import io.blockdb.records.PastState;
import io.blockdb.records.Records;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
    private static final int REASON_LENGTH_MAX = 1000;
    private static final String SWITCHED_OFF = "the history is switched off with blockdb.enabled=false";

    /**
     * What a history consists of unless it is switched off.
     *
     * @param interval the time between scheduled reconciliations, or null for none
     */
    private record Parts(
            Ledger ledger,
            Outbox outbox,
            Recorder recorder,
            @Nullable Duration interval) {}

    /** Null if the history is switched off. */
    private final @Nullable Parts parts;

    /** Supplies a problem with the source of users, or null if there is none. */
    private volatile Supplier<@Nullable String> userProblem = () -> null;

    @GuardedBy("this")
    private @Nullable Delivery delivery;

    @GuardedBy("this")
    private boolean closed;

    private final Map<Class<?>, EntitySelections> selections = new ConcurrentHashMap<>();

    /**
     * The delivery status of the history, for monitoring. Raise an alert if a problem persists, or if the lag keeps
     * growing.
     *
     * @param lag the age of the oldest change that may not have reached the ledger yet
     * @param loaded whether the initial load, which records the rows that already existed, is complete for all tables
     * @param problem a description of what is blocking delivery, the initial load or a scheduled reconciliation, or of
     *     why changes or their users go unrecorded; null if there is no problem
     * @param reconciled when the last reconciliation or the initial load ended, on any instance of the application;
     *     null until the initial load is complete. A run on another instance appears within a minute
     */
    public record Status(
            Duration lag,
            boolean loaded,
            @Nullable String problem,
            @Nullable Instant reconciled) {
        /** Creates a status without the time of a reconciliation. */
        public Status(Duration lag, boolean loaded, @Nullable String problem) {
            this(lag, loaded, problem, null);
        }
    }

    /**
     * Builds an {@link EntityHistory}, and selects the entities and columns that it records. Tables and columns are
     * identified by their SQL names, which are in lower case unless the mapping quotes them.
     */
    public static final class Builder {
        private final DataSource source;
        private final Ledger ledger;
        private final Set<String> entities = new HashSet<>();
        private final Set<String> excluded = new HashSet<>();
        private final Set<String> included = new HashSet<>();
        private final Map<String, String> tables = new HashMap<>();
        private @Nullable Duration interval;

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
         * Records columns although their names suggest a secret, and silences the warning about a recorded column such
         * as {@code reset_key}. Name a column together with its table, as in {@code parcel.pin}.
         */
        public Builder include(String... names) {
            included.addAll(List.of(names));
            return this;
        }

        /**
         * Schedules {@link EntityHistory#reconcile} to run in the background, whenever the given time has passed since
         * the last reconciliation ended. If several instances of the application set this, one of them runs it. By
         * default, nothing is scheduled.
         *
         * @throws IllegalArgumentException if the interval is shorter than a second
         */
        public Builder reconcileEvery(Duration interval) {
            if (interval.compareTo(Duration.ofSeconds(1)) < 0) {
                throw new IllegalArgumentException("blockdb.reconcile-every must be at least a second, but is "
                        + interval + ". Give it a unit, as in 24h");
            }
            this.interval = interval;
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
            Choice choice =
                    new Choice(Set.copyOf(entities), Set.copyOf(excluded), Set.copyOf(included), Map.copyOf(tables));
            Outbox outbox = Outbox.of(source, ledger);
            return new EntityHistory(new Parts(ledger, outbox, new Recorder(outbox.rows(), choice), interval));
        }
    }

    private EntityHistory(@Nullable Parts parts) {
        this.parts = parts;
    }

    private Parts parts() {
        if (parts == null) {
            throw new IllegalStateException(SWITCHED_OFF + ", so it cannot be read");
        }
        return parts;
    }

    /**
     * Returns a history that records nothing and cannot be read, for the Spring Boot auto-configuration.
     *
     * @hidden
     */
    @Internal
    public static EntityHistory switchedOff() {
        return new EntityHistory(null);
    }

    /**
     * Lets the Spring Boot auto-configuration add a problem with the logins to the {@link #status}.
     *
     * @hidden
     */
    @Internal
    public void reportUserProblems(Supplier<@Nullable String> problem) {
        userProblem = problem;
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
        return parts == null ? Map.of() : Map.of(SettingIntegrator.SETTING, parts.recorder());
    }

    /**
     * Starts the relay that delivers changes to the ledger, and the initial load of tables that are new to the ledger.
     * Call this method once the SQL schema exists. It returns immediately, and further calls have no effect.
     *
     * @throws IllegalStateException if no factory has been built with the {@link #settings}, or if this history is
     *     closed
     */
    public void start() {
        if (parts != null) {
            started();
        }
    }

    private synchronized Delivery started() {
        if (closed) {
            throw new IllegalStateException("the EntityHistory is closed");
        }
        if (delivery == null) {
            Recorder recorder = parts().recorder();
            List<RecordedTable> tables = recorder.tables()
                    .orElseThrow(
                            () -> new IllegalStateException(
                                    "no EntityManagerFactory is recorded: build one with the"
                                            + " EntityHistory's settings first. In Spring, it must use the primary DataSource"));
            delivery = Delivery.start(
                    parts().outbox(), tables, recorder.relayTables().orElseThrow(), parts().interval());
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
     *     minute. A later call starts again from the beginning. With {@link LedgerException.Reason#REFUSED} if rows may
     *     be hidden: by row-level security, on a replica, or in another tenant's database or schema
     */
    public void reconcile() {
        if (parts != null) {
            started().reconcile();
        }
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
        List<String> names = parts().recorder().tables().orElse(List.of()).stream()
                .map(RecordedTable::name)
                .toList();
        if (!names.isEmpty() && !names.contains(table)) {
            throw new IllegalArgumentException("the recorded tables are " + names + ", not '" + table + "'");
        }
        return parts().ledger().records(table, JsonObjects::toBytes, JsonObjects::parse);
    }

    /** Returns the newest 20 {@linkplain #changes(Class, Object, ChangeQuery) changes of an entity}. */
    public ChangePage<Map<String, @Nullable Object>> changes(Class<?> type, Object id) {
        return changes(type, id, ChangeQuery.all());
    }

    /**
     * Returns one page of an entity's changes, newest first. They are the changes of its rows in all its tables, and of
     * the rows of its collections: elements, rows of join tables, and the recorded entities of a one-to-many
     * association. A row that moves to another owner is in the history of both.
     *
     * <p>No index leads to a collection's rows, so the ledger is scanned backwards until the page is full. In a large
     * ledger, give the query a period.
     *
     * <p>With a {@code @TenantId} and a tenant resolver, the page has only the changes that are known to belong to
     * the resolver's tenant. A warning names each table that is left out because that is unknown.
     *
     * @param type the entity's class. The tables of its subclasses are included
     * @param id the entity's id, or the key of its record as a string
     * @throws IllegalArgumentException if the class is no recorded entity, or the id does not fit it
     * @throws LedgerException if the ledger fails. The first query for a class also needs the SQL database
     */
    public ChangePage<Map<String, @Nullable Object>> changes(Class<?> type, Object id, ChangeQuery query) {
        EntitySelections.Visible visible = select(type, id);
        if (visible.selections().isEmpty()) {
            return new ChangePage<>(List.of(), List.of(), null);
        }
        var page = parts().ledger().changes(visible.selections(), this::records, query);
        return new ChangePage<>(page.changes(), visible.warnings(page.warnings()), page.cursor());
    }

    /** Returns the first page of {@linkplain #at(Class, Object, Instant, String) an entity as it was at a time}. */
    public PastState<Map<String, @Nullable Object>> at(Class<?> type, Object id, Instant time) {
        return at(type, id, time, null);
    }

    /**
     * Returns the rows of an entity and of its collections as the ledger had them at a time, the entity's own rows
     * first. A page has up to 1,000 rows. The other parameters and the exceptions are those of
     * {@link #changes(Class, Object, ChangeQuery)}.
     *
     * @param time the time, which is compared with the {@linkplain io.blockdb.records.Version#time delivery} of each
     *     change, not with its commit. A time in the future means the present
     * @param cursor null for the first page, and otherwise the previous page's {@link PastState#cursor}
     */
    public PastState<Map<String, @Nullable Object>> at(
            Class<?> type, Object id, Instant time, @Nullable String cursor) {
        EntitySelections.Visible visible = select(type, id);
        List<String> tables = selectionsOf(type).tableNames();
        if (visible.selections().isEmpty()) {
            return new PastState<>(tables, List.of(), List.of(), null);
        }
        var page = parts().ledger().at(visible.selections(), this::records, time, cursor);
        return new PastState<>(tables, page.rows(), visible.warnings(page.warnings()), page.cursor());
    }

    private EntitySelections.Visible select(Class<?> type, Object id) {
        EntitySelections known = selectionsOf(type);
        return known.visible(known.select(Objects.requireNonNull(id, "id")), this::records);
    }

    private EntitySelections selectionsOf(Class<?> type) {
        EntitySelections known = selections.get(type);
        if (known == null) {
            known = EntitySelections.of(
                    parts().recorder().mapping(), type, parts().outbox().rows());
            selections.put(type, known);
        }
        return known;
    }

    /**
     * Sets the reason or ticket of the current transaction, which each of its changes then has in
     * {@link io.blockdb.records.SourceCommit#reason}. Call it at any time before the commit. A later call replaces the
     * reason, and an empty string removes it. It has no effect if the history is switched off.
     *
     * <p>The reason is stored in the ledger's table {@code blockdb_reasons}, from which it can be erased.
     *
     * @param entities the entity manager of the transaction
     * @param reason up to 1,000 characters
     * @throws IllegalStateException if the entity manager has no transaction
     */
    public void setReason(EntityManager entities, String reason) {
        if (reason.length() > REASON_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "a reason has at most " + REASON_LENGTH_MAX + " characters, not " + reason.length());
        }
        if (parts != null) {
            parts.recorder().setReason(entities, reason);
        }
    }

    /**
     * Returns the current delivery status. This method does not block on the SQL database or the ledger, so it is
     * suitable for health checks.
     */
    public synchronized Status status() {
        if (delivery == null) {
            return new Status(Duration.ZERO, false, parts == null ? SWITCHED_OFF : "the relay is not started");
        }
        Status status = delivery.status();
        String foreign = parts().recorder().relayTables().orElseThrow().problem();
        // A scheduled reconciliation that was refused already quotes the problem with foreign writes.
        boolean quoted =
                foreign != null && status.problem() != null && status.problem().endsWith(foreign);
        String problems = Stream.of(status.problem(), quoted ? null : foreign, userProblem.get())
                .filter(Objects::nonNull)
                .collect(Collectors.joining(". Also, "));
        return new Status(status.lag(), status.loaded(), problems.isEmpty() ? null : problems, status.reconciled());
    }

    /**
     * Stops the relay and any running reconciliation. Undelivered and later changes stay in the outbox until a relay is
     * started again. This method does not close the ledger; close that afterwards.
     */
    @Override
    public void close() {
        Delivery running;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            running = delivery;
        }
        if (running != null) {
            running.close();
        }
        if (parts != null) {
            parts.recorder().relayTables().ifPresent(RelayTables::release);
        }
    }
}
