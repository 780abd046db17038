package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.copies.BucketAudit;
import io.blockdb.db.copies.BucketObjects;
import io.blockdb.db.copies.BucketRestore;
import io.blockdb.db.copies.BucketWriter;
import io.blockdb.db.copies.TimeStampCopier;
import io.blockdb.proof.CheckpointVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes, checks and restores a backup that grows in a bucket. An instance writes. Several may write the same ledgers
 * to one bucket, as an old and a new leader do.
 *
 * <p>A {@link BackupRefusedException} says that the bucket cannot take this backup, or fails a check. After any other
 * failure, call again.
 *
 * <p>Threading: one thread at a time.
 *
 * @hidden
 */
@Internal
public final class ContinuousBackup {
    private final BucketWriter writer;
    private final TimeStampCopier stamps;

    /**
     * Sends nothing yet.
     *
     * @param lock how long nobody can delete a new object, unless it has erasable values; or zero
     * @param shards one for each ledger
     */
    public ContinuousBackup(Bucket bucket, Duration lock, List<BackupShard> shards, BackupSource.Cuts cuts) {
        this.writer = new BucketWriter(new BucketObjects(bucket, lock), shards, cuts);
        this.stamps = new TimeStampCopier(bucket, lock);
    }

    /**
     * Takes a cut, and copies what the bucket lacks of it. After the first call it sends nothing if nothing is new.
     *
     * @return whether the cut can be restored. If not, a value was erased after it, and a later cut is needed
     */
    public boolean copy() throws IOException {
        return writer.copy();
    }

    /** Removes from the bucket the values whose erasures {@link #copy} has copied. */
    public void erase() throws IOException {
        writer.erase();
    }

    /** Copies the new time stamps of a server's data directory. Call it only after {@link #copy} has succeeded. */
    public void copyStamps(Bucket dataDirectory) throws IOException {
        stamps.copyAll(dataDirectory);
    }

    /** How many values {@link #erase} has yet to remove. */
    public long erasuresLeft() {
        return writer.erasuresLeft();
    }

    /** Makes the next {@link #copy} read where the bucket ends, because another writer may have been at work. */
    public void forget() {
        writer.forget();
    }

    /** Reads how far another writer is, for {@link #erasedBelow}. Writes nothing. */
    public void follow() throws IOException {
        writer.follow();
    }

    /** By shard: the erasures with a smaller sequence have reached the bucket. Empty if nothing is known. */
    public List<Long> erasedBelow() {
        return writer.erasedBelow();
    }

    /** Whether a bucket has a continuous backup. */
    public static boolean isIn(Bucket bucket) throws IOException {
        return new BucketObjects(bucket, Duration.ZERO).isMarked();
    }

    /**
     * Reads and checks the whole backup.
     *
     * @param trusted a verifier for each ledger; or none, to trust the keys that the ledgers name
     * @param progress counts objects
     */
    public static BucketReport verify(Bucket bucket, List<CheckpointVerifier> trusted, CopyProgress progress)
            throws IOException {
        return new BucketAudit(new BucketObjects(bucket, Duration.ZERO), trusted, progress).verify();
    }

    /**
     * Checks the backup as {@link #verify} does, and creates a data directory from it. With a height or a time, the
     * directory is read-only if it lacks blocks of the backup.
     *
     * @param height of the last block to restore, or null. Not with shards
     * @param time no later block is restored, or null; in microseconds since the Unix epoch
     */
    public static BucketReport restore(
            Bucket bucket,
            Path directory,
            Options options,
            List<CheckpointVerifier> trusted,
            @Nullable Long height,
            @Nullable Long time,
            CopyProgress progress)
            throws IOException {
        BucketObjects objects = new BucketObjects(bucket, Duration.ZERO);
        return new BucketRestore(objects, directory, options, ContinuousBackup::openOnce)
                .run(new BucketAudit(objects, trusted, progress), height, time);
    }

    private static BucketRestore.ShardState openOnce(Path directory, Options options) throws IOException {
        try (BlockDb db = BlockDb.open(directory, options)) {
            return new BucketRestore.ShardState(db.shard().layout(), db.shard().open(db.snapshot()));
        }
    }
}
