package io.blockdb.db.copies;

import io.blockdb.bucket.Bucket;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * All work on a continuous backup other than uploading new blocks. It runs on its own thread, so that uploads continue
 * meanwhile. {@link #erase}, {@link #renewLocks} and {@link #pack} each do a small amount of work, and return whether
 * there may be more to do immediately.
 *
 * <p>It keeps no state that the next writer cannot recover from the bucket after a crash.
 *
 * <p>Those three methods are confined to one thread. Any thread may call {@link #copyFiles} and the methods that report
 * problems.
 */
public abstract class BucketMaintenance {
    /**
     * Removes some erased values from the backup, and returns whether there may be more to do.
     *
     * @param hurry whether a caller is waiting, so that erasures are not delayed for batching
     */
    public abstract boolean erase(boolean hurry) throws IOException;

    /**
     * Renews some of the S3 object locks that are due, or reads their expiry. Returns whether there may be more to do.
     */
    public abstract boolean renewLocks() throws IOException;

    /**
     * Does the most urgent piece of work, in this order: repairing, writing pack files, scrubbing, and deleting
     * superseded objects. Returns whether there may be more to do.
     */
    public abstract boolean pack(Bucket dataDirectory) throws IOException;

    /**
     * Uploads the new RFC 3161 timestamps in a server's data directory, and its lists of members and of former backups.
     */
    public abstract void copyFiles(Bucket dataDirectory) throws IOException;

    /**
     * Lists the backup steps that are not yet in a pack file, and returns whether none is missing. If this process
     * writes the backup, a missing step is also reported by {@link #damage}. Any thread may call this.
     */
    public abstract boolean hasAllSteps() throws IOException;

    /** Describes a missing or corrupt object that is not yet repaired, or returns null if none is known. */
    public abstract @Nullable String damage();

    /**
     * Returns the earliest lock expiry that the bucket reports for the objects that a restore needs. That is the epoch
     * if one of them has no lock, and null if it is not known.
     */
    public abstract @Nullable Instant lockedUntil();

    /**
     * Describes an object that a restore needs, and that can be deleted although object locks are configured. Returns
     * null if none is known.
     */
    public abstract @Nullable String unlocked();

    /**
     * Describes an object in an archive storage class that may still contain an erased value, or returns null if there
     * is none.
     */
    public abstract @Nullable String archived();

    /**
     * Returns why the bucket has failed its self-test, or null if it has not failed. A new backup could not be begun in
     * such a bucket.
     */
    public abstract @Nullable String unfit();

    /** Returns why the backup continues without writing pack files, or null if nothing prevents them. */
    public abstract @Nullable String packsBlocked();

    /** Returns why the newest restore point lacks signatures, or null if it has them all. */
    public abstract @Nullable String unsigned();
}
