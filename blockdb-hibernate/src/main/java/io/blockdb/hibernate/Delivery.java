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
 * All work that needs the ledger: it creates the tables, runs the relay, and loads the tables that were never compared.
 * That happens in the background and is retried, so the application starts while the ledger is down.
 *
 * <p>Threading: any thread.
 */
final class Delivery implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Delivery.class.getName());
    private static final long POLL_MILLIS = 20;
    private static final long RETRY_MILLIS = 5_000;
    private static final long CLOSE_MILLIS = 10_000;

    /** A reconciliation waits so long for a relay that has a problem. */
    private static final Duration STALL_MAX = Duration.ofMinutes(1);

    private final Outbox outbox;
    private final RowOutbox rows;
    private final List<RecordedTable> tables;
    private final Instant began = Instant.now();
    private final Thread thread = DaemonThreads.named("blockdb-initial-load").newThread(this::load);
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Lets one reconciliation run at a time. */
    private final Object comparing = new Object();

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
            synchronized (comparing) {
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

    private void report(String found) {
        if (!found.equals(problem) && closed.getCount() > 0) {
            LOG.log(Level.WARNING, "The history of the entities waits: " + found);
        }
        problem = found;
    }

    /** Makes sure that the ledger has usable tables, and that the relay runs. */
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
        synchronized (comparing) {
            compare(tables, running);
        }
        loaded = true;
        problem = null;
    }

    private void compare(List<RecordedTable> some, Relay running) {
        new Reconciliation(rows, this::requireOpen, () -> pause(running)).run(some);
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
        if (status.problem() != null && status.lag().compareTo(STALL_MAX) > 0) {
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
                // So far the thread has only called the ledger. An interrupt in a JDBC driver could close the source's
                // files.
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
