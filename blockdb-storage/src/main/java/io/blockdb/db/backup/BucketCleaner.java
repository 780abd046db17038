package io.blockdb.db.backup;

import io.blockdb.bucket.Bucket.Version;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.io.SequenceSet;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Garbage-collects the objects of a continuous backup that pack files have replaced. Objects with erasable values are
 * deleted at once, and the others after their object locks have expired. Shortly before an object is deleted, the pack
 * file that replaces it is read and compared with the ledgers.
 *
 * <p>{@link #deleteValues} and {@link #deleteUnlocked} each delete about one listing page of objects, and return
 * whether there may be more to do.
 *
 * <p>Confined to the maintenance thread.
 */
final class BucketCleaner {
    private static final Duration PAUSE = Duration.ofHours(1);

    /**
     * The time added to the pause between two garbage-collection passes, for each page that the last pass listed. A
     * backup written by an older release can have millions of locked objects, and is thus listed less often.
     */
    private static final Duration PAUSE_PER_PAGE = Duration.ofSeconds(30);

    /**
     * How often pack files that were merged into larger ones are deleted. Their locks expire one by one, and each
     * deletion first reads the merged pack file, so deleting them together saves reads.
     */
    private static final Duration PACKS_PAUSE = Duration.ofDays(1);

    /**
     * How many restore points back {@link #deleteLateValues} searches. At the default upload interval, they cover half
     * an hour.
     */
    private static final int RECENT_POINTS = 900;

    private final BucketObjects objects;
    private final PackStore packs;
    private final BucketPolicy policy;
    private final ObjectAges ages;
    private final Countdown untilNextPass;
    private final Countdown untilPackDeletion;

    /**
     * The time until the deletes that the bucket has rejected are retried. Such objects have a longer lock than
     * expected. Retries are rare, because each one first reads the pack files that replace the objects.
     */
    private final Countdown untilRetry;

    private final SequenceSet rejectedSteps = new SequenceSet();
    private final SequenceSet rejectedPoints = new SequenceSet();
    private final Set<Version> rejectedPacks = new HashSet<>();

    /**
     * The name of the step after which the current pass continues its listing; empty before the first page.
     * {@link #lastPoint} is the same for restore points.
     */
    private String lastStep = "";

    private String lastPoint = "";
    private long pages;

    BucketCleaner(BucketObjects objects, PackStore packs, BucketPolicy policy) {
        this.objects = objects;
        this.packs = packs;
        this.policy = policy;
        this.ages = new ObjectAges(objects, policy);
        this.untilNextPass = new Countdown(policy.clock());
        this.untilPackDeletion = new Countdown(policy.clock());
        this.untilRetry = new Countdown(policy.clock());
    }

    boolean deleteValues() throws IOException {
        Boundary packed = packs.end();
        if (packed == null || packed.steps() == 0) {
            return packed == null;
        }
        for (int i = 0; i < packed.ends().size(); i++) {
            int shard = i;
            List<Version> replaced = new ArrayList<>();
            SequenceSet sequences = new SequenceSet();
            for (Version version : objects.versions(BucketObjects.valuesOf(shard), "", BucketObjects.PAGE)) {
                long end = BucketObjects.number(version.name());
                if (end <= packed.entries(shard)) {
                    replaced.add(version);
                    sequences.add(Math.max(0, end - 1));
                }
            }
            if (!replaced.isEmpty()) {
                if (packs.canReplace(packs.having(sequences, boundary -> boundary.entries(shard)))) {
                    objects.deleteValues(replaced);
                }
                return true;
            }
        }
        List<Version> replaced = replacedPacks(PackRange.VALUES, packs.listing());
        if (!replaced.isEmpty()) {
            objects.deleteValues(replaced);
            packs.list();
        }
        if (packs.damage() != null) {
            return true;
        }
        packs.cleaned();
        return false;
    }

    /**
     * Deletes outdated generations of the objects with the erasable values of recent steps. The upload of a crashed or
     * timed-out writer can arrive after an erasure has replaced the object, and so bring the erased value back.
     */
    void deleteLateValues(Point newest) throws IOException {
        Point earlier = objects.intactPointBelow(Math.max(0, newest.number() - RECENT_POINTS));
        for (int shard = 0; shard < newest.shards().size(); shard++) {
            String after = earlier == null
                    ? ""
                    : BucketObjects.valuesStem(shard, earlier.ends().get(shard).entries());
            Set<String> stems = new HashSet<>();
            for (Version version : objects.readableVersions(BucketObjects.valuesOf(shard), after, Integer.MAX_VALUE)) {
                if (!stems.add(BucketObjects.stem(version.name()))) {
                    objects.deleteOlder(BucketObjects.stem(version.name()));
                }
            }
        }
    }

    /**
     * Returns the unlocked object versions below {@code prefix} that a larger pack file or a higher generation
     * supersedes. Returns none if a superseding pack file fails its check.
     */
    private List<Version> replacedPacks(String prefix, PackListing listing) throws IOException {
        PackCatalog catalog = packs.catalog();
        List<PackRange> live = catalog.live();
        Set<PackRange> needed = new HashSet<>(live);
        List<Version> replaced = new ArrayList<>();
        for (Version version : listing.versions(prefix)) {
            PackRange range = PackRange.of(version.name());
            if (range == null
                    || rejectedPacks.contains(version)
                    || (needed.contains(range)
                            && version.name().compareTo(catalog.name(BucketObjects.stem(version.name()))) >= 0)
                    || !catalog.all().contains(range)
                    || (prefix.equals(PackRange.PACKS)
                            && !policy.hasOutlived(version, policy.packLock(range.interim())))) {
                continue;
            }
            if (!packs.canReplace(live.stream()
                    .filter(other -> other.from() < range.to() && range.from() < other.to())
                    .toList())) {
                return List.of();
            }
            replaced.add(version);
        }
        return Collections.unmodifiableList(replaced);
    }

    /**
     * Deletes steps, restore points and pack files that are superseded and whose locks should have expired. The bucket
     * rejects those with a longer lock, and a later pass retries them. Returns whether there may be more to do.
     */
    boolean deleteUnlocked() throws IOException {
        if (!untilNextPass.hasEnded()) {
            return false;
        }
        if (untilRetry.hasEnded()) {
            rejectedSteps.drain();
            rejectedPoints.drain();
            rejectedPacks.clear();
            untilRetry.start(BucketScrubber.READING_PERIOD);
        }
        Boundary old = oldEnd();
        if (old != null && (deletePoints(old) || deleteSteps(old))) {
            pages++;
            return true;
        }
        if (untilPackDeletion.hasEnded()) {
            rejectedPacks.addAll(
                    objects.bucket().deleteVersions(replacedPacks(PackRange.PACKS, new PackListing(objects, null))));
            untilPackDeletion.start(PACKS_PAUSE);
        }
        untilNextPass.start(PAUSE.plus(PAUSE_PER_PAGE.multipliedBy(pages)));
        lastStep = "";
        lastPoint = "";
        pages = 0;
        return true;
    }

    /** Returns the end of the newest pack file whose steps are old enough to be deleted, or null if there is none. */
    private @Nullable Boundary oldEnd() throws IOException {
        List<PackRange> live = packs.catalog().live();
        for (int i = live.size() - 1; i >= 0; i--) {
            PackHeader header = packs.bounds(live.get(i));
            if (header != null
                    && ages.isOlder(
                            packs.catalog().name(live.get(i).blocks()),
                            End.time(header.end().ends()),
                            BucketPolicy.STEP_LIFE)) {
                return header.end();
            }
        }
        return null;
    }

    /**
     * Deletes one page of the restore points before {@code old}, and returns whether there were any. The last point
     * before {@code old} is kept, because that point may be the backup's newest.
     */
    private boolean deletePoints(Boundary old) throws IOException {
        String kept = BucketObjects.pointName(Math.max(0, old.points() - 1));
        List<Version> page =
                objects.versions(BucketObjects.POINTS, Collections.max(List.of(kept, lastPoint)), BucketObjects.PAGE);
        page.removeIf(version -> version.name().compareTo(kept) <= 0);
        lastPoint = delete(page, BucketObjects::reversed, Boundary::points, rejectedPoints, lastPoint);
        return !page.isEmpty();
    }

    private boolean deleteSteps(Boundary old) throws IOException {
        String kept = BucketObjects.stepName(old.steps());
        List<Version> page = objects.versions(BucketObjects.STEPS, lastStep, BucketObjects.PAGE);
        page.removeIf(version -> version.name().compareTo(kept) >= 0);
        lastStep = delete(page, number -> number, Boundary::steps, rejectedSteps, lastStep);
        return !page.isEmpty();
    }

    /**
     * Deletes the unlocked versions in a page of steps or restore points, if the pack files that replace them match the
     * ledgers. Returns the name after which the listing continues.
     */
    private String delete(
            List<Version> page,
            LongUnaryOperator numbering,
            ToLongFunction<Boundary> measure,
            SequenceSet rejected,
            String last)
            throws IOException {
        List<Version> unlocked = new ArrayList<>();
        SequenceSet numbers = new SequenceSet();
        for (Version version : page) {
            long number = numbering.applyAsLong(BucketObjects.number(version.name()));
            if (policy.hasOutlived(version, policy.stepLock()) && !rejected.contains(number)) {
                unlocked.add(version);
                numbers.add(number);
            }
        }
        if (page.isEmpty() || !packs.canReplace(packs.having(numbers, measure))) {
            return last;
        }
        for (Version locked : objects.bucket().deleteVersions(unlocked)) {
            rejected.add(numbering.applyAsLong(BucketObjects.number(locked.name())));
        }
        return page.get(page.size() - 1).name();
    }
}
