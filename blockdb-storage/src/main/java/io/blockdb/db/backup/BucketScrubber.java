package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.PackFormat.Boundary;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Looks for lost and damaged objects. Each round lists packs, reads the steps and points after them, and reads the
 * packs whose turn it is. The clock gives each pack its turn, so a restart does not begin with the first one again.
 *
 * <p>Threading: one thread, except for {@link #findMissingStep}.
 */
final class BucketScrubber {
    static final Duration READING_PERIOD = Duration.ofDays(30);

    private static final Duration PAUSE = Duration.ofMinutes(10);

    /** A backup without packs is read less often as it grows. */
    private static final Duration PAUSE_PER_STEP = Duration.ofMillis(500);

    /** Only a backup without packs has more steps. Listing all of those could take longer than a shutdown may. */
    private static final int LISTED_STEPS_MAX = 10_000;

    private static final int STEPS_AT_ONCE = 16;
    private static final int PACKS_AT_START = 4;

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final PackStore packs;
    private final InstantSource clock;
    private final Countdown pause;
    private final Countdown stepsPause;
    private final Set<PackRange> unread = new LinkedHashSet<>();
    private @Nullable Instant lastRound;

    /** The packs of the last round. A former leader may add one later, with values that are erased by now. */
    private Set<PackRange> seen = Set.of();

    /** How far the steps and points were read in this round; null before the first. */
    private @Nullable Boundary read;

    BucketScrubber(BucketObjects objects, BucketWriter writer, PackStore packs, InstantSource clock) {
        this.objects = objects;
        this.writer = writer;
        this.packs = packs;
        this.clock = clock;
        this.pause = new Countdown(clock);
        this.stepsPause = new Countdown(clock);
    }

    /** Begins a round if it is time, and returns whether it has. */
    boolean beginRound() throws IOException {
        if (!pause.hasEnded()) {
            return false;
        }
        List<PackRange> live = packs.listRound().live();
        Instant now = clock.instant();
        Instant before = lastRound;
        if (before == null) {
            unread.addAll(live.subList(Math.max(0, live.size() - PACKS_AT_START), live.size()));
        } else {
            live.stream()
                    .filter(range -> turns(range, now) != turns(range, before)
                            || (!seen.contains(range) && !packs.isChecked(range)))
                    .forEach(unread::add);
        }
        seen = Set.copyOf(live);
        lastRound = now;
        pause.start(PAUSE);
        return true;
    }

    private static long turns(PackRange range, Instant time) {
        long period = READING_PERIOD.toSeconds();
        return (time.getEpochSecond() + new SplittableRandom(range.from()).nextLong(period)) / period;
    }

    /** Reads a few objects, and returns whether there may be more to do. */
    boolean readSome(Point newest) throws IOException {
        if (!unread.isEmpty()) {
            PackRange range = unread.iterator().next();
            // If it cannot be read, the others come before the next attempt.
            unread.remove(range);
            unread.add(range);
            if (packs.catalog().live().contains(range)) {
                packs.check(range);
            }
            unread.remove(range);
            return true;
        }
        Boundary packed = stepsPause.hasEnded() ? packs.end() : null;
        if (packed == null) {
            return false;
        }
        Boundary at = read == null || read.steps() <= packed.steps() ? packed : read;
        try {
            for (long end = at.steps() + STEPS_AT_ONCE; at.points() <= newest.number(); at = readNext(at)) {
                if (at.steps() >= end) {
                    read = at;
                    return true;
                }
            }
        } catch (CorruptionException damage) {
            writer.reportDamage(damage.file() + ": " + damage.reason());
        }
        read = null;
        stepsPause.start(Collections.max(List.of(PAUSE, PAUSE_PER_STEP.multipliedBy(at.steps() - packed.steps()))));
        return true;
    }

    /**
     * Reads the steps at once if the oldest one after the packs is missing, as after a lifecycle rule or a deleted
     * folder.
     */
    void probeOldestStep(Point newest) throws IOException {
        long oldest = packs.catalog().end();
        if (oldest < newest.steps() && objects.nextStep(oldest) != oldest) {
            read = null;
            stepsPause.end();
        }
    }

    /** The name of the first step after the packs that a restore needs and a listing lacks, or null. */
    @Nullable
    String findMissingStep() throws IOException {
        PackCatalog catalog = new PackCatalog(objects);
        Point newest = catalog.newestPoint(any -> true);
        long step = catalog.end();
        long end = newest == null ? 0 : Math.min(newest.steps(), step + LISTED_STEPS_MAX);
        if (step >= end) {
            return null;
        }
        String after = step == 0 ? "" : BucketObjects.stepName(step - 1);
        for (String name : objects.names(BucketObjects.STEPS, after, (int) (end - step))) {
            if (name.equals(BucketObjects.stepName(step))) {
                step++;
            }
        }
        // A step is deleted only after its pack was written, so a second listing has that pack.
        return step < end && new PackCatalog(objects).end() <= step ? BucketObjects.stepName(step) : null;
    }

    /** Reads the next point, and one step if the point comes later. */
    private Boundary readNext(Boundary at) throws IOException {
        Point point = objects.point(at.points(), LENGTH_MAX);
        long steps = at.steps();
        List<End> ends = at.ends();
        if (steps < point.steps()) {
            Step step = objects.step(steps++, LENGTH_MAX);
            ends = step.endsAfter(ends);
            for (int shard = 0; shard < step.shards().size(); shard++) {
                objects.values(step, shard, LENGTH_MAX);
            }
        }
        if (ends == null || (steps == point.steps() && !ends.equals(point.ends()))) {
            throw new CorruptionException(
                    BucketObjects.stepName(at.steps()), 0, 0, "it does not fit between the objects around it");
        }
        return new Boundary(steps, steps < point.steps() ? at.points() : at.points() + 1, ends);
    }
}
