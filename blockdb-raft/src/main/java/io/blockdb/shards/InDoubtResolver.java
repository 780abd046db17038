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
 * Ends the parts that a coordinator has left open. The leader of each shard does that for its own. The home decides, so
 * a recovery that comes too early costs an attempt and nothing else.
 *
 * <p>Threading: one thread at a time.
 */
final class InDoubtResolver {
    private static final Logger LOG = LoggerFactory.getLogger(InDoubtResolver.class);

    /** How long a coordinator has. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long PATIENCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(8);

    /** An election delays the end of a part. So a part is reported once it has been due for this long. */
    private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final LongSupplier micros;
    private final Set<Part> running = ConcurrentHashMap.newKeySet();

    /** When each open part is due. */
    private Map<Part, Long> due = Map.of();

    private @Nullable String problem;

    private record Part(int shard, long sequence) {}

    InDoubtResolver(LongSupplier micros) {
        this.micros = micros;
    }

    /**
     * Begins to end the parts that have been open for too long.
     *
     * @param nanos the elapsed time
     * @return whether any part is open
     */
    boolean check(List<LocalParticipant> led, long nanos) throws IOException {
        Map<Part, Long> open = new HashMap<>();
        problem = null;
        for (LocalParticipant replica : led) {
            for (OpenPart part :
                    replica.database().shard().open(replica.database().snapshot())) {
                Part key = new Part(replica.shard(), part.sequence());
                long at = due.getOrDefault(key, nanos + timeoutFor(part));
                open.put(key, at);
                if (nanos - at > LATE_NANOS) {
                    problem = "transaction " + part.transaction() + " still locks keys in shard " + key.shard
                            + ". Check that every shard has a leader: cluster status";
                }
                if (nanos - at >= 0 && running.add(key)) {
                    replica.router().workers().execute(() -> recover(replica, part, key));
                }
            }
        }
        due = open;
        return !open.isEmpty();
    }

    /** Names a part that should have ended long before the last {@link #check}; null if there is none. */
    @Nullable
    String problem() {
        return problem;
    }

    /**
     * An attempt gets as much time as all before it took, so that a large transaction is not aborted again and again.
     */
    private long timeoutFor(OpenPart part) {
        return Math.max(
                PATIENCE_NANOS,
                Math.min(PATIENCE_NANOS_MAX, TimeUnit.MICROSECONDS.toNanos(micros.getAsLong() - part.age())));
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
