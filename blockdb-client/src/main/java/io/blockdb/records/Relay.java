package io.blockdb.records;

import io.blockdb.base.DaemonThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Moves the rows of an {@link Outbox} to its ledger, in the background. After a failure it tries again, until it is
 * closed. It never drops or skips a row: one that the ledger refuses holds up those behind it. It also waits while the
 * ledger lacks rows that were relayed, as after a restore, and records that loss in the ledger. Each new problem is
 * logged through {@link System.Logger}, and shows in the {@link #status}.
 *
 * <p>Threading: any thread.
 */
public final class Relay implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Relay.class.getName());
    private static final long POLL_MILLIS = 100;
    private static final long RETRY_MILLIS_MAX = 5_000;
    private static final long CLOSE_MILLIS = 10_000;

    private final RowMover mover;
    private final Thread thread = DaemonThreads.named("blockdb-relay").newThread(this::run);
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable String problem;

    /**
     * How a relay is doing. Raise an alert for a problem that stays, and for a lag that grows.
     *
     * @param lag the age of the first waiting row; without one, the time since the relay last looked
     * @param relayed how many rows it has seen arrive since its start, including those that another relay wrote first.
     *     With several relays, it can see a row twice
     * @param problem why its last attempt failed; null if it succeeded. It can name a row, a table and a key, but no
     *     value
     */
    public record Status(
            Duration lag, long relayed, @Nullable String problem) {}

    private Relay(RowMover mover) {
        this.mover = mover;
    }

    static Relay start(OutboxTable table, Backend ledger) {
        Relay relay = new Relay(new RowMover(table, ledger));
        relay.thread.start();
        return relay;
    }

    /** Returns at once, and asks neither database. */
    public Status status() {
        String seen;
        Duration lag;
        do { // The lag must belong to the problem, which may begin or end meanwhile.
            seen = problem;
            lag = Duration.between(mover.completeUntil(), Instant.now());
        } while (!Objects.equals(seen, problem));
        return new Status(
                lag.isNegative() ? Duration.ZERO : lag, mover.moved(), isClosed() ? "the relay is closed" : seen);
    }

    private void run() {
        try {
            long pause = 0;
            while (!closed.await(pause, TimeUnit.MILLISECONDS)) {
                pause = attempt(pause);
            }
        } catch (InterruptedException e) {
            report("the relay has ended, because its thread was interrupted: start a new one");
        }
    }

    /** Returns the next pause. It outlives even a full heap, which other work of the application can cause. */
    private long attempt(long lastPause) {
        try {
            boolean more = mover.moveSome();
            if (problem != null) {
                problem = null;
                LOG.log(Level.INFO, "The relay works again");
            }
            return more ? 0 : POLL_MILLIS;
        } catch (RuntimeException | Error e) {
            report(e instanceof LedgerException ? String.valueOf(e.getMessage()) : e.toString());
            return Math.min(RETRY_MILLIS_MAX, Math.max(POLL_MILLIS, 2 * lastPause));
        }
    }

    private void report(String found) {
        if (!found.equals(problem) && !isClosed()) {
            LOG.log(Level.WARNING, "The relay cannot move the outbox to the ledger: " + found);
        }
        problem = found;
    }

    private boolean isClosed() {
        return closed.getCount() == 0;
    }

    /**
     * Stops the relay, and waits up to ten seconds for a statement in the source. Waiting rows stay for the next relay.
     */
    @Override
    public void close() {
        closed.countDown();
        mover.cancel();
        try {
            thread.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
