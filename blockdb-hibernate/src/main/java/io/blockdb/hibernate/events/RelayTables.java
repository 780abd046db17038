package io.blockdb.hibernate.events;

import io.blockdb.base.DaemonThreads;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.hibernate.sql.Location;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Knows which physical tables the outbox relay reaches, and deals with <i>foreign</i> writes to any others. With a
 * routing data source or a search path for each tenant, such a write would wait in an outbox that nobody relays, or
 * would share a record with another tenant's row.
 *
 * <p>Each row that a transaction reads carries its {@link Location}, so the usual check costs no query. The relay's
 * locations are looked up on a thread of this class, which has no tenant, like the relay's own. If a row's location is
 * different, there are three cases:
 *
 * <ol>
 *   <li>Only the server differs, and its outbox has the relay's source id. The server has restarted or failed over.
 *   <li>A new lookup finds that location. The table was created or replaced since the last one.
 *   <li>Otherwise the write is foreign. It commits without an outbox row, and its table gets a recording gap.
 * </ol>
 *
 * <p>The first of a series of foreign writes waits briefly until its gap is in the outbox. Later ones share a gap every
 * ten seconds, so a crash can cut that much off the gap's end.
 *
 * <p>Thread-safe.
 */
public final class RelayTables {
    private static final System.Logger LOG = System.getLogger(RelayTables.class.getName());
    private static final long GAP_INTERVAL_SECONDS = 10;

    /** The longest wait of a transaction for this class's thread, which may need the transaction's own connection. */
    private static final long WAIT_SECONDS = 3;

    /** The number of remembered locations at which all are forgotten. */
    private static final int LOCATIONS_MAX = 10_000;

    /**
     * The result of a lookup.
     *
     * @param sourceId the id in the relay's outbox, or 0 until a relay has chosen one
     */
    private record Known(Map<RecordedTable, Location> locations, long sourceId) {}

    private final RowOutbox outbox;
    private final List<RecordedTable> tables;
    private final ScheduledThreadPoolExecutor executor =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("blockdb-tables"));

    /** The session factory and the history, which may be closed in either order. */
    private final AtomicInteger users = new AtomicInteger(2);

    private volatile Known known = new Known(Map.of(), 0);

    /** The locations on other servers that have the relay's source id. */
    private final Set<Location> moved = ConcurrentHashMap.newKeySet();

    /** The lookup that was started when each unknown location was first seen. */
    private final Map<Location, Future<?>> lookups = new ConcurrentHashMap<>();

    /** The names of the tables with foreign writes that no gap covers yet. */
    private final Set<String> uncovered = ConcurrentHashMap.newKeySet();

    /** The names of the tables with foreign writes in the current interval. */
    private final Set<String> recent = ConcurrentHashMap.newKeySet();

    private volatile @Nullable String problem;

    private RelayTables(RowOutbox outbox, List<RecordedTable> tables) {
        this.outbox = outbox;
        this.tables = tables;
    }

    /** Looks up the relay's tables, which need not exist yet. */
    static RelayTables start(RowOutbox outbox, List<RecordedTable> tables) {
        RelayTables started = new RelayTables(outbox, tables);
        try {
            started.refresh();
        } catch (RuntimeException e) {
            started.executor.shutdown();
            throw e;
        }
        Future<?> unused = started.executor.scheduleWithFixedDelay(
                started::endInterval, GAP_INTERVAL_SECONDS, GAP_INTERVAL_SECONDS, TimeUnit.SECONDS);
        return started;
    }

    /** Looks up the relay's tables again, so that no transaction has to wait for that. */
    public void refresh() {
        try {
            executor.submit(this::lookUp).get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the lookup of the recorded tables was interrupted", e);
        }
    }

    private void lookUp() {
        known = outbox.transact("look up the recorded tables on a thread without a tenant", connection -> {
            Map<RecordedTable, Location> locations = new HashMap<>();
            for (RecordedTable table : tables) {
                locations.put(table, table.location(new Queries(connection, 0)));
            }
            return new Known(locations, outbox.sourceId(connection));
        });
    }

    /**
     * Returns whether a table that a connection has reached is the relay's.
     *
     * @param connection the connection, which must be in a transaction
     */
    public boolean contain(RecordedTable table, Location seen, Connection connection) throws SQLException {
        if (seen.equals(known.locations.get(table)) || moved.contains(seen)) {
            return true;
        }
        if (lookups.size() + moved.size() >= LOCATIONS_MAX) {
            lookups.clear();
            moved.clear();
        }
        if (hasMoved(table, seen, connection)) {
            return true;
        }
        try {
            Future<?> lookup = lookups.computeIfAbsent(seen, unused -> executor.submit(this::lookUp));
            if (!await(lookup) && lookup.isDone()) {
                lookups.remove(seen, lookup);
            }
        } catch (RejectedExecutionException closed) {
            return false;
        }
        return seen.equals(known.locations.get(table)) || hasMoved(table, seen, connection);
    }

    private boolean hasMoved(RecordedTable table, Location seen, Connection connection) throws SQLException {
        Known relay = known;
        boolean same = relay.sourceId != 0
                && seen.tables()
                        .equals(Objects.requireNonNull(relay.locations.get(table))
                                .tables())
                && outbox.sourceId(connection) == relay.sourceId;
        if (same) {
            moved.add(seen);
        }
        return same;
    }

    /** Waits a limited time for a task, and returns whether it has succeeded. */
    private static boolean await(Future<?> task) {
        try {
            task.get(WAIT_SECONDS, TimeUnit.SECONDS);
            return true;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Reports a transaction's foreign writes to the named tables, just before it commits, and records their gap. */
    void addForeignWrites(Collection<String> names) {
        if (problem == null) {
            problem = "a transaction has written to " + new TreeSet<>(names)
                    + " in another database or schema than the relay's, probably another tenant's. Such changes get no"
                    + " history, and are recorded as gaps. Give each tenant its own EntityManagerFactory, EntityHistory"
                    + " and ledger tables, or use @TenantId, and restart the application";
            LOG.log(Level.WARNING, "BlockDB cannot record a change: " + problem);
        }
        uncovered.addAll(names);
        if (recent.addAll(names) && !executor.isShutdown()) {
            await(executor.submit(this::addGaps));
        }
    }

    private void endInterval() {
        recent.retainAll(uncovered);
        addGaps();
    }

    private void addGaps() {
        Set<String> names = new HashSet<>(uncovered);
        if (names.isEmpty()) {
            return;
        }
        uncovered.removeAll(names);
        try {
            outbox.addForeignWrites(names);
        } catch (RuntimeException e) {
            uncovered.addAll(names);
            LOG.log(Level.WARNING, "The recording gap of " + names + " waits: " + e.getMessage());
        }
    }

    /** Returns the description of the first foreign write, or null if there has been none. */
    public @Nullable String problem() {
        return problem;
    }

    /** Adds the pending gaps to the outbox. Call it once for the session factory, and once for the history. */
    public void release() {
        if (!uncovered.isEmpty()) {
            await(executor.submit(this::addGaps));
        }
        if (users.decrementAndGet() == 0) {
            executor.shutdown();
        }
    }
}
