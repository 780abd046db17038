package io.blockdb.hibernate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.DaemonThreads;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.hibernate.events.RelayTables;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.records.LedgerException;
import io.blockdb.records.Outbox;
import io.blockdb.records.Relay;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Performs the work of an {@link EntityHistory} that needs the ledger. It creates the ledger's tables, starts the
 * outbox relay, and runs the initial load for tables that have never been reconciled. These steps run on a background
 * thread and are retried every 5 seconds, so the application can start while the ledger is unavailable. That
 * thread then runs the scheduled reconciliations, if there are any, and keeps the time of the last one up to date.
 *
 * <p>Thread-safe.
 */
final class Delivery implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Delivery.class.getName());
    private static final long POLL_MILLIS = 20;
    private static final long RETRY_MILLIS = 5_000;

    /** The longest pause between two checks of when the tables were last reconciled. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    private static final long CLOSE_MILLIS = 10_000;

    /**
     * A reconciliation that waits for the outbox relay fails once the relay reports an error and lags by more than this
     * duration.
     */
    private static final Duration RELAY_STALL_MAX = Duration.ofMinutes(1);

    private final Outbox outbox;
    private final RowOutbox rows;
    private final List<RecordedTable> tables;
    private final RelayTables relayTables;
    private final @Nullable Schedule schedule;
    private final Instant began = Instant.now();
    private final Thread thread = DaemonThreads.named("blockdb-reconciliation").newThread(this::run);
    private final CountDownLatch closed = new CountDownLatch(1);

    /** The lock that allows only one reconciliation or initial load to run at a time. */
    private final Object reconciliationLock = new Object();

    @GuardedBy("this")
    private @Nullable Relay relay;

    private volatile boolean loaded;
    private volatile @Nullable String problem;

    /** When the last reconciliation of all tables ended, or null until the ledger has been found to have one. */
    private volatile @Nullable Instant reconciled;

    private Delivery(Outbox outbox, List<RecordedTable> tables, RelayTables relayTables, @Nullable Duration interval) {
        this.outbox = outbox;
        this.rows = outbox.rows();
        this.tables = tables;
        this.relayTables = relayTables;
        String firstTable =
                Collections.min(tables.stream().map(RecordedTable::name).toList());
        this.schedule = interval == null ? null : new Schedule(rows, firstTable, interval);
    }

    /**
     * Starts the background thread.
     *
     * @param interval the time between scheduled reconciliations, or null for none
     */
    static Delivery start(
            Outbox outbox, List<RecordedTable> tables, RelayTables relayTables, @Nullable Duration interval) {
        Delivery delivery = new Delivery(outbox, tables, relayTables, interval);
        delivery.thread.start();
        return delivery;
    }

    private void run() {
        try {
            while (!attempt("", this::load)) {
                if (closed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
            long pause = 0;
            while (!closed.await(pause, TimeUnit.MILLISECONDS)) {
                pause = check();
            }
        } catch (InterruptedException e) {
            report("the initial load and the scheduled reconciliations have ended, because their thread was"
                    + " interrupted: call reconcile");
        }
    }

    /**
     * Updates what is known about the relay's tables and the last reconciliation, runs one if it is due, and returns
     * the next pause in milliseconds.
     */
    private long check() {
        Schedule due = schedule;
        long pause = Collections.min(List.of(CHECK_INTERVAL, due == null ? CHECK_INTERVAL : due.interval()))
                .toMillis();
        if (!attempt("", relayTables::refresh) || !attempt("", this::readReconciled)) {
            return Math.min(pause, RETRY_MILLIS);
        }
        if (due == null || attempt("the scheduled reconciliation has failed: ", () -> reconcileIfDue(due))) {
            problem = null;
        }
        return pause;
    }

    /** Runs a step, and returns whether it has succeeded. A failure becomes the problem, after the given context. */
    private boolean attempt(String context, Runnable step) {
        try {
            step.run();
            return true;
        } catch (RuntimeException e) {
            report(context + (e instanceof LedgerException ? String.valueOf(e.getMessage()) : e.toString()));
            return false;
        }
    }

    private void load() {
        // A migration may have created the tables since the last lookup.
        relayTables.refresh();
        Relay running = prepare();
        problem = null;
        synchronized (reconciliationLock) {
            List<RecordedTable> missing = tables.stream()
                    .filter(table -> rows.lastCompared(table.name()).isEmpty())
                    .toList();
            if (!missing.isEmpty()) {
                reconciliation(running, this::requireOpen).run(missing);
            }
            readReconciled();
        }
        // The relay has chosen the source's id by now.
        relayTables.refresh();
        loaded = true;
    }

    /** Reads from the ledger when the table that has waited longest was last compared, by any instance. */
    private Instant readReconciled() {
        Instant oldest = Collections.min(tables.stream()
                .map(table -> rows.lastCompared(table.name()).orElse(Instant.EPOCH))
                .toList());
        reconciled = oldest.equals(Instant.EPOCH) ? null : oldest;
        return oldest;
    }

    private void reconcileIfDue(Schedule due) {
        synchronized (reconciliationLock) {
            if (!due.isDue(Objects.requireNonNullElse(reconciled, Instant.EPOCH))) {
                return;
            }
            Reconciliation reconciliation = reconciliation(prepare(), () -> {
                requireOpen();
                due.keepLease();
            });
            // An instance that would be refused must leave the lease to the others.
            requireNoForeignWrites();
            reconciliation.requireComparable(tables);
            // Read the time again, because another instance may have finished just before its lease expired.
            if (due.tryLease() && due.isDue(readReconciled())) {
                reconciliation.run(tables);
                LOG.log(Level.INFO, "The scheduled reconciliation has ended at " + readReconciled());
            }
        }
    }

    private void requireNoForeignWrites() {
        String foreign = relayTables.problem();
        if (foreign != null) {
            throw new LedgerException(
                    LedgerException.Reason.REFUSED,
                    "the rows cannot be compared with their records, because " + foreign,
                    null);
        }
    }

    private void report(String message) {
        if (!message.equals(problem) && closed.getCount() > 0) {
            LOG.log(Level.WARNING, "The history of the entities waits: " + message);
        }
        problem = message;
    }

    /**
     * Creates any missing ledger tables, checks that they can record SQL rows, and returns the relay, starting it if
     * necessary.
     */
    private Relay prepare() {
        rows.createLedgerTables(tables.stream().map(RecordedTable::name).toList());
        synchronized (this) {
            requireOpen();
            if (relay == null) {
                relay = outbox.startRelay();
            }
            return relay;
        }
    }

    void reconcile() {
        requireOpen();
        requireNoForeignWrites();
        // Check this thread's connections before it can start the relay, whose thread may inherit its tenant.
        new Reconciliation(rows, relayTables, this::requireOpen, this::requireOpen).requireComparable(tables);
        Relay running = prepare();
        synchronized (reconciliationLock) {
            reconciliation(running, this::requireOpen).run(tables);
            readReconciled();
        }
        loaded = true;
        problem = null;
    }

    /** Returns a reconciliation that regularly calls {@code check}, which cancels it by throwing. */
    private Reconciliation reconciliation(Relay running, Runnable check) {
        return new Reconciliation(rows, relayTables, check, () -> {
            check.run();
            pause(running);
        });
    }

    private void requireOpen() {
        if (closed.getCount() == 0) {
            throw new IllegalStateException("the EntityHistory is closed");
        }
    }

    private void pause(Relay running) {
        try {
            if (closed.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                requireOpen();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the reconciliation was interrupted", e);
        }
        Relay.Status status = running.status();
        if (status.problem() != null && status.lag().compareTo(RELAY_STALL_MAX) > 0) {
            throw new LedgerException(
                    LedgerException.Reason.UNAVAILABLE,
                    "the rows cannot be compared while the relay waits: " + status.problem(),
                    null);
        }
    }

    synchronized EntityHistory.Status status() {
        if (relay == null) {
            return new EntityHistory.Status(Duration.between(began, Instant.now()), false, problem, null);
        }
        Relay.Status ofRelay = relay.status();
        return new EntityHistory.Status(
                ofRelay.lag(), loaded, ofRelay.problem() != null ? ofRelay.problem() : problem, reconciled);
    }

    @Override
    public void close() {
        Relay running;
        synchronized (this) {
            closed.countDown();
            running = relay;
            if (running == null) {
                // Interrupt the loader thread only before the relay exists, because until then that thread has made no
                // JDBC call. An interrupt inside a JDBC driver could close the files of an embedded SQL database.
                thread.interrupt();
            }
        }
        if (running != null) {
            running.close();
        }
        try {
            thread.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
