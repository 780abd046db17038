package io.blockdb.db.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.copies.BucketPolicy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the bucket the actual expiry of the object locks on everything that a restore needs. This class is a
 * safety net in case {@link LockRenewer} misses a renewal for any reason. It extends a lock that is about to expire,
 * and reports a lock that has expired.
 *
 * <p>Confined to the maintenance thread, except for {@link #earliest()}.
 */
final class LockWatch {
    static final int AT_ONCE = 50;

    /**
     * The most steps outside pack files whose locks are checked and renewed. The same limit applies to restore points.
     * The oldest are chosen, because the steps with short locks directly follow the pack files. Further steps, as in a
     * large backup without pack files, keep their original locks.
     */
    static final int STEPS_MAX = 100_000;

    private static final Duration PAUSE = Duration.ofMinutes(10);
    private static final Duration PAUSE_AFTER_END = Duration.ofSeconds(30);

    private final BucketObjects objects;
    private final PackStore packs;
    private final BucketStamps stamps;
    private final BucketPolicy policy;
    private final Countdown untilNextRound;

    /**
     * The lock expiry that the bucket has reported for each object, or the epoch for no lock. A lock is never
     * shortened, so only those that expire soon are read again.
     */
    private final Map<String, Instant> expiries = new HashMap<>();

    private final Queue<String> due = new ArrayDeque<>();
    private boolean extending;
    private volatile Map.@Nullable Entry<String, Instant> earliest;

    LockWatch(BucketObjects objects, PackStore packs, BucketStamps stamps, BucketPolicy policy) {
        this.objects = objects;
        this.packs = packs;
        this.stamps = stamps;
        this.policy = policy;
        this.untilNextRound = new Countdown(policy.clock());
    }

    /**
     * Returns the name and lock expiry of the object whose lock expires first, or null before the first round has
     * finished.
     */
    Map.@Nullable Entry<String, Instant> earliest() {
        return earliest;
    }

    void renewed(String name) {
        expiries.remove(name);
    }

    /**
     * Reads the expiry of a batch of locks, and extends those that expire soon. Returns whether there may be more to
     * do.
     */
    boolean readSome(Point newest) throws IOException {
        Instant now = policy.clock().instant();
        Instant soon = now.plus(policy.stepLock().dividedBy(3));
        Boundary packed = due.isEmpty() && untilNextRound.hasEnded() ? packs.end() : null;
        if (packed != null) {
            Set<String> needed = needed(packed, newest);
            expiries.keySet().retainAll(needed);
            needed.stream()
                    .filter(name -> expiries.getOrDefault(name, Instant.EPOCH).isBefore(soon))
                    .forEach(due::add);
            extending = newest.steps() - packed.steps() <= STEPS_MAX;
            untilNextRound.start(
                    Collections.min(List.of(PAUSE, policy.stepLock().dividedBy(6))));
        } else if (due.isEmpty()) {
            return false;
        }
        for (int i = 0; i < AT_ONCE && !due.isEmpty(); i++) {
            String name = due.remove();
            Instant reported = readExpiry(name);
            Instant end = reported != null && reported.isBefore(soon) && extending && extend(name)
                    ? readExpiry(name)
                    : reported;
            expiries.compute(name, (same, before) -> end);
            if (end != null && !end.isAfter(now)) {
                due.clear(); // One expired lock is enough to report, so end the round.
                untilNextRound.start(PAUSE_AFTER_END);
            }
        }
        if (due.isEmpty()) {
            earliest = expiries.entrySet().stream()
                    .min(Map.Entry.comparingByValue())
                    .map(Map.Entry::copyOf)
                    .orElse(null);
        }
        return true;
    }

    private Set<String> needed(Boundary packed, Point newest) throws IOException {
        PackCatalog catalog = packs.catalog();
        Set<String> names = new LinkedHashSet<>(stamps.bundleNames());
        names.addAll(stamps.looseNames());
        catalog.live().forEach(range -> names.add(catalog.name(range.blocks())));
        names.addAll(unpacked(packed, newest));
        return names;
    }

    /**
     * Reads an object's lock expiry from the bucket. Returns the epoch if it has no lock, and null if it is missing or
     * archived, which other background tasks report.
     */
    private @Nullable Instant readExpiry(String name) throws IOException {
        try {
            Bucket.Content found = objects.bucket().read(name, null, 0);
            return found == null ? null : Objects.requireNonNullElse(found.lockedUntil(), Instant.EPOCH);
        } catch (Bucket.RefusedException rejection) {
            rejection.rethrowUnlessArchived();
            return null;
        }
    }

    private boolean extend(String name) throws IOException {
        try {
            objects.bucket().renewLock(name, null, policy.clock().instant().plus(policy.stepLock()));
            return true;
        } catch (Bucket.RefusedException rejection) {
            return false; // The caller then reports the lock's unchanged expiry.
        }
    }

    /** Returns the names of the steps and restore points after the pack files, at most {@link #STEPS_MAX} of each. */
    static List<String> unpacked(Boundary packed, Point newest) {
        return Stream.concat(
                        LongStream.range(packed.steps(), newest.steps())
                                .limit(STEPS_MAX)
                                .mapToObj(BucketObjects::stepName),
                        LongStream.rangeClosed(packed.points(), newest.number())
                                .limit(STEPS_MAX)
                                .mapToObj(BucketObjects::pointName))
                .toList();
    }
}
