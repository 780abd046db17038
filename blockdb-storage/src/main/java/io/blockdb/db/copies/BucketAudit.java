package io.blockdb.db.copies;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BucketReport;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.copies.BucketFormat.End;
import io.blockdb.db.copies.BucketFormat.Point;
import io.blockdb.db.copies.BucketFormat.Step;
import io.blockdb.db.copies.BucketFormat.Values;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.CheckpointVerifier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads a continuous backup once, from its first block to its newest restore point, and proves it.
 *
 * <p>Threading: one thread.
 */
public final class BucketAudit {
    private final BucketObjects objects;
    private final List<CheckpointVerifier> trusted;
    private final CopyProgress progress;
    private final List<BucketLedgerVerifier> ledgers = new ArrayList<>();

    /** Takes blocks whose hashes are right. Their checkpoint is checked at the end. */
    interface Receiver {
        void take(int shard, LedgerBlock block, Values values) throws IOException;
    }

    /** Names the restore points that must be compared with the steps, in order. */
    interface RestorePointSource {
        /** Returns null if no more come before {@code newest}. */
        @Nullable
        Point next(Point newest) throws IOException;
    }

    private record LoadedStep(Step step, List<Values> values, int bytes) {}

    public BucketAudit(BucketObjects objects, List<CheckpointVerifier> trusted, CopyProgress progress) {
        this.objects = objects;
        this.trusted = trusted;
        this.progress = progress;
    }

    /** As {@code ContinuousBackup.verify}. */
    public BucketReport verify() throws IOException {
        try (ObjectPrefetcher<Point> points = new ObjectPrefetcher<>(objects::point, point -> 0)) {
            BucketReport read = read(
                    newest(),
                    newest -> points.position() < newest.number() ? points.next(newest.number()) : null,
                    (shard, block, values) -> {});
            return new BucketReport(
                    read.ledgers(),
                    read.time(),
                    read.bytes(),
                    0,
                    0,
                    read.unfinished(),
                    read.erasedKept(),
                    objects.oldValues());
        } catch (CorruptionException e) {
            throw refused(e);
        }
    }

    BackupRefusedException refused(CorruptionException damage) {
        return new BackupRefusedException(objects.url() + " cannot be proved: " + damage.getMessage(), damage);
    }

    Point newest() throws IOException {
        Point newest = objects.newestPoint();
        if (newest == null) {
            throw new BackupRefusedException(objects.url()
                    + (objects.isMarked()
                            ? " has no restore point: the first upload has not finished"
                            : " is not a continuous backup"));
        }
        return newest;
    }

    /** Reads up to a point. Goes on to a newer one if a server has removed an erased value meanwhile. */
    BucketReport read(Point first, RestorePointSource older, Receiver receiver) throws IOException {
        first.shards().forEach(shard -> ledgers.add(new BucketLedgerVerifier()));
        Point goal = first;
        try (ObjectPrefetcher<LoadedStep> steps = new ObjectPrefetcher<>(this::load, LoadedStep::bytes)) {
            while (true) {
                requireShards(goal.shards().size(), "points/");
                for (int shard = 0; shard < ledgers.size(); shard++) {
                    ledgers.get(shard).expect(goal.shards().get(shard).checkpoint());
                }
                for (Point point; (point = older.next(goal)) != null; ) {
                    readTo(point, goal, steps, receiver);
                }
                readTo(goal, goal, steps, receiver);
                boolean explained = ledgers.stream()
                        .allMatch(ledger -> ledger.erasures().unexplained().isEmpty());
                Point newer = explained ? goal : newest();
                if (newer.number() <= goal.number()) {
                    break;
                }
                goal = newer;
            }
        }
        List<RestoreReport> reports = new ArrayList<>();
        long kept = 0;
        for (BucketLedgerVerifier ledger : ledgers) {
            reports.add(ledger.prove(trusted));
            kept += ledger.erasures().kept().size();
        }
        return new BucketReport(
                reports, goal.time(), objects.bytesRead(), 0, 0, objects.hasStep(goal.steps()), kept, 0);
    }

    private void readTo(Point point, Point goal, ObjectPrefetcher<LoadedStep> steps, Receiver receiver)
            throws IOException {
        while (steps.position() < Math.min(point.steps(), goal.steps())) {
            LoadedStep next = steps.next(goal.steps());
            requireShards(next.values.size(), "steps/");
            for (int shard = 0; shard < ledgers.size(); shard++) {
                ledgers.get(shard).add(next.step.shards().get(shard), next.values.get(shard));
                for (LedgerBlock block : next.step.shards().get(shard)) {
                    receiver.take(shard, block, next.values.get(shard));
                }
            }
            progress.done(steps.position(), goal.steps());
        }
        requireShards(point.shards().size(), "points/");
        for (int shard = 0; shard < ledgers.size(); shard++) {
            if (!ledgers.get(shard).isAt(point.shards().get(shard))) {
                throw new CorruptionException(
                        "points/",
                        0,
                        0,
                        "restore point " + point.number() + " does not describe the blocks of shard " + shard
                                + ": expected " + point.ends().get(shard) + " with the root of its checkpoint, found "
                                + ledgers.get(shard).end());
            }
        }
    }

    private void requireShards(int found, String where) throws CorruptionException {
        if (found != ledgers.size()) {
            throw new CorruptionException(where, 0, 0, "expected " + ledgers.size() + " ledgers, found " + found);
        }
    }

    private LoadedStep load(long number, int limit) throws IOException {
        Step step = objects.step(number, limit);
        List<Values> all = new ArrayList<>();
        int valueBytes = 0;
        for (List<LedgerBlock> blocks : step.shards()) {
            Values values = new Values(0, new TreeMap<>());
            if (BucketWriter.hasErasable(blocks)) {
                long end = End.after(blocks.get(blocks.size() - 1)).entries();
                values = objects.values(all.size(), end, limit - valueBytes);
                if (values == null) {
                    throw BucketObjects.missingValues(all.size(), end);
                }
            }
            valueBytes += values.bytes();
            all.add(values);
        }
        return new LoadedStep(step, all, step.bytes() + valueBytes);
    }
}
