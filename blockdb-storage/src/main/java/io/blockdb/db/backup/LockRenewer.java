package io.blockdb.db.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Bucket.Version;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.copies.BucketPolicy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Renews the S3 object locks of the objects that a restore needs. Each kind of object is renewed after a third of its
 * lock duration. Pack files and timestamps are also renewed after each start, because the configured duration may have
 * changed.
 *
 * <p>Confined to the maintenance thread.
 */
final class LockRenewer {
    private final BucketObjects objects;
    private final BucketWriter writer;
    private final PackStore packs;
    private final BucketStamps stamps;
    private final BucketPolicy policy;
    private final LockWatch watch;
    private final Countdown untilFinalRenewal;
    private final Countdown untilInterimRenewal;
    private final Countdown untilStepRenewal;
    private final Queue<String> due = new ArrayDeque<>();
    private Duration lockDuration = Duration.ZERO;

    /** The step number at which the pack files ended when packing was last seen to lag; -1 while packing keeps up. */
    private long stalledAt = -1;

    LockRenewer(
            BucketObjects objects,
            BucketWriter writer,
            PackStore packs,
            BucketStamps stamps,
            BucketPolicy policy,
            LockWatch watch) {
        this.watch = watch;
        this.objects = objects;
        this.writer = writer;
        this.packs = packs;
        this.stamps = stamps;
        this.policy = policy;
        this.untilFinalRenewal = new Countdown(policy.clock());
        this.untilInterimRenewal = new Countdown(policy.clock());
        this.untilStepRenewal = new Countdown(policy.clock());
    }

    /**
     * Renews a batch of the locks that are due or, if none are, lets {@link LockWatch} check some. Returns whether
     * there may be more to do.
     */
    boolean renewSome(Point newest) throws IOException {
        if (policy.lock().isZero()) {
            return false;
        }
        if (due.isEmpty() && !findDue(newest)) {
            return watch.readSome(newest);
        }
        for (int i = 0; i < LockWatch.AT_ONCE && !due.isEmpty(); i++) {
            String name = due.remove();
            try {
                renew(name);
                watch.renewed(name);
            } catch (IOException e) {
                due.add(name); // Retry this object last, so that it does not block the others.
                throw e;
            }
        }
        return true;
    }

    private void renew(String name) throws IOException {
        Instant until = policy.clock().instant().plus(lockDuration);
        try {
            objects.bucket().renewLock(name, null, until);
        } catch (Bucket.RefusedException rejection) {
            // Ignore the rejection if the object is lost, because a repair uploads it again. Also ignore it for an
            // unbundled timestamp that may already have a longer lock, because a lock cannot be shortened.
            for (Version version : objects.versions(name)) {
                boolean longer = name.startsWith(Inventory.ANCHORS)
                        && !policy.hasOutlived(version, policy.lock().minus(lockDuration));
                if (version.latest() && !version.deleteMarker() && !longer) {
                    throw rejection;
                }
            }
        }
    }

    private boolean findDue(Point newest) throws IOException {
        long end = writer.hasShortLocks() ? -1 : packs.catalog().end();
        if (end < 0 || end != stalledAt) {
            stalledAt = end;
            untilStepRenewal.start(policy.packAge());
        }
        if (untilFinalRenewal.hasEnded() || untilInterimRenewal.hasEnded()) {
            boolean interim = !untilFinalRenewal.hasEnded();
            PackCatalog catalog = packs.catalog();
            lockDuration = policy.packLock(interim);
            due.addAll(interim ? stamps.looseNames() : stamps.bundleNames());
            catalog.live().stream()
                    .filter(range -> range.interim() == interim)
                    .forEach(range -> due.add(catalog.name(range.blocks())));
            (interim ? untilInterimRenewal : untilFinalRenewal).start(lockDuration.dividedBy(3));
            return true;
        }
        boolean neverPacked = newest.version() == BucketFormat.PLAIN && newest.steps() > LockWatch.STEPS_MAX;
        Boundary packed = untilStepRenewal.hasEnded() && !neverPacked ? packs.end() : null;
        if (packed != null) {
            // Packing lags, so the steps are needed for longer than their short locks last.
            lockDuration = policy.lock();
            due.addAll(LockWatch.unpacked(packed, newest));
            untilStepRenewal.start(lockDuration.dividedBy(3));
        }
        return packed != null;
    }
}
