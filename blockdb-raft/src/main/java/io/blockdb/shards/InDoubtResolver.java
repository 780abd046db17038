package io.blockdb.shards;

import io.blockdb.db.OpenPart;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves in-doubt transactions: prepared parts whose coordinator has not resolved them in time. Each shard's leader
 * does this for its own shard, by asking the transaction's home shard to abort unless it has committed. The home alone
 * records the outcome, so a premature timeout costs only a retry.
 *
 * <p>Threading: one thread at a time calls the methods. The parts are resolved in worker threads.
 */
final class InDoubtResolver {
    private static final Logger LOG = LoggerFactory.getLogger(InDoubtResolver.class);

    /**
     * The minimum time that a coordinator gets to resolve a prepared part of a transaction, from when this leader first
     * sees the part.
     */
    private static final long TIMEOUT_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

    private static final long TIMEOUT_NANOS_MAX = TimeUnit.SECONDS.toNanos(8);

    /**
     * How long a prepared part must be overdue before it is reported as a problem. An election causes shorter delays.
     */
    private static final long REPORT_AFTER_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final LongSupplier micros;
    private final Set<Part> running = ConcurrentHashMap.newKeySet();

    /** The time at which each prepared part times out, on the monotonic clock passed to {@link #check}. */
    private Map<Part, Long> deadlines = Map.of();

    private @Nullable String problem;

    private record Part(int shard, long sequence) {}

    InDoubtResolver(LongSupplier micros) {
        this.micros = micros;
    }

    /**
     * Starts resolving, in the background, the prepared parts that have timed out.
     *
     * @param led the replicas of the shards that this member leads
     * @param nanos the current time of a monotonic clock
     * @return whether any of these shards has a prepared part
     */
    boolean check(List<LocalParticipant> led, long nanos) throws IOException {
        Map<Part, Long> open = new HashMap<>();
        problem = null;
        for (LocalParticipant replica : led) {
            for (OpenPart part :
                    replica.database().shard().open(replica.database().snapshot())) {
                Part key = new Part(replica.shard(), part.sequence());
                long deadline = deadlines.getOrDefault(key, nanos + timeoutFor(part));
                open.put(key, deadline);
                if (nanos - deadline > REPORT_AFTER_NANOS) {
                    problem = "transaction " + part.transaction() + " still locks keys in shard " + key.shard
                            + ". Check that every shard has a leader: cluster status";
                }
                if (nanos - deadline >= 0 && running.add(key)) {
                    replica.router().workers().execute(() -> recover(replica, part, key));
                }
            }
        }
        deadlines = open;
        return !open.isEmpty();
    }

    /** Describes a part that was long overdue at the last {@link #check}, or returns null if there was none. */
    @Nullable
    String problem() {
        return problem;
    }

    /**
     * Returns the timeout of a prepared part in nanoseconds: the time since the transaction's first attempt began, but
     * at least 1 and at most 8 seconds. The timeout thus grows with each retry, so that a large transaction is not
     * aborted repeatedly.
     */
    private long timeoutFor(OpenPart part) {
        return Math.max(
                TIMEOUT_NANOS_MIN,
                Math.min(TIMEOUT_NANOS_MAX, TimeUnit.MICROSECONDS.toNanos(micros.getAsLong() - part.age())));
    }

    private void recover(LocalParticipant replica, OpenPart part, Part key) {
        try {
            replica.recover(part);
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "transaction {} keeps its locks in shard {} until the next attempt: {}",
                    part.transaction(),
                    key.shard,
                    e.getMessage());
        } finally {
            running.remove(key);
        }
    }
}
