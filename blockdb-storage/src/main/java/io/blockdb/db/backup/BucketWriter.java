package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupSource;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Shard;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.backup.SourceLedgers.Slice;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupInUseException;
import io.blockdb.db.copies.BackupMissingException;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.io.SequenceSet;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Uploads the steps and restore points of a continuous backup. The package comment describes the whole protocol.
 * <ol>
 *   <li>Take a consistent cross-shard snapshot. Upload its new blocks as steps, each followed by its erasable values.
 *   <li>If the steps contain an erasure entry for each value that they lack, write a restore point.
 *   <li>Hand that point's erasures to {@link BucketEraser}, and record their completion in a later point. The newest
 *       point thus has an erasure entry for every missing value.
 * </ol>
 *
 * <p>All durable state is in the bucket. After a crash or a failed request, the writer reads the steps after the newest
 * restore point, and uploads any values that they lack. If those steps are corrupt, it uploads their blocks again as
 * new steps, and requests a pack file that replaces both.
 *
 * <p>Thread-safe. Methods that only report state never wait for a request.
 */
public final class BucketWriter {
    static final int STEP_BYTES = 4 << 20;

    private static final int SNAPSHOT_ATTEMPTS_MAX = 10;

    /**
     * How often the writer lists the restore points, so that even an idle writer notices if another writer has added a
     * point.
     */
    private static final Duration LISTING_INTERVAL = Duration.ofMinutes(1);

    /** The bucket without the check that the backup still exists. Used only where there may be no backup yet. */
    private final BucketObjects destination;

    private final BucketObjects objects;
    private final SourceLedgers ledgers;
    private final BucketPolicy policy;
    private final BackupHost host;
    private final WriterLease lease;
    private final Countdown untilListing;

    /**
     * Runs while packing is known to keep up, so that objects that will be packed need only a short object lock.
     * Otherwise they get the full lock duration.
     */
    private final Countdown shortLocks;

    private final AtomicLong restarts = new AtomicLong();
    private final AtomicReference<@Nullable StepDamage> damage = new AtomicReference<>();

    /** By shard: why the shard's newest checkpoint lacks signatures. */
    private final Map<Integer, String> unsigned = new ConcurrentSkipListMap<>();

    private boolean conditionalWritesTested;

    /**
     * Whether the following fields describe the end of the backup. False after a failed write, whose outcome is
     * unknown, and whenever another writer may have been active.
     */
    private volatile boolean endKnown;

    private volatile @Nullable Point newestPoint;
    private long nextPointNumber;
    private long nextStepNumber;
    private List<End> ends;
    private int version = BucketFormat.PLAIN;

    /**
     * Whether this writer has requested signatures for the newest restore point. False for a point that was read from
     * the bucket.
     */
    private boolean signaturesRequested;

    private List<BucketErasures> erasures = List.of();
    private @Nullable ErasureBatch batch;
    /**
     * The number of erasures that an earlier batch could not complete, because pack files were in an archive storage
     * class.
     */
    private long postponedErasures;

    /**
     * The number of leading steps whose erasures have been carried out in the backup. {@link #erasedEntries} is each
     * shard's entry count after those steps.
     */
    private long erasedSteps;

    private List<Long> erasedEntries = List.of();
    /** By shard: the sequence below which all erasure entries are known to be carried out in the backup. */
    private volatile List<Long> erasedBelow = List.of();

    private volatile long erasuresLeft;

    /**
     * The erasures that are still to be carried out at a restore point.
     *
     * @param shards by shard, the sequences of the erased values that the backup may still contain.
     *     {@link BucketEraser} modifies these sets
     * @param size the number of those values, including the postponed ones of earlier batches
     */
    record ErasureBatch(Point point, List<SequenceSet> shards, long size) {}

    /** A request for repair: pack files must replace the first {@code steps} steps and their restore points. */
    record StepDamage(long steps, String reason) {}

    /**
     * Creates a writer, and sends no request yet.
     *
     * @param objects the result of {@link BucketObjects#whileBackupExists} for {@code destination}
     */
    public BucketWriter(
            BucketObjects destination,
            BucketObjects objects,
            SourceLedgers ledgers,
            BucketPolicy policy,
            BackupHost host) {
        this.destination = destination;
        this.objects = objects;
        this.ledgers = ledgers;
        this.policy = policy;
        this.host = host;
        this.lease = new WriterLease(objects, host, policy);
        this.untilListing = new Countdown(policy.clock());
        this.shortLocks = new Countdown(policy.clock());
        this.ends = Boundary.first(ledgers.count()).ends();
    }

    /**
     * Takes a cross-shard snapshot, uploads the blocks that the backup lacks, and writes a restore point.
     *
     * @return false if no restore point could be written, because a value was erased after the snapshot. A later call
     *     includes that erasure
     */
    public synchronized boolean copy() throws IOException {
        watch();
        List<Long> cut = ledgers.cut();
        if (!SourceLedgers.reaches(ends, cut) && !hasPoint()) {
            readBucket();
            cut = ledgers.cut();
        }
        ledgers.requireReached(ends, cut);
        StepDamage found = damage.get();
        // A pack file covers at least one step, so a repair may need an empty step.
        while (!SourceLedgers.reaches(ends, cut) || (found != null && nextStepNumber < found.steps)) {
            renewLease();
            writeStep(ledgers.read(ends, cut, STEP_BYTES));
        }
        if (erasures.stream().anyMatch(shard -> !shard.unexplained().isEmpty())) {
            return false;
        }
        writePoint();
        return true;
    }

    /**
     * Does the periodic checks that are due: renews the lease, and looks for a newer restore point of another writer.
     * If this writer is unsure where the backup ends, it also reads the bucket again and acquires the lease.
     */
    public synchronized void watch() throws IOException {
        if (endKnown && lease.isDue()) {
            keepLease();
        }
        boolean listingDue = untilListing.hasEnded();
        // If a renewal is still due, the lease object is gone, and perhaps the whole backup with it.
        if (!endKnown || lease.isDue() || (listingDue && (objects.lastPoint() != nextPointNumber - 1 || !hasPoint()))) {
            readBucket();
        }
        if (listingDue) {
            untilListing.start(LISTING_INTERVAL);
        }
    }

    private void renewLease() throws IOException {
        try {
            lease.renew();
        } catch (BackupInUseException leaseLost) {
            endKnown = false;
            throw leaseLost;
        }
    }

    /** Renews the lease if this writer holds it and renewal is due. Does not wait for a running upload. */
    public void keepLease() throws IOException {
        try {
            lease.keep();
        } catch (BackupInUseException leaseLost) {
            endKnown = false; // This suspends the maintenance, and the next upload reports the reason.
        }
    }

    private boolean hasPoint() throws IOException {
        Point known = newestPoint;
        return known == null || known.steps() < nextStepNumber || isStored(known);
    }

    private boolean isStored(Point known) throws IOException {
        return known.equals(BucketObjects.ifIntact(() -> objects.point(known.number(), LENGTH_MAX)));
    }

    private void writeStep(Slice slice) throws IOException {
        assert Thread.holdsLock(this) : "the upload and maintenance threads must not write steps concurrently";
        Step step = new Step(nextStepNumber, slice.blocks(), slice.bytes());
        try {
            objects.put(
                    BucketObjects.stepName(nextStepNumber), BucketFormat.encode(step), lockedUntil(policy.stepLock()));
            for (int shard = 0; shard < ledgers.count(); shard++) {
                if (step.hasErasable(shard)) {
                    String stem =
                            BucketObjects.valuesStem(shard, step.end(shard).entries());
                    // During a repair, the values object of a lost step may already have this name, so use the next
                    // generation.
                    String taken = damage.get() == null ? null : objects.newestName(stem);
                    objects.putValues(
                            BucketObjects.nextName(stem, taken),
                            BucketFormat.encode(slice.values().get(shard)));
                }
            }
            add(step, slice.values(), slice.ends());
        } finally {
            if (nextStepNumber == step.number()) {
                endKnown = false;
            }
        }
    }

    private void add(Step step, List<Values> values, List<End> after) throws IOException {
        for (int shard = 0; shard < ledgers.count(); shard++) {
            erasures.get(shard).add(step.shards().get(shard), values.get(shard));
        }
        ends = after;
        nextStepNumber++;
        countErasures();
    }

    /**
     * Signs the uploaded blocks, and writes a restore point for them. Writes nothing if the newest point already has
     * the same content.
     */
    private void writePoint() throws IOException {
        assert Thread.holdsLock(this) : "the upload and maintenance threads must not write points concurrently";
        Point before = newestPoint;
        if (erasuresLeft == 0) {
            erasedSteps = nextStepNumber;
            erasedEntries = ends.stream().map(End::entries).toList();
        }
        List<Shard> parts = new ArrayList<>();
        for (int shard = 0; shard < ledgers.count(); shard++) {
            Checkpoint older =
                    before == null ? null : before.shards().get(shard).checkpoint();
            parts.add(new Shard(ends.get(shard), erasedEntries.get(shard), sign(shard, older)));
        }
        signaturesRequested = true;
        if (before == null
                || before.steps() < nextStepNumber
                || before.version() < version
                || !before.shards().equals(parts)) {
            Point next = new Point(version, nextPointNumber, nextStepNumber, erasedSteps, parts);
            try {
                objects.put(
                        BucketObjects.pointName(nextPointNumber),
                        BucketFormat.encode(next),
                        lockedUntil(policy.stepLock()));
                // Check that the previous point still exists. If the bucket was emptied during this upload, the new
                // objects alone would look like a backup.
                if (before != null && damage.get() == null && !isStored(before)) {
                    reportDamage(BucketObjects.pointName(before.number()) + " is missing or damaged");
                }
                newestPoint = next;
                nextPointNumber++;
            } finally {
                if (nextPointNumber == next.number()) {
                    endKnown = false;
                }
            }
        }
        erasedBelow = erasedEntries;
    }

    /**
     * Returns the checkpoint for a shard in the next restore point, or {@code older} if none can be signed: an
     * unavailable signing key must not stop the backup. Missing signatures are requested again at each upload.
     */
    private @Nullable Checkpoint sign(int shard, @Nullable Checkpoint older) throws IOException {
        long blocks = ends.get(shard).blocks();
        Checkpoint same = older != null && older.treeSize() == blocks ? older : null;
        if (same != null && signaturesRequested && !unsigned.containsKey(shard)) {
            return same;
        }
        BackupSource.Signed response = ledgers.shards().get(shard).sign(blocks);
        if (response.notSigned().isEmpty()) {
            unsigned.remove(shard);
        } else {
            unsigned.put(shard, ledgers.label(shard) + ": " + response.notSigned());
        }
        try {
            String note = response.note();
            Checkpoint fresh = note == null ? null : Checkpoint.parse(note);
            if (fresh == null || fresh.treeSize() != blocks) {
                return older;
            }
            return same == null || !same.root().equals(fresh.root()) ? fresh : same.withSignaturesOf(fresh);
        } catch (MalformedException e) {
            throw new IOException(ledgers.label(shard) + " has sent no valid checkpoint: " + e.getMessage(), e);
        }
    }

    /** Returns why the newest restore point lacks signatures, or null if it has them all. */
    public @Nullable String unsigned() {
        return unsigned.values().stream().findFirst().orElse(null);
    }

    /** Releases the lease, so that another writer can begin at once. */
    public synchronized void release() throws IOException {
        endKnown = false;
        lease.release();
    }

    // ---- Erasures

    /**
     * Returns the erasures to carry out, or null if there are none or this writer is unsure where the backup ends.
     * Returns the same batch until that batch is finished, or this writer adopts another writer's restore point.
     *
     * @param retry whether to begin a batch even if only postponed erasures remain
     */
    synchronized @Nullable ErasureBatch erasureBatch(boolean retry) {
        Point newest = newest();
        if (newest != null
                && batch == null
                && newest.steps() == nextStepNumber
                && erasuresLeft > (retry ? 0 : postponedErasures)) {
            postponedErasures = 0;
            batch = new ErasureBatch(
                    newest, erasures.stream().map(shard -> shard.kept().drain()).toList(), erasuresLeft);
        }
        return newest == null ? null : batch;
    }

    /**
     * Ends an erasure batch and, if it is complete, records that in the next restore point. Ignores a batch that is no
     * longer current.
     *
     * @param complete false if archived objects may still contain the batch's values. Its erasures then stay pending
     *     until a later batch is complete
     */
    synchronized void finish(ErasureBatch done, boolean complete) throws IOException {
        assert done.shards().stream().allMatch(SequenceSet::isEmpty) : "the batch has unprocessed erasures";
        if (done.equals(batch) && !complete) {
            batch = null;
            postponedErasures = done.size;
        } else if (done.equals(batch)) {
            batch = null;
            erasedSteps = done.point.steps();
            erasedEntries = done.point.ends().stream().map(End::entries).toList();
            countErasures();
            Point newest = newest();
            if (newest != null && newest.steps() == nextStepNumber) {
                writePoint();
            }
        }
    }

    private void countErasures() {
        erasuresLeft = (batch == null ? postponedErasures : batch.size)
                + erasures.stream().mapToLong(shard -> shard.kept().size()).sum();
    }

    /** Returns the number of erased values that the backup may still contain. */
    public long erasuresLeft() {
        return erasuresLeft;
    }

    /**
     * Returns, by shard, the sequence below which all erasure entries have been carried out in the backup. Empty if
     * that is not known.
     */
    public List<Long> erasedBelow() {
        return erasedBelow;
    }

    /** Returns each shard's block count at the newest restore point, or an empty list if that point is not known. */
    public List<Long> restorableBlocks() {
        Point newest = newest();
        return newest == null ? List.of() : SourceLedgers.sizes(newest.ends());
    }

    // ---- Packs

    /**
     * Returns the newest restore point. Returns null if there is none, or while it is uncertain whether this writer may
     * modify the bucket.
     */
    @Nullable
    Point newest() {
        return endKnown ? newestPoint : null;
    }

    /**
     * Returns how many times this writer has recovered its state from the bucket. A change means that another writer,
     * or a failed request, may have modified the bucket.
     */
    long restarts() {
        return restarts.get();
    }

    /**
     * Writes a restore point for the current ledgers. Call this method after building a pack file and before uploading
     * it. The newest point then covers an erasure entry for every value that the pack file lacks. The point also has
     * the format version for pack files, so releases that cannot read pack files reject the backup.
     */
    synchronized void preparePack() throws IOException {
        version = BucketFormat.PACKED;
        for (int cuts = 1; !copy(); cuts++) {
            if (cuts == SNAPSHOT_ATTEMPTS_MAX) {
                throw new IOException("values are erased faster than a restore point can be written");
            }
        }
        assert newestPoint != null
                        && newestPoint.steps() >= nextStepNumber
                        && newestPoint.version() >= BucketFormat.PACKED
                : "a pack file needs a restore point that covers all steps, in the format with pack files";
    }

    void allowShortLocks() {
        shortLocks.start(policy.stepLock().dividedBy(4));
    }

    boolean hasShortLocks() {
        return !shortLocks.hasEnded();
    }

    /**
     * Returns the lock expiry for a new object that a pack file or a bundle will replace, or null for no lock. Uses
     * {@code shortLock} while packing keeps up, and otherwise the full duration.
     */
    @Nullable
    Instant lockedUntil(Duration shortLock) {
        return policy.until(hasShortLocks() ? shortLock : policy.lock());
    }

    @Nullable
    StepDamage damage() {
        return damage.get();
    }

    /**
     * Reports a missing or corrupt step or restore point, and thereby requests pack files that replace all steps and
     * points so far.
     */
    synchronized void reportDamage(String reason) {
        damage.set(new StepDamage(nextStepNumber + 1, reason));
    }

    void repaired(StepDamage found) {
        damage.compareAndSet(found, null);
    }

    // ---- Recovery: finding the end of the backup

    /**
     * Marks the end of the backup as uncertain and stops renewing the lease, because another member may write next. The
     * next upload reads the bucket again.
     */
    public void forget() {
        endKnown = false;
        lease.forget();
    }

    /**
     * Throws if the backup's encryption key is missing or wrong, judging by the marker object and the newest restore
     * point. Writes nothing.
     */
    public void requireKey() throws IOException {
        new BucketMark(destination).requireKey();
        destination.intactPointBelow(Long.MAX_VALUE);
    }

    /**
     * Updates {@link #erasedBelow()} from the newest restore point, on a member that does not write the backup. Writes
     * nothing.
     */
    public void follow() throws IOException {
        Point newest = destination.intactPointBelow(Long.MAX_VALUE);
        if (newest != null) {
            ledgers.requireOurs(newest.ends());
            erasedBelow = newest.shards().stream().map(Shard::erasedBelow).toList();
        }
    }

    /**
     * Recovers this writer's state from the bucket: finds what this or another writer has uploaded, reports missing
     * objects for repair, and acquires the lease. Begins a new backup if the bucket has none.
     */
    private void readBucket() throws IOException {
        endKnown = false;
        Point known = newestPoint;
        if (!destination.isBackup()) {
            beginBackup(known);
        }
        new BucketMark(objects).requireKey();
        lease.requireFree();
        PackCatalog packs = new PackCatalog(objects);
        long last = objects.lastPoint();
        Point newest = packs.newestPoint(any -> true);
        if (known == null ? erasures.isEmpty() || newest != null : newest != null && newest.number() > known.number()) {
            startAt(newest);
        } else if (newest != null && !newest.equals(known)) {
            // Another database's backup may have replaced this one, and a repair would destroy it.
            ledgers.requireOurs(newest.ends());
        }
        nextPointNumber = Math.max(nextPointNumber, last + 1);

        readSteps();
        if (packs.end() > nextStepNumber) {
            PackHeader header = packs.header(packs.all().iterator().next());
            if (header != null) {
                ledgers.requireOurs(header.end().ends());
            }
            nextStepNumber = packs.end();
            reportDamage("the restore points after its last pack are lost");
        }
        Point current = newestPoint;
        if (nextPointNumber > (current == null ? 0 : current.number() + 1) || !hasPoint()) {
            reportDamage(BucketObjects.pointName(nextPointNumber - 1) + " is missing or damaged");
        }
        for (int shard = 0; shard < ledgers.count(); shard++) {
            String after = BucketObjects.valuesStem(shard, ends.get(shard).entries() + 1);
            for (String name : objects.names(BucketObjects.valuesOf(shard), after, 1)) {
                if (objects.nextStep(nextStepNumber) != nextStepNumber) {
                    reportDamage("the step of " + name + " is missing or damaged");
                }
            }
        }
        if (!conditionalWritesTested) {
            new BucketMark(objects).requireConditionalWrites();
            conditionalWritesTested = true;
        }
        lease.renew();
        restarts.incrementAndGet();
        endKnown = true;
    }

    private void beginBackup(@Nullable Point known) throws IOException {
        if (known != null) {
            throw new BackupMissingException(objects.url());
        }
        host.beforeNewBackup();
        String selfTestFailure = destination.bucket().selfTest(BucketObjects.VALUES);
        if (selfTestFailure != null) {
            throw new BackupRefusedException(selfTestFailure);
        }
        String forbidden = host.takeoverForbidden();
        if (forbidden != null) {
            throw new BackupInUseException(forbidden, null);
        }
        new BucketMark(destination).claim();
    }

    /**
     * Resets this writer's state to a restore point, or to an empty backup if {@code newest} is null. The point's
     * pending erasures are read from the ledgers, because its steps may be packed or lost.
     */
    private void startAt(@Nullable Point newest) throws IOException {
        Boundary start = newest == null ? Boundary.first(ledgers.count()) : Boundary.after(newest);
        ledgers.requireOurs(start.ends());
        List<BucketErasures> pendingErasures =
                Stream.generate(BucketErasures::new).limit(ledgers.count()).toList();
        List<End> read = new ArrayList<>();
        for (int shard = 0; shard < ledgers.count(); shard++) {
            long done = newest == null ? 0 : newest.shards().get(shard).erasedBelow();
            read.add(ledgers.endBefore(shard, done, start.ends().get(shard)));
        }
        List<Long> erased = read.stream().map(End::entries).toList();
        while (!End.isWithin(start.ends(), read)) {
            Slice slice = ledgers.read(read, SourceLedgers.sizes(start.ends()), STEP_BYTES);
            for (int shard = 0; shard < ledgers.count(); shard++) {
                pendingErasures.get(shard).add(slice.blocks().get(shard), null);
            }
            read = slice.ends();
        }
        newestPoint = newest;
        nextPointNumber = start.points();
        nextStepNumber = start.steps();
        ends = start.ends();
        version = Math.max(version, newest == null ? 0 : newest.version());
        signaturesRequested = false;
        erasures = pendingErasures;
        batch = null;
        postponedErasures = 0;
        erasedSteps = newest == null ? 0 : newest.erasedSteps();
        erasedEntries = erased;
        countErasures();
    }

    /** Reads and adopts the steps that this writer does not know yet. No restore point covers them. */
    private void readSteps() throws IOException {
        for (long next; (next = objects.nextStep(nextStepNumber)) != Long.MAX_VALUE; ) {
            long number = next;
            Step step = BucketObjects.ifIntact(() -> objects.step(number, LENGTH_MAX));
            if (step != null) {
                ledgers.requireOurs(IntStream.range(0, step.shards().size())
                        .mapToObj(step::end)
                        .toList());
            }
            List<End> after = step == null || number > nextStepNumber ? null : step.endsAfter(ends);
            if (step != null && after != null) {
                add(step, completeValues(step, after), after);
            } else {
                String first = BucketObjects.stepName(nextStepNumber);
                nextStepNumber = number + 1;
                reportDamage(first + " or a step before it is missing or damaged");
            }
        }
    }

    /**
     * Returns the erasable values of an adopted step, by shard. Uploads them from the ledgers if they are missing or
     * corrupt, as after a crash between a step and its values.
     */
    private List<Values> completeValues(Step step, List<End> after) throws IOException {
        List<Values> all = new ArrayList<>();
        for (int shard = 0; shard < ledgers.count(); shard++) {
            try {
                all.add(objects.values(step, shard, LENGTH_MAX));
            } catch (CorruptionException missingOrDamaged) {
                String stem = BucketObjects.valuesStem(shard, after.get(shard).entries());
                // Choose the name before reading the ledger. If another writer erases a value meanwhile, that writer
                // uses this generation or a higher one, so this outdated upload cannot supersede the erasure.
                String name = BucketObjects.nextName(stem, objects.newestName(stem));
                Values own = ledgers.read(ends, SourceLedgers.sizes(after), Integer.MAX_VALUE)
                        .values()
                        .get(shard);
                objects.putValues(name, BucketFormat.encode(own));
                all.add(own);
            }
        }
        return all;
    }
}
