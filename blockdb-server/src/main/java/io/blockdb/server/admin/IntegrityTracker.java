package io.blockdb.server.admin;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Scrub;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.text.Statistic;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the ledgers of this server, and remembers whether each was found intact: by the last verification on request
 * or by the verification in the background, whichever ended last. A server with one ledger has only shard 0.
 *
 * <p>Threading: any thread; one verification of a ledger at a time.
 */
final class IntegrityTracker {
    private final Node node;
    private final InstantSource clock;
    private final Map<Integer, Lock> running = new ConcurrentHashMap<>();
    private final Map<Integer, Result> results = new ConcurrentSkipListMap<>();

    /**
     * @param warnings where damage is reported
     */
    IntegrityTracker(Node node, InstantSource clock, Warnings warnings) {
        this.node = node;
        this.clock = clock;
        warnings.derive("damage", this::damage);
    }

    /**
     * The result of a verification on request.
     *
     * @param at when it ended
     * @param damage the first damaged place, or null
     */
    private record Result(WeakReference<BlockDb> replica, Instant at, VerifyReport.@Nullable Failure damage) {}

    /**
     * The result of the last verification.
     *
     * @param verified whether all blocks were verified, and no damage was found
     * @param damaged whether damage was found
     * @param micros when it ended, in microseconds since the Unix epoch
     */
    record IntegrityStatus(boolean verified, boolean damaged, long micros) {
        static final IntegrityStatus NOTHING = new IntegrityStatus(false, false, 0);

        /** Damage comes first, then what was not verified, then the oldest good result. */
        static final Comparator<IntegrityStatus> WORST_FIRST = Comparator.comparing(
                        (IntegrityStatus known) -> !known.damaged)
                .thenComparing(IntegrityStatus::verified)
                .thenComparingLong(IntegrityStatus::micros);

        /** Whether it is the good result of a round in the background. Members of all releases send these two times. */
        boolean isPartial(Scrub scrub) {
            return verified && micros == scrub.finishedAt();
        }

        /** The same in words. A partial result names what it leaves out. */
        String text(boolean partial) {
            if (!verified && !damaged) {
                return "not verified since the server started";
            }
            return (verified ? "verified at " : "DAMAGE was found at ")
                    + Instant.EPOCH.plus(micros, ChronoUnit.MICROS)
                    + (verified && partial ? ", except " + Statistic.SCRUB_LEAVES_OUT : "");
        }

        /**
         * This result of a request, or a later one from the background. That checks less, so it cannot end an alarm.
         */
        IntegrityStatus orLater(Scrub scrub) {
            boolean intact = scrub.failures().isEmpty();
            return scrub.finishedAt() > micros && !(damaged && intact)
                    ? new IntegrityStatus(intact, !intact, scrub.finishedAt())
                    : this;
        }
    }

    /** Verifies a ledger once no other thread does, and records the result if it is complete or bad. */
    VerifyReport verify(BlockDb db, VerifyScope scope) throws IOException {
        int shard = shardOf(db);
        Lock lock = running.computeIfAbsent(shard, unused -> new ReentrantLock());
        lock.lock();
        try {
            VerifyReport report = db.verify(scope.withKeptFree(node.watermark()), (done, total, blocks) -> {});
            if (scope.isWhole() || !report.valid()) {
                results.put(
                        shard,
                        new Result(
                                new WeakReference<>(db),
                                clock.instant(),
                                report.valid() ? null : report.failures().get(0)));
            }
            return report;
        } finally {
            lock.unlock();
        }
    }

    private int shardOf(BlockDb db) throws IOException {
        NodeShards shards = node.shards();
        return shards == null
                ? 0
                : shards.all()
                        .layout()
                        .shardOf(Objects.requireNonNull(db.engine().ledgerId()));
    }

    /** The last result for a shard, or null. A result does not count once its replica has moved away. */
    private @Nullable Result result(int shard) {
        Result last = results.get(shard);
        NodeShards shards = node.shards();
        if (last == null || shards == null || shard == 0) {
            return last;
        }
        try {
            return last.replica.refersTo(shards.node(shard).database()) ? last : null;
        } catch (UnavailableException | IllegalStateException e) {
            return null;
        }
    }

    private String damage() {
        StringJoiner text =
                new StringJoiner("; ", "", "; run 'blockdb-cli verify' for the whole report").setEmptyValue("");
        for (int shard : results.keySet()) {
            Result last = result(shard);
            if (last != null && last.damage != null) {
                text.add("damage was found at " + last.at + (node.shards() == null ? "" : " in shard " + shard)
                        + ", first at " + last.damage);
            }
        }
        return text.toString();
    }

    /** The result of the last verification of a shard, given the state of the one in the background. */
    IntegrityStatus known(int shard, Scrub scrub) {
        Result last = result(shard);
        IntegrityStatus asked = last == null
                ? IntegrityStatus.NOTHING
                : new IntegrityStatus(
                        last.damage == null, last.damage != null, ChronoUnit.MICROS.between(Instant.EPOCH, last.at));
        return asked.orLater(scrub);
    }
}
