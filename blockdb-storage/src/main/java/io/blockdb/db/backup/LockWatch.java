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
 * Asks the bucket when the locks of the objects end that a restore needs. It trusts no schedule: whatever has kept a
 * lock from being renewed, it extends one that is about to end, and reports one that has.
 *
 * <p>Threading: one thread, but any may call {@link #earliest}.
 */
final class LockWatch {
    static final int AT_ONCE = 50;

    /** Steps with a short lock follow the packs directly. A larger backup without packs keeps its first locks. */
    static final int STEPS_MAX = 100_000;

    private static final Duration PAUSE = Duration.ofMinutes(10);
    private static final Duration PAUSE_AFTER_END = Duration.ofSeconds(30);

    private final BucketObjects objects;
    private final PackStore packs;
    private final BucketStamps stamps;
    private final BucketPolicy policy;
    private final Countdown pause;

    /**
     * What the bucket has stated; the epoch for no lock. No lock gets shorter, so only those that end soon are read
     * again.
     */
    private final Map<String, Instant> ends = new HashMap<>();

    private final Queue<String> due = new ArrayDeque<>();
    private boolean extending;
    private volatile Map.@Nullable Entry<String, Instant> earliest;

    LockWatch(BucketObjects objects, PackStore packs, BucketStamps stamps, BucketPolicy policy) {
        this.objects = objects;
        this.packs = packs;
        this.stamps = stamps;
        this.policy = policy;
        this.pause = new Countdown(policy.clock());
    }

    /** The object whose lock ends first; null before the first round. */
    Map.@Nullable Entry<String, Instant> earliest() {
        return earliest;
    }

    void renewed(String name) {
        ends.remove(name);
    }

    /** Returns whether there may be more to do. */
    boolean readSome(Point newest) throws IOException {
        Instant now = policy.clock().instant();
        Instant soon = now.plus(policy.stepLock().dividedBy(3));
        Boundary packed = due.isEmpty() && pause.hasEnded() ? packs.end() : null;
        if (packed != null) {
            Set<String> needed = needed(packed, newest);
            ends.keySet().retainAll(needed);
            needed.stream()
                    .filter(name -> ends.getOrDefault(name, Instant.EPOCH).isBefore(soon))
                    .forEach(due::add);
            extending = newest.steps() - packed.steps() <= STEPS_MAX;
            pause.start(Collections.min(List.of(PAUSE, policy.stepLock().dividedBy(6))));
        } else if (due.isEmpty()) {
            return false;
        }
        for (int i = 0; i < AT_ONCE && !due.isEmpty(); i++) {
            String name = due.remove();
            Instant stated = stated(name);
            Instant end = stated != null && stated.isBefore(soon) && extending && extend(name) ? stated(name) : stated;
            ends.compute(name, (same, before) -> end);
            if (end != null && !end.isAfter(now)) {
                due.clear(); // No other lock can be worse.
                pause.start(PAUSE_AFTER_END);
            }
        }
        if (due.isEmpty()) {
            earliest = ends.entrySet().stream()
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

    /** Returns null for an object that is lost or archived. Other duties report that. */
    private @Nullable Instant stated(String name) throws IOException {
        try {
            Bucket.Content found = objects.bucket().read(name, null, 0);
            return found == null ? null : Objects.requireNonNullElse(found.lockedUntil(), Instant.EPOCH);
        } catch (Bucket.RefusedException refused) {
            refused.rethrowUnlessArchived();
            return null;
        }
    }

    private boolean extend(String name) throws IOException {
        try {
            objects.bucket().renewLock(name, null, policy.clock().instant().plus(policy.stepLock()));
            return true;
        } catch (Bucket.RefusedException refused) {
            return false; // The end that the bucket states is reported instead.
        }
    }

    /** The names of the first steps and points that are in no pack. */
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
