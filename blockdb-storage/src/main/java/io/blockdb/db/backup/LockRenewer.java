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
 * Renews the locks of the objects that a restore needs. It renews each kind after a third of its lock, and once after
 * each start, because the setting may have changed.
 *
 * <p>Threading: one thread.
 */
final class LockRenewer {
    private final BucketObjects objects;
    private final BucketWriter writer;
    private final PackStore packs;
    private final BucketStamps stamps;
    private final BucketPolicy policy;
    private final LockWatch watch;
    private final Countdown finalPause;
    private final Countdown interimPause;
    private final Countdown stepsPause;
    private final Queue<String> due = new ArrayDeque<>();
    private Duration lock = Duration.ZERO;

    /** Where the packs ended when they were last seen behind; -1 while they keep up. */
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
        this.finalPause = new Countdown(policy.clock());
        this.interimPause = new Countdown(policy.clock());
        this.stepsPause = new Countdown(policy.clock());
    }

    /** Returns whether there may be more to do. */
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
                due.add(name); // One object must not hold up the others.
                throw e;
            }
        }
        return true;
    }

    private void renew(String name) throws IOException {
        Instant until = policy.clock().instant().plus(lock);
        try {
            objects.bucket().renewLock(name, null, until);
        } catch (Bucket.RefusedException refused) {
            // A lost object is written again. A loose time stamp may have the full lock, which cannot be shortened.
            for (Version version : objects.versions(name)) {
                boolean longer = name.startsWith(Inventory.ANCHORS)
                        && !policy.hasOutlived(version, policy.lock().minus(lock));
                if (version.latest() && !version.deleteMarker() && !longer) {
                    throw refused;
                }
            }
        }
    }

    private boolean findDue(Point newest) throws IOException {
        long end = writer.hasShortLocks() ? -1 : packs.catalog().end();
        if (end < 0 || end != stalledAt) {
            stalledAt = end;
            stepsPause.start(policy.packAge());
        }
        if (finalPause.hasEnded() || interimPause.hasEnded()) {
            boolean interim = !finalPause.hasEnded();
            PackCatalog catalog = packs.catalog();
            lock = policy.packLock(interim);
            due.addAll(interim ? stamps.looseNames() : stamps.bundleNames());
            catalog.live().stream()
                    .filter(range -> range.interim() == interim)
                    .forEach(range -> due.add(catalog.name(range.blocks())));
            (interim ? interimPause : finalPause).start(lock.dividedBy(3));
            return true;
        }
        boolean neverPacked = newest.version() == BucketFormat.PLAIN && newest.steps() > LockWatch.STEPS_MAX;
        Boundary packed = stepsPause.hasEnded() && !neverPacked ? packs.end() : null;
        if (packed != null) {
            // Packing does not keep up, so the steps are needed for longer than they were locked.
            lock = policy.lock();
            due.addAll(LockWatch.unpacked(packed, newest));
            stepsPause.start(lock.dividedBy(3));
        }
        return packed != null;
    }
}
