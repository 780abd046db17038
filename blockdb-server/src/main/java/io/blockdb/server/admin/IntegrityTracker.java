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
 * Verifies this server's ledgers on request, and tracks whether each is known to be intact. That status comes from the
 * last requested verification or the last background verification (scrub), whichever ended later. A server without
 * shards has only shard 0.
 *
 * <p>Threading: thread-safe. Verifications of the same ledger run one at a time.
 */
final class IntegrityTracker {
    private final Node node;
    private final InstantSource clock;
    private final Map<Integer, Lock> running = new ConcurrentHashMap<>();
    private final Map<Integer, Result> results = new ConcurrentSkipListMap<>();

    /**
     * Creates a tracker without results.
     *
     * @param warnings receives a warning while a requested verification has found corruption
     */
    IntegrityTracker(Node node, InstantSource clock, Warnings warnings) {
        this.node = node;
        this.clock = clock;
        warnings.derive("damage", this::corruptionWarning);
    }

    /**
     * The result of a requested verification.
     *
     * @param replica the database instance that was verified
     * @param at when the verification ended
     * @param damage the first corruption found; null if there was none
     */
    private record Result(WeakReference<BlockDb> replica, Instant at, VerifyReport.@Nullable Failure damage) {}

    /**
     * The result of a ledger's last verification.
     *
     * @param verified whether all blocks were verified, and no corruption was found
     * @param damaged whether corruption was found
     * @param micros when the verification ended, in microseconds since the Unix epoch; 0 if there was none
     */
    record IntegrityStatus(boolean verified, boolean damaged, long micros) {
        static final IntegrityStatus NOTHING = new IntegrityStatus(false, false, 0);

        /**
         * Orders corrupt ledgers first, then unverified ones, and then intact ones by the time of their verification,
         * oldest first.
         */
        static final Comparator<IntegrityStatus> WORST_FIRST = Comparator.comparing(
                        (IntegrityStatus status) -> !status.damaged)
                .thenComparing(IntegrityStatus::verified)
                .thenComparingLong(IntegrityStatus::micros);

        /**
         * Returns whether this status comes from a successful background verification (scrub), which checks less than a
         * requested verification. The test compares the two end times, because members of all releases send both.
         */
        boolean isPartial(Scrub scrub) {
            return verified && micros == scrub.finishedAt();
        }

        /**
         * Describes this status for the user.
         *
         * @param partial whether to name what a background verification does not check
         */
        String text(boolean partial) {
            if (!verified && !damaged) {
                return "not verified since the server started";
            }
            return (verified ? "verified at " : "DAMAGE was found at ")
                    + Instant.EPOCH.plus(micros, ChronoUnit.MICROS)
                    + (verified && partial ? ", except " + Statistic.SCRUB_LEAVES_OUT : "");
        }

        /**
         * Returns the later of this status, which comes from a requested verification, and the result of a background
         * verification (scrub). A scrub checks less, so its success never overrides a finding of corruption.
         */
        IntegrityStatus orLater(Scrub scrub) {
            boolean intact = scrub.failures().isEmpty();
            return scrub.finishedAt() > micros && !(damaged && intact)
                    ? new IntegrityStatus(intact, !intact, scrub.finishedAt())
                    : this;
        }
    }

    /**
     * Verifies a ledger, after waiting for any other verification of it. Records the result if the verification was
     * complete or found corruption.
     */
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

    /**
     * Returns the result of a shard's last requested verification. Returns null if there is none, or if the verified
     * replica has since left this member.
     */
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

    private String corruptionWarning() {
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

    /**
     * Returns a shard's integrity status, combining its last requested verification with its background verification.
     */
    IntegrityStatus known(int shard, Scrub scrub) {
        Result last = result(shard);
        IntegrityStatus requested = last == null
                ? IntegrityStatus.NOTHING
                : new IntegrityStatus(
                        last.damage == null, last.damage != null, ChronoUnit.MICROS.between(Instant.EPOCH, last.at));
        return requested.orLater(scrub);
    }
}
