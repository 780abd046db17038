package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.copies.BucketPolicy;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses and builds the next pack file. Packing, merging and repairing all read the blocks from the ledgers. From the
 * bucket they take only the restore points and the step boundaries.
 *
 * <p>Each method writes at most one pack file. A boolean result says whether there may be more to do.
 *
 * <p>Confined to the maintenance thread.
 */
final class PackWriter {
    private final BucketObjects objects;
    private final SourceLedgers ledgers;
    private final PackStore packs;
    private final BucketPolicy policy;
    private final ObjectAges ages;

    /** The first restore point after the pack files, cached because it gives the age of the oldest unpacked steps. */
    private @Nullable Point oldest;

    PackWriter(BucketObjects objects, SourceLedgers ledgers, PackStore packs, BucketPolicy policy) {
        this.objects = objects;
        this.ledgers = ledgers;
        this.packs = packs;
        this.policy = policy;
        this.ages = new ObjectAges(objects, policy);
    }

    /** Packs the steps after the last pack file, if their number or age has reached the policy's limit. */
    boolean packIfDue(Point newest) throws IOException {
        Boundary start = packs.end();
        if (start == null || start.steps() >= newest.steps()) {
            return start == null;
        }
        Point first = oldest;
        for (long next = start.points(); first == null || first.steps() <= start.steps(); next++) {
            long number = next;
            first = BucketObjects.ifIntact(() -> objects.point(number, LENGTH_MAX));
            if (first == null) {
                return pack(newest);
            }
        }
        oldest = first;
        return (newest.steps() - start.steps() >= policy.packSteps()
                        || ages.isOlder(BucketObjects.pointName(first.number()), first.time(), policy.packAge()))
                && pack(newest);
    }

    /** Writes one pack file of the steps after the last pack file. There must be at least one such step. */
    boolean pack(Point newest) throws IOException {
        Boundary start = packs.end();
        if (start != null) {
            write(walk(start, Boundary.after(newest), this::isFull));
        }
        return true;
    }

    private boolean isFull(PackBuilder pack) {
        return pack.size() >= policy.packBytes();
    }

    private void write(PackBuilder pack) throws IOException {
        pack.finish();
        packs.write(pack, pack.size() < policy.packBytes() / 2);
    }

    /**
     * Merges the first consecutive interim pack files into a final one, if their number or age has reached the policy's
     * limit, or a final pack file follows them.
     */
    boolean mergeIfDue() throws IOException {
        List<PackRange> rest = packs.catalog().live().stream()
                .dropWhile(range -> !range.interim())
                .toList();
        List<PackRange> run = rest.stream().takeWhile(PackRange::interim).toList();
        PackHeader first = run.isEmpty() ? null : packs.bounds(run.get(0));
        if (first == null) {
            return !run.isEmpty();
        }
        if (run.size() < policy.mergeCount()
                && run.size() == rest.size()
                && !ages.isOlder(
                        packs.catalog().name(run.get(0).blocks()),
                        End.time(first.end().ends()),
                        BucketPolicy.MERGE_AGE)) {
            return false;
        }
        PackBuilder pack = new PackBuilder(ledgers, first.start());
        for (int i = 0; i < run.size() && !isFull(pack); i++) {
            PackHeader header = packs.header(run.get(i));
            if (header == null) {
                return true;
            }
            pack.add(header);
        }
        packs.write(pack, false);
        return true;
    }

    /** Rebuilds the first pack file that is corrupt or missing. */
    void repair(Point newest) throws IOException {
        List<PackRange> live = packs.list().live();
        for (int i = 0; i < live.size(); i++) {
            PackRange range = live.get(i);
            boolean gap = range.from() > (i == 0 ? 0 : live.get(i - 1).to());
            if (gap || packs.isDamaged(range)) {
                packs.check(range); // Check both objects of the pack file, because the other one may be corrupt too.
                PackHeader header = gap ? null : packs.header(range);
                if (header != null) {
                    PackBuilder pack = new PackBuilder(ledgers, header.start());
                    pack.add(header);
                    packs.write(pack, range.interim());
                } else {
                    repairFromNeighbours(live, i, gap, newest);
                }
                return;
            }
        }
    }

    /**
     * Fills the gap before the pack file at {@code index}, or rebuilds that pack file if its header is lost. The
     * boundaries come from the neighbouring pack files.
     */
    private void repairFromNeighbours(List<PackRange> live, int index, boolean gap, Point newest) throws IOException {
        PackHeader before = index == 0 ? null : packs.bounds(live.get(index - 1));
        if (index > 0 && before == null) {
            return;
        }
        PackRange range = live.get(index);
        long to = gap ? range.from() : range.to();
        PackHeader after = null;
        for (int i = index; i < live.size() && after == null; i++) {
            after = live.get(i).from() < to ? null : packs.bounds(live.get(i));
        }
        Boundary start = before == null ? Boundary.first(ledgers.count()) : before.end();
        Boundary limit = after == null ? Boundary.after(newest) : after.start();
        if (gap) {
            write(walk(start, limit, pack -> pack.end().steps() >= to || isFull(pack)));
        } else if (start.steps() == range.from() && limit.steps() >= to) {
            packs.write(walk(start, limit, pack -> pack.end().steps() >= to), range.interim());
        } else {
            throw new IOException(objects.url() + "/" + packs.catalog().name(range.blocks())
                    + " is damaged, and does not fit between the other packs. Delete it and its values");
        }
    }

    /**
     * Builds a pack file from {@code start} towards {@code limit}, until {@code enough} holds. It advances by restore
     * points, and by single steps where the points are further apart.
     */
    private PackBuilder walk(Boundary start, Boundary limit, Predicate<PackBuilder> enough) throws IOException {
        PackBuilder pack = new PackBuilder(ledgers, start);
        Predicate<PackBuilder> ends = enough.and(built -> built.end().steps() > start.steps());
        try (ObjectPrefetcher<Point> points = new ObjectPrefetcher<>(objects::point, point -> 0)) {
            for (long next = start.points(); next < limit.points(); ) {
                long number = next;
                Point point = BucketObjects.ifIntact(() -> points.get(number, limit.points()));
                next = point == null ? objects.nextPoint(number + 1, limit.points()) : number + 1;
                if (point != null
                        && pack.canReach(Boundary.after(point))
                        && point.steps() <= limit.steps()
                        && End.isWithin(point.ends(), limit.ends())) {
                    if (!approach(pack, Boundary.after(point), ends)) {
                        return pack;
                    }
                    pack.add(point);
                }
            }
        }
        if (approach(pack, limit, ends)) {
            pack.add(limit);
        }
        return pack;
    }

    /**
     * Extends the pack file step by step, until only one step is left before {@code target}. From a corrupt step on,
     * new step boundaries are chosen.
     *
     * @return whether the caller may add that last step; false if the pack file is large enough
     */
    private boolean approach(PackBuilder pack, Boundary target, Predicate<PackBuilder> enough) throws IOException {
        boolean intact = true;
        while (pack.end().steps() + 1 < target.steps() && !enough.test(pack)) {
            Boundary at = pack.end();
            Step step = intact ? BucketObjects.ifIntact(() -> objects.step(at.steps(), LENGTH_MAX)) : null;
            List<End> ends = step == null ? null : step.endsAfter(at.ends());
            if (ends == null || !End.isWithin(ends, target.ends())) {
                intact = false;
                ends = ledgers.read(at.ends(), SourceLedgers.sizes(target.ends()), BucketWriter.STEP_BYTES)
                        .ends();
            }
            pack.add(new Boundary(at.steps() + 1, at.points(), ends));
        }
        return pack.end().steps() == target.steps() || !enough.test(pack);
    }
}
