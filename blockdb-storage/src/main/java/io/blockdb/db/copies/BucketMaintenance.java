package io.blockdb.db.copies;

import io.blockdb.bucket.Bucket;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * All work on a continuous backup beside the upload of new blocks. It runs in a thread of its own, so uploads go on.
 * Each method does a small piece, and returns whether there may be more to do at once.
 *
 * <p>Crashes: it keeps nothing that a listing does not tell the next writer.
 *
 * <p>Threading: one thread does the work. Any thread may copy stamps, and ask for problems.
 */
public abstract class BucketMaintenance {
    /**
     * Removes erased values.
     *
     * @param hurry whether somebody waits for it
     */
    public abstract boolean erase(boolean hurry) throws IOException;

    /** Renews locks, and reads when they end. */
    public abstract boolean renewLocks() throws IOException;

    /** Repairs, packs, checks and deletes, in this order of urgency. */
    public abstract boolean pack(Bucket dataDirectory) throws IOException;

    /** Copies the new time stamps of a server's data directory, and its lists of members and of former backups. */
    public abstract void copyFiles(Bucket dataDirectory) throws IOException;

    /**
     * Lists the uploads that are not yet packed, and returns whether none is missing. A missing one becomes
     * {@link #damage}, if this process writes the backup. Any thread may call it.
     */
    public abstract boolean hasAllSteps() throws IOException;

    /** An object that is lost or damaged and not yet written again, or null. */
    public abstract @Nullable String damage();

    /**
     * The earliest end of a lock that a restore needs, as the bucket states it: the epoch for none, null if unknown.
     */
    public abstract @Nullable Instant lockedUntil();

    /** Names an object that a restore needs and that can be deleted although locks are asked for; or null. */
    public abstract @Nullable String unlocked();

    /** Names an archived object that may still have an erased value, or null. */
    public abstract @Nullable String archived();

    /** Why the bucket would not be accepted for a new backup, or null. */
    public abstract @Nullable String unfit();

    /** Why the backup goes on without packs, or null. */
    public abstract @Nullable String packsBlocked();

    /** Why the newest restore point lacks signatures, or null. */
    public abstract @Nullable String unsigned();
}
