package io.blockdb.raft.health;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a member that makes no {@link ReplicationProgress} for a cause that nobody knows yet. First it opens new
 * connections. If that does not help, it restarts this member's part of the Raft group. Then it begins again.
 *
 * <p>Threading: {@link #check} in one thread at a time; the other methods in any.
 */
final class StallWatchdog {
    private static final Logger LOG = LoggerFactory.getLogger(StallWatchdog.class);

    private final String name;
    private final long timeoutMillis;
    private final RecoveryAction reconnect;
    private final RecoveryAction restart;
    private final AtomicLong reconnects = new AtomicLong();
    private final AtomicLong restarts = new AtomicLong();

    /** How often it has acted since the member last made progress. */
    private int attempts;

    /** How long the member had been stalled at the last attempt. */
    private long attemptedAt;

    /** Something that may get the member going. */
    @FunctionalInterface
    interface RecoveryAction {
        void apply() throws IOException;
    }

    /**
     * @param name what the log calls this member
     * @param timeout how long each remedy waits; zero: the watchdog does nothing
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

    /** Applies the next remedy if it is due. */
    void check(long stalledMillis) {
        if (stalledMillis < attemptedAt) {
            attempts = 0;
            attemptedAt = 0;
        }
        if (timeoutMillis == 0 || stalledMillis - attemptedAt < timeoutMillis) {
            return;
        }
        attemptedAt = stalledMillis;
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
