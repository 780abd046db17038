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
 * Delivers the rows of an {@link Outbox} to its ledger, on background threads. Start one with
 * {@link Outbox#startRelay}. After a failure it retries with exponential backoff of up to five seconds, until it is
 * closed.
 *
 * <p>A relay never drops or skips a row, so a row that the ledger rejects blocks those behind it. If the ledger has
 * lost delivered rows, as after a restore, the relay writes a recording gap, and pauses until a newer backup is
 * restored or the operator accepts the loss. Each new problem is logged through {@link System.Logger}, and reported by
 * {@link #status}.
 *
 * <p>Thread-safe.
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
     * The health of a relay. Alert on a problem that persists, and on a lag that grows.
     *
     * @param lag the age of the oldest pending row or, if there is none, the time since the relay last polled the
     *     outbox
     * @param relayed the number of rows that this relay has seen delivered since it started, including those that
     *     another relay wrote first. With several relays, a row can be counted twice
     * @param problem why the last attempt failed, or that the relay is closed; null if the attempt succeeded. The
     *     message can name a row, a table and a key, but never a value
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

    /** Returns the relay's current status, without blocking or contacting either database. */
    public Status status() {
        String currentProblem;
        Duration lag;
        do { // Retry if the problem changes meanwhile, so that lag and problem match.
            currentProblem = problem;
            lag = Duration.between(mover.completeUntil(), Instant.now());
        } while (!Objects.equals(currentProblem, problem));
        return new Status(
                lag.isNegative() ? Duration.ZERO : lag,
                mover.moved(),
                isClosed() ? "the relay is closed" : currentProblem);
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

    /**
     * Runs one delivery attempt, and returns the pause before the next, in milliseconds. Catches errors too, so that
     * the relay survives an out-of-memory error that the rest of the application has caused.
     */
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

    private void report(String newProblem) {
        if (!newProblem.equals(problem) && !isClosed()) {
            LOG.log(Level.WARNING, "The relay cannot move the outbox to the ledger: " + newProblem);
        }
        problem = newProblem;
    }

    private boolean isClosed() {
        return closed.getCount() == 0;
    }

    /**
     * Stops the relay, waiting up to ten seconds for a running SQL statement to finish. Pending rows stay in the outbox
     * for the next relay.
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
