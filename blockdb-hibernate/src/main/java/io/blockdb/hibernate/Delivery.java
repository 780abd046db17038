package io.blockdb.hibernate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.DaemonThreads;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.records.LedgerException;
import io.blockdb.records.Outbox;
import io.blockdb.records.Relay;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Performs the work of an {@link EntityHistory} that needs the ledger. It creates the ledger's tables, starts the
 * outbox relay, and runs the initial load for tables that have never been reconciled. These steps run on a background
 * thread and are retried every 5 seconds, so the application can start while the ledger is unavailable.
 *
 * <p>Thread-safe.
 */
final class Delivery implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Delivery.class.getName());
    private static final long POLL_MILLIS = 20;
    private static final long RETRY_MILLIS = 5_000;
    private static final long CLOSE_MILLIS = 10_000;

    /**
     * A reconciliation that waits for the outbox relay fails once the relay reports an error and lags by more than this
     * duration.
     */
    private static final Duration RELAY_STALL_MAX = Duration.ofMinutes(1);

    private final Outbox outbox;
    private final RowOutbox rows;
    private final List<RecordedTable> tables;
    private final Instant began = Instant.now();
    private final Thread thread = DaemonThreads.named("blockdb-initial-load").newThread(this::load);
    private final CountDownLatch closed = new CountDownLatch(1);

    /** The lock that allows only one reconciliation or initial load to run at a time. */
    private final Object reconciliationLock = new Object();

    @GuardedBy("this")
    private @Nullable Relay relay;

    private volatile boolean loaded;
    private volatile @Nullable String problem;

    private Delivery(Outbox outbox, List<RecordedTable> tables) {
        this.outbox = outbox;
        this.rows = outbox.rows();
        this.tables = tables;
    }

    static Delivery start(Outbox outbox, List<RecordedTable> tables) {
        Delivery delivery = new Delivery(outbox, tables);
        delivery.thread.start();
        return delivery;
    }

    private void load() {
        try {
            while (!tryLoad()) {
                if (closed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            report("the initial load has ended, because its thread was interrupted: call reconcile");
        }
    }

    private boolean tryLoad() {
        try {
            Relay running = prepare();
            problem = null;
            synchronized (reconciliationLock) {
                List<RecordedTable> missing = tables.stream()
                        .filter(table -> !rows.wasCompared(table.name()))
                        .toList();
                if (!missing.isEmpty()) {
                    compare(missing, running);
                }
            }
            loaded = true;
            return true;
        } catch (RuntimeException e) {
            report(e instanceof LedgerException ? String.valueOf(e.getMessage()) : e.toString());
            return false;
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
        Relay running = prepare();
        synchronized (reconciliationLock) {
            compare(tables, running);
        }
        loaded = true;
        problem = null;
    }

    private void compare(List<RecordedTable> tablesToCompare, Relay running) {
        new Reconciliation(rows, this::requireOpen, () -> pause(running)).run(tablesToCompare);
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
            return new EntityHistory.Status(Duration.between(began, Instant.now()), false, problem);
        }
        Relay.Status ofRelay = relay.status();
        return new EntityHistory.Status(ofRelay.lag(), loaded, ofRelay.problem() != null ? ofRelay.problem() : problem);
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
