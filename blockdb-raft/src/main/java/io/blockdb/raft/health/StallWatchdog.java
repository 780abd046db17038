package io.blockdb.raft.health;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a member that makes no {@link ReplicationProgress} for an unknown reason. It first reopens the connections to
 * the other members. If that does not help, it restarts the replica's Raft instance, and then keeps alternating between
 * the two.
 *
 * <p>Threading: only one thread at a time may call {@link #check}. The other methods are thread-safe.
 */
final class StallWatchdog {
    private static final Logger LOG = LoggerFactory.getLogger(StallWatchdog.class);

    private final String name;
    private final long timeoutMillis;
    private final RecoveryAction reconnect;
    private final RecoveryAction restart;
    private final AtomicLong reconnects = new AtomicLong();
    private final AtomicLong restarts = new AtomicLong();

    /** The number of repair attempts since the member last made progress. */
    private int attempts;

    /** How many milliseconds the member had been stalled at the last repair attempt. */
    private long stalledMillisAtLastAttempt;

    /** A repair that may make a stalled member progress again. */
    @FunctionalInterface
    interface RecoveryAction {
        void apply() throws IOException;
    }

    /**
     * Creates the watchdog for one replica.
     *
     * @param name the replica's name in log messages
     * @param timeout how long the member must be stalled before each repair attempt; zero disables the watchdog
     */
    StallWatchdog(String name, Duration timeout, RecoveryAction reconnect, RecoveryAction restart) {
        this.name = name;
        this.timeoutMillis = timeout.toMillis();
        this.reconnect = reconnect;
        this.restart = restart;
    }

    long reconnects() {
        return reconnects.get();
    }

    long restarts() {
        return restarts.get();
    }

    /** Makes the next repair attempt, if the member has been stalled for another timeout since the last one. */
    void check(long stalledMillis) {
        if (stalledMillis < stalledMillisAtLastAttempt) {
            attempts = 0;
            stalledMillisAtLastAttempt = 0;
        }
        if (timeoutMillis == 0 || stalledMillis - stalledMillisAtLastAttempt < timeoutMillis) {
            return;
        }
        stalledMillisAtLastAttempt = stalledMillis;
        boolean first = attempts++ % 2 == 0;
        LOG.warn(
                "{} has made no progress for {} seconds, and {}",
                name,
                stalledMillis / 1000,
                first ? "opens new connections" : "restarts Raft");
        (first ? reconnects : restarts).incrementAndGet();
        try {
            (first ? reconnect : restart).apply();
        } catch (IOException e) {
            LOG.warn("{} could not be repaired: {}", name, e.toString());
        }
    }
}
