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
 * Scrubs the continuous backup: finds missing and corrupt objects in the background. Each round lists the pack files,
 * reads the steps and restore points after them, and reads the pack files that are due. Each pack file is due once in
 * 30 days, at a time derived from its name and the wall clock, so a restart does not begin again with the first one.
 *
 * <p>Confined to the maintenance thread, except for {@link #findMissingStep}.
 */
final class BucketScrubber {
    static final Duration READING_PERIOD = Duration.ofDays(30);

    private static final Duration PAUSE = Duration.ofMinutes(10);

    /**
     * The pause after a pass over the steps that are in no pack file, per step read. A backup without pack files is
     * thus read less often as it grows.
     */
    private static final Duration PAUSE_PER_STEP = Duration.ofMillis(500);

    /**
     * The most steps that {@link #findMissingStep} lists. Only a backup without pack files has more, and listing them
     * all could exceed the shutdown timeout.
     */
    private static final int LISTED_STEPS_MAX = 10_000;

    private static final int STEPS_AT_ONCE = 16;
    private static final int PACKS_AT_START = 4;

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final PackStore packs;
    private final InstantSource clock;
    private final Countdown untilNextRound;
    private final Countdown untilStepsPass;
    private final Set<PackRange> duePacks = new LinkedHashSet<>();
    private @Nullable Instant lastRound;

    /**
     * The pack files listed in the previous scrubbing round. A pack file that is not among them is checked at once,
     * because a former leader may have uploaded it late, with values that have been erased since.
     */
    private Set<PackRange> previousPacks = Set.of();

    /** How far the current pass has read the unpacked steps and restore points; null between passes. */
    private @Nullable Boundary progress;

    BucketScrubber(BucketObjects objects, BucketWriter writer, PackStore packs, InstantSource clock) {
        this.objects = objects;
        this.writer = writer;
        this.packs = packs;
        this.clock = clock;
        this.untilNextRound = new Countdown(clock);
        this.untilStepsPass = new Countdown(clock);
    }

    /** Begins a scrubbing round if one is due, and returns whether it was. */
    boolean beginRound() throws IOException {
        if (!untilNextRound.hasEnded()) {
            return false;
        }
        List<PackRange> live = packs.listRound().live();
        Instant now = clock.instant();
        Instant before = lastRound;
        if (before == null) {
            duePacks.addAll(live.subList(Math.max(0, live.size() - PACKS_AT_START), live.size()));
        } else {
            live.stream()
                    .filter(range -> turns(range, now) != turns(range, before)
                            || (!previousPacks.contains(range) && !packs.isChecked(range)))
                    .forEach(duePacks::add);
        }
        previousPacks = Set.copyOf(live);
        lastRound = now;
        untilNextRound.start(PAUSE);
        return true;
    }

    private static long turns(PackRange range, Instant time) {
        long period = READING_PERIOD.toSeconds();
        return (time.getEpochSecond() + new SplittableRandom(range.from()).nextLong(period)) / period;
    }

    /** Reads a few objects, and returns whether there may be more to do. */
    boolean readSome(Point newest) throws IOException {
        if (!duePacks.isEmpty()) {
            PackRange range = duePacks.iterator().next();
            // Move the pack file to the end of the queue, so that the others come first if the check throws.
            duePacks.remove(range);
            duePacks.add(range);
            if (packs.catalog().live().contains(range)) {
                packs.check(range);
            }
            duePacks.remove(range);
            return true;
        }
        Boundary packed = untilStepsPass.hasEnded() ? packs.end() : null;
        if (packed == null) {
            return false;
        }
        Boundary at = progress == null || progress.steps() <= packed.steps() ? packed : progress;
        try {
            for (long end = at.steps() + STEPS_AT_ONCE; at.points() <= newest.number(); at = readNext(at)) {
                if (at.steps() >= end) {
                    progress = at;
                    return true;
                }
            }
        } catch (CorruptionException corruption) {
            writer.reportDamage(corruption.file() + ": " + corruption.reason());
        }
        progress = null;
        untilStepsPass.start(Collections.max(List.of(PAUSE, PAUSE_PER_STEP.multipliedBy(at.steps() - packed.steps()))));
        return true;
    }

    /**
     * Starts a pass over the unpacked steps at once if the oldest of them is missing, as after a lifecycle rule or a
     * deleted folder.
     */
    void probeOldestStep(Point newest) throws IOException {
        long oldest = packs.catalog().end();
        if (oldest < newest.steps() && objects.nextStep(oldest) != oldest) {
            progress = null;
            untilStepsPass.end();
        }
    }

    /**
     * Lists the steps after the pack files, and returns the name of the first one that a restore needs but that is
     * missing. Returns null if none is missing.
     */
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
        // A step is deleted only after its pack file is written, so if the step was packed meanwhile, a second listing
        // shows that pack file.
        return step < end && new PackCatalog(objects).end() <= step ? BucketObjects.stepName(step) : null;
    }

    /**
     * Checks the first restore point after {@code at}, and also the next step if that point covers it. Returns the
     * boundary up to which the backup is now checked.
     */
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
