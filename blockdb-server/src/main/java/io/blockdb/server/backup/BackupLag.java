package io.blockdb.server.backup;

import io.blockdb.io.Environment;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The backup lag that a server reports: an upper bound of the age of the oldest write that the continuous backup lacks.
 *
 * <p>The lag is the time since the backup was last known to be complete. The leader learns that time from its own
 * uploads, and a follower from the leader. The time is saved once a minute, so neither a restart nor an election resets
 * the lag. Without a saved time, everything since the ledger's first block counts as missing until the end of the
 * backup has been read.
 *
 * <p>Thread-safe.
 */
final class BackupLag {
    private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

    private final Environment.Clock clock;
    private final BackupStatusFile file;

    /** The time of the monotonic clock, in nanoseconds, before which all acknowledged writes are in the backup. */
    private volatile long completeNanos;

    /**
     * Whether {@link #completeNanos} is only an assumption, to be replaced by the time of the ledger's first block or
     * of the backup's newest block.
     */
    private boolean assumed;

    private volatile @Nullable Long savedNanos;

    /**
     * Initialises the lag from the saved time.
     *
     * @param continued whether the data directory has used this backup before, so that the saved time refers to it
     */
    BackupLag(Environment.Clock clock, BackupStatusFile file, boolean continued) {
        this.clock = clock;
        this.file = file;
        this.completeNanos = clock.nanos();
        Instant saved = file.completeAt();
        assumed = saved == null || !setFromWallClock(saved) || !continued;
    }

    /**
     * Sets {@link #completeNanos} from a wall-clock time. Returns false, and changes nothing, if that time is in the
     * future, as after the clock was set back.
     */
    private boolean setFromWallClock(Instant time) {
        Duration age = Duration.between(time, clock.instant());
        if (!age.isNegative()) {
            completeNanos = clock.nanos() - Math.min(TimeUnit.NANOSECONDS.convert(age), Long.MAX_VALUE / 2);
        }
        return !age.isNegative();
    }

    private static Instant instantOf(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }

    Duration get() {
        return Duration.ofNanos(clock.nanos() - completeNanos);
    }

    /**
     * Assumes that the backup lacks everything since the timestamp of the ledger's first block, unless a better bound
     * is known.
     *
     * @param micros that timestamp, in microseconds since the epoch
     */
    synchronized void recordFirstBlock(long micros) {
        if (assumed) {
            setFromWallClock(instantOf(micros));
        }
    }

    /** Resets the lag when a new backup begins, because the earlier bound refers to another backup. */
    synchronized void recordEmptyBackup(long firstBlockMicros) {
        assumed = true;
        recordFirstBlock(firstBlockMicros);
        savedNanos = null;
    }

    /** Assumes that the backup is complete up to the timestamp of its newest block, unless a better bound is known. */
    synchronized void recordBackupEnd(long micros) {
        if (assumed) {
            assumed = !setFromWallClock(instantOf(micros));
        }
    }

    /** Records that the backup has all writes that were acknowledged before the given time of the monotonic clock. */
    synchronized void recordComplete(long nanos) {
        completeNanos = nanos;
        assumed = false;
    }

    void saveIfDue() {
        Long saved = savedNanos;
        if (saved == null || clock.nanos() - saved >= SAVE_INTERVAL.toNanos()) {
            save();
        }
    }

    void save() {
        savedNanos = clock.nanos();
        file.saveCompleteAt(clock.instant().minus(get()));
    }
}
