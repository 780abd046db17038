package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BucketMaintenance;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.MemberList;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the maintenance of a continuous backup: erasure, lock renewal, repair, packing, scrubbing and garbage
 * collection. It decides what is due, and delegates each task to its own class.
 */
public final class BucketMaintainer extends BucketMaintenance {
    private static final Logger LOG = LoggerFactory.getLogger(BucketMaintainer.class);

    /**
     * How often the data directory is checked for new files to upload, such as the hourly RFC 3161 timestamp. Also how
     * often the server checks whether another member runs a release that cannot read pack files.
     */
    private static final Duration FILES_INTERVAL = Duration.ofMinutes(1);

    /**
     * The delay before a failed self-test of the bucket is repeated. It is long because each failed test may leave an
     * object behind.
     */
    private static final Duration SELF_TEST_RETRY = Duration.ofHours(1);

    /**
     * How long after a crash or a failed write the bucket is searched for objects created by uploads that arrived late.
     */
    private static final Duration LATE_WRITE_WINDOW = Duration.ofMinutes(10);

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final BackupHost host;
    private final PackStore packs;
    private final PackWriter packer;
    private final BucketEraser eraser;
    private final BucketCleaner cleaner;
    private final BucketScrubber scrubber;
    private final BucketStamps stamps;
    private final LockWatch watch;
    private final LockRenewer locks;
    private final InstantSource clock;
    private final Countdown untilFileCopy;
    private final Countdown untilSelfTest;
    private final Countdown untilMemberCheck;
    private final Countdown lateWriteWindow;

    private volatile @Nullable String selfTestFailure;
    private volatile @Nullable String missingPermission;
    private volatile @Nullable String olderMember;

    /**
     * Maps the prefix of a {@link BucketNote} to the content of the data directory's file that the note is known to
     * hold.
     */
    private final Map<String, String> copiedFiles = new ConcurrentHashMap<>();

    private long writerRestarts;
    private boolean valueCleanupDue;
    private boolean stampsDue;

    public BucketMaintainer(
            BucketObjects objects, SourceLedgers ledgers, BucketWriter writer, BucketPolicy policy, BackupHost host) {
        this.objects = objects;
        this.writer = writer;
        this.host = host;
        this.packs = new PackStore(objects, ledgers, writer, policy);
        this.packer = new PackWriter(objects, ledgers, packs, policy);
        this.eraser = new BucketEraser(objects, writer, packs, policy.clock());
        this.cleaner = new BucketCleaner(objects, packs, policy);
        this.scrubber = new BucketScrubber(objects, writer, packs, policy.clock());
        this.stamps = new BucketStamps(objects, writer, policy);
        this.watch = new LockWatch(objects, packs, stamps, policy);
        this.locks = new LockRenewer(objects, writer, packs, stamps, policy, watch);
        this.clock = policy.clock();
        this.untilFileCopy = new Countdown(policy.clock());
        this.untilSelfTest = new Countdown(policy.clock());
        this.lateWriteWindow = new Countdown(policy.clock());
        this.untilMemberCheck = new Countdown(policy.clock());
    }

    @Override
    public boolean erase(boolean hurry) throws IOException {
        return writer.newest() != null && writer.erasuresLeft() > 0 && eraser.eraseSome(hurry);
    }

    @Override
    public boolean renewLocks() throws IOException {
        Point newest = writer.newest();
        return newest != null && locks.renewSome(newest);
    }

    @Override
    public boolean pack(Bucket dataDirectory) throws IOException {
        Point newest = writer.newest();
        if (newest == null) {
            return false;
        }
        testBucket();
        if (untilMemberCheck.hasEnded()) {
            olderMember = newest.version() == BucketFormat.PACKED ? null : host.packsBlocked();
            untilMemberCheck.start(FILES_INTERVAL);
        }
        if (scrubber.beginRound()) {
            stamps.forget();
            copiedFiles.clear();
            new BucketMark(objects).repair();
            valueCleanupDue = true;
            stampsDue = true;
        }
        if (writerRestarts != writer.restarts()) {
            writerRestarts = writer.restarts();
            lateWriteWindow.start(LATE_WRITE_WINDOW);
        }
        if (untilFileCopy.hasEnded()) {
            untilFileCopy.start(FILES_INTERVAL);
            copyFiles(dataDirectory);
            scrubber.probeOldestStep(newest);
            if (!lateWriteWindow.hasEnded() && selfTestFailure == null) {
                cleaner.deleteLateValues(newest);
                valueCleanupDue = true; // Also clean up the steps that have been packed meanwhile.
            }
        }
        packs.catalog(); // After a failed write, this lists the pack files again, which may reveal corruption.
        if (damage() != null) {
            return olderMember == null && repair(newest);
        }
        if (valueCleanupDue && selfTestFailure == null) {
            valueCleanupDue = cleaner.deleteValues();
            return true;
        }
        if (packsBlocked() != null) {
            return scrubber.readSome(newest);
        }
        valueCleanupDue = true;
        if (packer.mergeIfDue() || packer.packIfDue(newest)) {
            return true;
        }
        valueCleanupDue = false;
        writer.allowShortLocks();
        if (stampsDue) {
            stampsDue = stamps.bundle(dataDirectory);
            return true;
        }
        return scrubber.readSome(newest) || cleaner.deleteUnlocked();
    }

    private void testBucket() throws IOException {
        if (untilSelfTest.hasEnded()) {
            selfTestFailure = selfTest(BucketObjects.VALUES);
            missingPermission = selfTestFailure == null
                            && selfTest(PackRange.PACKS) == null
                            && selfTest(BucketObjects.STEPS) == null
                    ? null
                    : "packs need s3:PutObject, s3:DeleteObject and s3:DeleteObjectVersion for all of " + objects.url();
            untilSelfTest.start(missingPermission == null ? Duration.ofDays(1) : SELF_TEST_RETRY);
        }
    }

    private @Nullable String selfTest(String prefix) throws IOException {
        try {
            return objects.bucket().selfTest(prefix);
        } catch (Bucket.RefusedException rejection) {
            if (!rejection.isDenied()) {
                throw rejection;
            }
            return rejection.getMessage();
        }
    }

    private boolean repair(Point newest) throws IOException {
        String reason = damage();
        BucketWriter.StepDamage steps = writer.damage();
        valueCleanupDue = true;
        if (steps != null && newest.steps() < steps.steps()) {
            writer.preparePack();
        } else if (steps == null || packs.damage() != null) {
            packer.repair(newest);
        } else if (packs.catalog().end() < steps.steps()) {
            packer.pack(newest);
        } else if (!cleaner.deleteValues()) {
            writer.repaired(steps);
        }
        if (damage() == null) {
            LOG.warn("the continuous backup was repaired from the ledger: {}", reason);
        }
        return true;
    }

    @Override
    public void copyFiles(Bucket dataDirectory) throws IOException {
        copyFile(dataDirectory, MemberList.FILE_NAME, BucketNote.MEMBERS);
        copyFile(dataDirectory, DataDirectory.BACKUPS_FORMER, BucketNote.FORMER_BACKUPS);
        stamps.copy(dataDirectory);
    }

    private void copyFile(Bucket dataDirectory, String name, String notePrefix) throws IOException {
        byte[] file = dataDirectory.get(name, LENGTH_MAX);
        String text = file == null ? "" : new String(file, UTF_8);
        if (!text.equals(copiedFiles.get(notePrefix))) {
            BucketNote.read(objects, notePrefix).update(objects, text);
            copiedFiles.put(notePrefix, text);
        }
    }

    @Override
    public boolean hasAllSteps() throws IOException {
        String missing = scrubber.findMissingStep();
        if (missing != null && writer.newest() != null && damage() == null) {
            writer.reportDamage(missing + " is missing");
        }
        return missing == null;
    }

    @Override
    public @Nullable String damage() {
        BucketWriter.StepDamage steps = writer.damage();
        return steps != null ? steps.reason() : packs.damage();
    }

    @Override
    public @Nullable Instant lockedUntil() {
        Map.Entry<String, Instant> first = watch.earliest();
        return first == null ? null : first.getValue();
    }

    @Override
    public @Nullable String unlocked() {
        Map.Entry<String, Instant> first = watch.earliest();
        return first == null || first.getValue().isAfter(clock.instant())
                ? null
                : objects.url() + "/" + first.getKey() + " can be deleted: "
                        + (first.getValue().equals(Instant.EPOCH)
                                ? "the bucket states no lock"
                                : "its lock has ended at " + first.getValue())
                        + ". Allow s3:PutObjectRetention and s3:GetObjectRetention, and check the clock";
    }

    @Override
    public @Nullable String archived() {
        return writer.erasuresLeft() == 0 ? null : eraser.archived();
    }

    @Override
    public @Nullable String unfit() {
        return selfTestFailure;
    }

    @Override
    public @Nullable String packsBlocked() {
        String right = missingPermission;
        return right != null ? right : olderMember;
    }

    @Override
    public @Nullable String unsigned() {
        return writer.unsigned();
    }
}
