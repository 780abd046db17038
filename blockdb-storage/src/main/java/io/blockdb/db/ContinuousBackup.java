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
 * The entry point to the continuous backup, which uploads new blocks to a bucket. An instance is a writer, and the
 * static methods inspect, verify and restore a backup. Several writers may upload the same ledgers to one bucket, as an
 * old and a new leader do.
 *
 * <p>A {@link BackupRefusedException} means that the bucket cannot be used for this backup, or fails verification.
 * After any other failure, retry the call.
 *
 * <p>Threading: one thread at a time uploads, and a second one may run {@link #maintenance}.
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
     * Creates a writer for an unencrypted backup of an embedded database. This sends no request.
     *
     * @param lock the object lock period, during which nobody can delete a new object; zero for no lock. Objects with
     *     erasable values are never locked
     * @param shards the source of each ledger, in shard order
     */
    public ContinuousBackup(Bucket bucket, Duration lock, List<BackupShard> shards, BackupSource.Cuts cuts) {
        this(bucket, BucketPolicy.of(lock), () -> "an embedded database", shards, cuts);
    }

    /**
     * Creates a writer for an unencrypted backup, with an explicit policy. {@code host} identifies the process that
     * writes. This sends no request.
     */
    public ContinuousBackup(
            Bucket bucket, BucketPolicy policy, BackupHost host, List<BackupShard> shards, BackupSource.Cuts cuts) {
        this(bucket, BackupEncryption.NONE, policy, host, shards, cuts);
    }

    /**
     * Creates a writer that encrypts with {@code keys}, unless they are {@link BackupEncryption#NONE}. This sends no
     * request.
     */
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
     * Returns the maintenance tasks that run alongside {@link #copy}: merging uploads into pack files, repair and
     * erasure. They do nothing before the first copy, or after {@link #forget} until the writer has reread the bucket.
     */
    public BucketMaintenance maintenance() {
        return maintenance;
    }

    /**
     * Acquires or renews the writer lease, and checks whether another writer has added a restore point. Each is done
     * only when it is due.
     */
    public void watch() throws IOException {
        writer.watch();
    }

    /**
     * Renews the writer lease if this writer holds it. Any thread may call this, so that the lease does not expire
     * during a slow upload.
     */
    public void keepLease() throws IOException {
        writer.keepLease();
    }

    /** Returns whether this writer's bucket contains a continuous backup. */
    public boolean exists() throws IOException {
        return destination.isBackup();
    }

    /** Throws if the encryption key for the backup's newest objects is missing or wrong. This writes nothing. */
    public void requireKey() throws IOException {
        writer.requireKey();
    }

    /** Releases the writer lease, so that another writer can start without waiting for it to expire. */
    public void release() throws IOException {
        writer.release();
    }

    /**
     * Takes a cross-shard snapshot, uploads those of its blocks that the bucket lacks, and writes a restore point. If
     * nothing is new, this only does the work of {@link #watch}.
     *
     * @return whether the snapshot can be restored. False means that one of its values was erased after the snapshot
     *     was taken, so another call is needed
     */
    public boolean copy() throws IOException {
        return writer.copy();
    }

    /** Removes erased values from the bucket, for all erasures that {@link #copy} has uploaded. */
    public void erase() throws IOException {
        boolean more = true;
        while (more) {
            more = maintenance.erase(true);
        }
    }

    /**
     * Uploads from a server's data directory the new RFC 3161 timestamps, the list of members and the list of former
     * backups. Call this only after {@link #copy} has succeeded.
     */
    public void copyStamps(Bucket dataDirectory) throws IOException {
        maintenance.copyFiles(dataDirectory);
    }

    /**
     * Merges the known snapshot backups into the bucket's list of them, and returns the merged list. Call this only
     * after {@link #copy} has succeeded.
     */
    public CopyList mergeCopies(CopyList known) throws IOException {
        return copies.merge(known);
    }

    /** Adds recording gaps (breaks) to the bucket's list of them. Call this only after {@link #copy} has succeeded. */
    public void addBreaks(BreakList known) throws IOException {
        breaks.add(known);
    }

    /**
     * Returns each shard's block count at this writer's newest restore point, or an empty list if that is unknown.
     * Never blocks.
     */
    public List<Long> restorableBlocks() {
        return writer.restorableBlocks();
    }

    /** Returns the number of erased values that {@link #erase} has yet to remove from the bucket. */
    public long erasuresLeft() {
        return writer.erasuresLeft();
    }

    /**
     * Invalidates the cached state of the bucket and the lease, because another writer may have been active. The next
     * {@link #copy} rereads where the backup ends.
     */
    public void forget() {
        writer.forget();
    }

    /**
     * Updates {@link #erasedBelow} from the newest restore point, while another process is the writer. This writes
     * nothing.
     */
    public void follow() throws IOException {
        writer.follow();
    }

    /**
     * Returns for each shard the sequence below which all erasures have been carried out in the bucket, or an empty
     * list if that is unknown.
     */
    public List<Long> erasedBelow() {
        return writer.erasedBelow();
    }

    /** Reads the point at which a restore from the bucket would end. This writes nothing. */
    public static BackupEnd endOf(Bucket bucket, BackupEncryption keys) throws IOException {
        return BucketEndReader.read(BucketObjects.forWriting(bucket, keys));
    }

    /**
     * Compares a database with its backup, and returns what each contains after their last common blocks. This writes
     * nothing.
     *
     * @param ledgers the database's ledgers to compare: some or all of those in the backup
     * @param principals the database's principals
     */
    public static BackupDifference difference(
            Bucket bucket, BackupEncryption keys, List<ComparedLedger> ledgers, List<Principal> principals) {
        return new BucketComparison(BucketObjects.forWriting(bucket, keys), ledgers, principals).run();
    }

    /** Returns whether a bucket contains a continuous backup. */
    public static boolean isIn(Bucket bucket) throws IOException {
        return BucketObjects.forWriting(bucket, BackupEncryption.NONE).isBackup();
    }

    /**
     * Reads and verifies a whole unencrypted backup.
     *
     * @param trusted a verifier for each ledger; empty to trust the keys that the ledgers themselves contain
     * @param progress receives the number of uploads verified, and the total number
     */
    public static BucketReport verify(Bucket bucket, List<CheckpointVerifier> trusted, CopyProgress progress)
            throws IOException {
        return verify(bucket, trusted, progress, note -> {});
    }

    /**
     * Reads and verifies a whole unencrypted backup, and reports outages of the bucket.
     *
     * @param notes receives a message when the bucket is unavailable and the verification waits for it
     */
    public static BucketReport verify(
            Bucket bucket, List<CheckpointVerifier> trusted, CopyProgress progress, Consumer<String> notes)
            throws IOException {
        return verify(bucket, BackupEncryption.NONE, trusted, progress, notes);
    }

    /** Reads and verifies a whole backup, and decrypts it with {@code keys} if it is encrypted. */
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
     * Verifies an unencrypted backup as {@link #verify} does, and creates a data directory from it.
     *
     * <p>A height or a time selects a point-in-time restore. If that omits blocks of the backup, the directory is
     * read-only. It still receives the erasures, legal holds, longer retention periods, permission revocations and key
     * retirements of the omitted blocks.
     *
     * @param height the height of the last block to restore; null for no limit. Not supported with shards
     * @param time the latest block timestamp to restore, in microseconds since the Unix epoch; null for no limit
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

    /**
     * Verifies an unencrypted backup, and creates a data directory from the part that {@code request} selects.
     *
     * @param notes receives a message when the bucket is unavailable and the restore waits for it
     */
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

    /**
     * Verifies a backup, and creates a data directory from the part that {@code request} selects. An encrypted backup
     * is decrypted with {@code keys}.
     */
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
