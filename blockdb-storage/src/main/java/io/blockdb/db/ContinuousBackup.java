package io.blockdb.db;

import io.blockdb.access.Principal;
import io.blockdb.base.Internal;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.backup.BucketAudit;
import io.blockdb.db.backup.BucketBreakList;
import io.blockdb.db.backup.BucketComparison;
import io.blockdb.db.backup.BucketCopyList;
import io.blockdb.db.backup.BucketEndReader;
import io.blockdb.db.backup.BucketMaintainer;
import io.blockdb.db.backup.BucketObjects;
import io.blockdb.db.backup.BucketWriter;
import io.blockdb.db.backup.MissingBackupKeys;
import io.blockdb.db.backup.SourceLedgers;
import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.copies.BucketMaintenance;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.db.copies.CopyList;
import io.blockdb.db.restore.BucketRestore;
import io.blockdb.proof.CheckpointVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes, checks and restores a backup that grows in a bucket. An instance writes. Several may write the same ledgers
 * to one bucket, as an old and a new leader do.
 *
 * <p>A {@link BackupRefusedException} says that the bucket cannot take this backup, or fails a check. After any other
 * failure, call again.
 *
 * <p>Threading: one thread at a time, and a second one for {@link #maintenance}.
 *
 * @hidden
 */
@Internal
public final class ContinuousBackup {
    private final BucketObjects destination;
    private final BucketWriter writer;
    private final BucketMaintenance maintenance;
    private final BucketCopyList copies;
    private final BucketBreakList breaks;

    /**
     * Sends nothing yet.
     *
     * @param lock how long nobody can delete a new object, unless it has erasable values; or zero
     * @param shards one for each ledger
     */
    public ContinuousBackup(Bucket bucket, Duration lock, List<BackupShard> shards, BackupSource.Cuts cuts) {
        this(bucket, BucketPolicy.of(lock), () -> "an embedded database", shards, cuts);
    }

    /** Likewise, for a writer that has a name of its own. */
    public ContinuousBackup(
            Bucket bucket, BucketPolicy policy, BackupHost host, List<BackupShard> shards, BackupSource.Cuts cuts) {
        this(bucket, BackupEncryption.NONE, policy, host, shards, cuts);
    }

    /** Likewise, for a backup that may be encrypted. */
    public ContinuousBackup(
            Bucket bucket,
            BackupEncryption keys,
            BucketPolicy policy,
            BackupHost host,
            List<BackupShard> shards,
            BackupSource.Cuts cuts) {
        this.destination = BucketObjects.forWriting(bucket, keys);
        BucketObjects objects = destination.whileBackupExists();
        SourceLedgers ledgers = new SourceLedgers(shards, cuts, bucket.url());
        this.writer = new BucketWriter(destination, objects, ledgers, policy, host);
        this.copies = new BucketCopyList(objects, policy.clock());
        this.breaks = new BucketBreakList(objects, policy.clock());
        this.maintenance = new BucketMaintainer(objects, ledgers, writer, policy, host);
    }

    /**
     * Packs, repairs and erases beside {@link #copy}. It does nothing before the first copy, or after {@link #forget}.
     */
    public BucketMaintenance maintenance() {
        return maintenance;
    }

    /** Takes or renews the lease, and looks for the newest restore point, when these are due. */
    public void watch() throws IOException {
        writer.watch();
    }

    /** Renews the lease if this writer holds it. Any thread may call it, so that the lease outlasts a slow upload. */
    public void keepLease() throws IOException {
        writer.keepLease();
    }

    /** As {@link #isIn}. */
    public boolean exists() throws IOException {
        return destination.isBackup();
    }

    /** Throws if this writer could not read the newest objects, because its key is missing or wrong. Writes nothing. */
    public void requireKey() throws IOException {
        writer.requireKey();
    }

    /** Lets another writer begin at once. */
    public void release() throws IOException {
        writer.release();
    }

    /**
     * Takes a cut, and copies what the bucket lacks of it. If nothing is new, it does only what {@link #watch} does.
     *
     * @return whether the cut can be restored. If not, a value was erased after it, and a later cut is needed
     */
    public boolean copy() throws IOException {
        return writer.copy();
    }

    /** Removes from the bucket the values whose erasures {@link #copy} has copied. */
    public void erase() throws IOException {
        boolean more = true;
        while (more) {
            more = maintenance.erase(true);
        }
    }

    /** Copies the new time stamps of a server's data directory. Call it only after {@link #copy} has succeeded. */
    public void copyStamps(Bucket dataDirectory) throws IOException {
        maintenance.copyFiles(dataDirectory);
    }

    /**
     * Adds backup copies to the bucket's list, and returns that list. Call it only after {@link #copy} has succeeded.
     */
    public CopyList mergeCopies(CopyList known) throws IOException {
        return copies.merge(known);
    }

    /** Adds breaks to the bucket's list. Call it only after {@link #copy} has succeeded. */
    public void addBreaks(BreakList known) throws IOException {
        breaks.add(known);
    }

    /**
     * By shard: how many blocks the newest restore point of this writer has. Empty if that is not known. Never waits.
     */
    public List<Long> restorableBlocks() {
        return writer.restorableBlocks();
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

    /** Reads where a restore would end. Writes nothing. */
    public static BackupEnd endOf(Bucket bucket, BackupEncryption keys) throws IOException {
        return BucketEndReader.read(BucketObjects.forWriting(bucket, keys));
    }

    /**
     * Reads what a database and its backup each have after their last common blocks. Writes nothing.
     *
     * @param ledgers some or all of those in the backup
     * @param principals those of the database
     */
    public static BackupDifference difference(
            Bucket bucket, BackupEncryption keys, List<ComparedLedger> ledgers, List<Principal> principals) {
        return new BucketComparison(BucketObjects.forWriting(bucket, keys), ledgers, principals).run();
    }

    /** Whether a bucket has a continuous backup. */
    public static boolean isIn(Bucket bucket) throws IOException {
        return BucketObjects.forWriting(bucket, BackupEncryption.NONE).isBackup();
    }

    /**
     * Reads and checks the whole backup.
     *
     * @param trusted a verifier for each ledger; or none, to trust the keys that the ledgers name
     * @param progress counts uploads
     */
    public static BucketReport verify(Bucket bucket, List<CheckpointVerifier> trusted, CopyProgress progress)
            throws IOException {
        return verify(bucket, trusted, progress, note -> {});
    }

    /** @param notes gets a message when the bucket is unavailable, and the check waits for it */
    public static BucketReport verify(
            Bucket bucket, List<CheckpointVerifier> trusted, CopyProgress progress, Consumer<String> notes)
            throws IOException {
        return verify(bucket, BackupEncryption.NONE, trusted, progress, notes);
    }

    /** Likewise, for a backup that may be encrypted. */
    public static BucketReport verify(
            Bucket bucket,
            BackupEncryption keys,
            List<CheckpointVerifier> trusted,
            CopyProgress progress,
            Consumer<String> notes)
            throws IOException {
        BucketObjects objects = BucketObjects.forReading(bucket, keys, notes);
        try {
            return new BucketAudit(objects, trusted, false, progress).verify();
        } catch (BackupRefusedException e) {
            throw new MissingBackupKeys(objects).advise(e);
        }
    }

    /**
     * Checks the backup as {@link #verify} does, and creates a data directory from it. With a height or a time, the
     * directory is read-only if it lacks blocks of the backup. It still gets their erasures, holds, longer periods,
     * revoked rights and retired keys.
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
        RestoreRequest request = new RestoreRequest(trusted, height, time, RestoreRequest.Mode.STRICT);
        return restore(bucket, directory, options, request, progress, note -> {})
                .report();
    }

    /** @param notes gets a message when the bucket is unavailable, and the restore waits for it */
    public static RestoreResult restore(
            Bucket bucket,
            Path directory,
            Options options,
            RestoreRequest request,
            CopyProgress progress,
            Consumer<String> notes)
            throws IOException {
        return restore(bucket, BackupEncryption.NONE, directory, options, request, progress, notes);
    }

    /** Likewise, for a backup that may be encrypted. */
    public static RestoreResult restore(
            Bucket bucket,
            BackupEncryption keys,
            Path directory,
            Options options,
            RestoreRequest request,
            CopyProgress progress,
            Consumer<String> notes)
            throws IOException {
        return new BucketRestore(
                        BucketObjects.forReading(bucket, keys, notes),
                        request,
                        directory,
                        options,
                        Restore::open,
                        notes)
                .run(progress);
    }
}
