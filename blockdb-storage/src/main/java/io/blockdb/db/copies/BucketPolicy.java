package io.blockdb.db.copies;

import io.blockdb.bucket.Bucket.Version;
import io.blockdb.io.Environment;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * The durations and sizes that govern the object locks and pack files of a continuous backup.
 *
 * @param lock the duration of a final pack file's S3 object lock, or zero for no locks
 * @param clock the wall clock
 * @param monotonicClock measures the expiry of a lease, which a step of the wall clock must not shorten
 * @param packSteps the number of backup steps that triggers a pack file, whatever their age
 * @param packBytes the size in bytes at which a pack file is full
 * @param mergeCount the number of interim pack files that triggers a merge, whatever their age
 * @param listedPacks the most pack files that are listed at once. A larger backup is listed in slices
 */
public record BucketPolicy(
        Duration lock,
        InstantSource clock,
        InstantSource monotonicClock,
        int packSteps,
        int packBytes,
        int mergeCount,
        int listedPacks) {
    /**
     * How long backup steps and restore points are kept although a pack file replaces them. During that time, a sharded
     * database can be restored to each of those points. A pack file keeps only some of them.
     */
    public static final Duration STEP_LIFE = Duration.ofDays(1);

    /** The age at which interim pack files are merged, even if there are few. */
    public static final Duration MERGE_AGE = Duration.ofDays(7);

    private static final int LISTING_PAGE = 1000;

    /**
     * Creates a policy that uses {@code clock} as both the wall clock and the monotonic clock. Sets {@code listedPacks}
     * to 1,000, the size of one page of an S3 listing.
     */
    public BucketPolicy(Duration lock, InstantSource clock, int packSteps, int packBytes, int mergeCount) {
        this(lock, clock, packSteps, packBytes, mergeCount, LISTING_PAGE);
    }

    /** Creates a policy that uses one clock as both the wall clock and the monotonic clock. */
    public BucketPolicy(
            Duration lock, InstantSource clock, int packSteps, int packBytes, int mergeCount, int listedPacks) {
        this(lock, clock, clock, packSteps, packBytes, mergeCount, listedPacks);
    }

    /**
     * Returns the policy that a server uses. A pack file is built in memory, so pack files are smaller if the heap is
     * small.
     */
    public static BucketPolicy of(Duration lock) {
        return of(lock, Environment.system().clock());
    }

    /** Returns the policy that a server uses, with the given clock instead of the system's. */
    public static BucketPolicy of(Duration lock, Environment.Clock clock) {
        long packBytes = Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 16);
        return new BucketPolicy(
                lock,
                () -> Instant.ofEpochMilli(clock.micros() / 1000),
                clock.steady(),
                1000,
                (int) packBytes,
                48,
                LISTING_PAGE);
    }

    public Duration stepLock() {
        return min(lock, STEP_LIFE);
    }

    public Duration packLock(boolean interim) {
        return interim ? min(lock, MERGE_AGE.multipliedBy(2)) : lock;
    }

    /** Returns the expiry of an object lock of the given duration that begins now, or null if the duration is zero. */
    public @Nullable Instant until(Duration time) {
        return time.isZero() ? null : clock.instant().plus(time);
    }

    /** Returns the age at which backup steps are packed, which is well before their locks expire. */
    public Duration packAge() {
        return lock.isZero() ? Duration.ofHours(1) : min(lock.dividedBy(4), Duration.ofHours(1));
    }

    /**
     * Returns whether an object version is older than the lock with which it was written, so that it should be
     * deletable. Always true in a directory, which has no locks.
     */
    public boolean hasOutlived(Version version, Duration firstLock) {
        Instant written = version.time();
        return written == null || firstLock.isZero() || written.plus(firstLock).isBefore(clock.instant());
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
