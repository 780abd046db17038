package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BucketReport;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Shard;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a continuous backup in one pass, from its first block to its newest restore point. Used both by
 * {@code backup verify} and by a restore, which receives the verified blocks through a {@link Receiver}.
 *
 * <p>Not thread-safe.
 */
public final class BucketAudit implements BucketScanner.Sink {
    private final BucketObjects objects;
    private final List<CheckpointVerifier> trusted;
    private final boolean salvage;
    private final CopyProgress progress;
    private final List<BucketLedgerVerifier> ledgers = new ArrayList<>();
    private final List<CorruptionException> damage = new ArrayList<>();

    private PackCatalog catalog;

    /** The backup's newest restore point. Null only if a salvage has found none. */
    private @Nullable Point newest;

    /** The restore point up to which blocks are verified. Null while {@link #lastProved} searches for that point. */
    private @Nullable Point target;

    /**
     * The restore points among which {@link #lastProved} chooses. A checkpoint signed by a retired key must be
     * consistent with that key's {@link KeyEnd}. The map key lists these key ends by shard, and only the newest point
     * is kept for each such list.
     */
    private final Map<List<Optional<KeyEnd>>, Point> candidates = new HashMap<>();

    /**
     * The checkpoints that {@link SignatureAudit} has accepted. A second pass inherits them, because that pass may stop
     * before the later blocks that were needed to accept them.
     */
    private final Set<Checkpoint> acceptedCheckpoints = new HashSet<>();

    /**
     * Tests whether a restore point is early enough for {@link #lastProved} to choose it. The argument is where each
     * ledger ends at that point.
     */
    private Predicate<List<End>> earlyEnough = ends -> true;

    private @Nullable Receiver receiver;

    /** Receives the blocks that {@link #read} reads from the backup. */
    public interface Receiver {
        /**
         * Receives a block whose hashes are verified. The checkpoint that covers the block is checked only at the end
         * of the pass.
         */
        void take(int shard, LedgerBlock block, Values values) throws IOException;

        /** Receives an unverified block after the target restore point. Such blocks may be repeated, or skipped. */
        void takeUnproved(int shard, LedgerBlock block) throws IOException;

        /** Reports that all blocks of the first {@code steps} backup steps have been delivered. */
        void reached(long steps) throws IOException;
    }

    /**
     * Lists the backup, and finds its newest restore point.
     *
     * @param trusted a verifier for each ledger; or empty, to trust the keys recorded in the ledgers
     * @param salvage whether to continue past missing or corrupt objects
     */
    public BucketAudit(BucketObjects objects, List<CheckpointVerifier> trusted, boolean salvage, CopyProgress progress)
            throws IOException {
        this.objects = objects;
        this.trusted = trusted;
        this.salvage = salvage;
        this.progress = progress;
        new BucketMark(objects).read();
        this.catalog = new PackCatalog(objects);
        findNewest();
    }

    /**
     * Returns an audit for a second pass over the backup. It inherits the checkpoints that this pass has accepted,
     * because accepting them may need blocks that the second pass does not read.
     */
    public BucketAudit again() throws IOException {
        BucketAudit next = new BucketAudit(objects, trusted, salvage, progress);
        next.acceptedCheckpoints.addAll(acceptedCheckpoints);
        return next;
    }

    /**
     * Finds the newest restore point. The points are listed later than the pack files were, so the result is at least
     * as new as every pack file in the catalog.
     */
    private void findNewest() throws IOException {
        long last = objects.lastPoint();
        Point found = catalog.newestPoint(ends -> true);
        try {
            found = last > (found == null ? -1 : found.number()) ? objects.point(last, LENGTH_MAX) : found;
        } catch (CorruptionException e) {
            if (objects.lastPoint() > last) {
                findNewest(); // A server has packed and deleted the restore point since it was listed.
                return;
            }
            if (!salvage) {
                throw refused(objects, e);
            }
            damage.add(e);
        }
        if (found == null && !objects.isBackup()) {
            throw new BackupRefusedException(objects.url() + " is not a continuous backup");
        }
        if (found == null && !salvage) {
            throw new BackupRefusedException(objects.url() + " has no restore point: the first upload has not finished,"
                    + " or the points are lost. 'restore --salvage' takes what is there");
        }
        newest = found;
    }

    public static BackupRefusedException refused(BucketObjects objects, CorruptionException damage) {
        return new BackupRefusedException(
                objects.url() + " cannot be proved: " + damage.getMessage()
                        + ". 'restore --salvage' takes what can be proved, and lists what is lost",
                damage);
    }

    public PackCatalog catalog() {
        return catalog;
    }

    public @Nullable Point newest() {
        return newest;
    }

    /** Returns an exception for each missing or corrupt object found so far. */
    public List<CorruptionException> damage() {
        return damage;
    }

    /**
     * Reads and verifies the whole backup: the ledgers up to the newest restore point, and the timestamps and notes.
     *
     * @throws BackupRefusedException if anything is missing or corrupt, or the trusted keys have not signed all blocks
     */
    public BucketReport verify() throws IOException {
        try {
            aimAt(Objects.requireNonNull(newest));
            scan(0, true);
            requireNoDamage();
            BucketReport report = prove(true, objects.oldValues());
            damage.addAll(BucketFiles.read(objects, report.ledgers(), (name, content) -> {}));
            requireNoDamage();
            objects.requireNoCopyOfValues();
            return report;
        } catch (CorruptionException e) {
            throw refused(objects, e);
        }
    }

    private void requireNoDamage() throws CorruptionException {
        if (!damage.isEmpty()) {
            throw damage.get(0);
        }
        objects.requireNoneHidden();
    }

    /**
     * Reads the whole backup, and returns the newest restore point that can be verified and satisfies
     * {@code notTooLate}. If the backup has only one ledger and no trusted keys are given, the result may instead be a
     * synthetic point at the last intact block.
     */
    public Point lastProved(Predicate<List<End>> notTooLate) throws IOException {
        earlyEnough = notTooLate;
        scan(0, true);
        Point found = candidates.values().stream()
                .sorted(Comparator.comparingLong(Point::number).reversed())
                .filter(point -> inEach(point, BucketLedgerVerifier::accepts).allMatch(accepted -> accepted))
                .findFirst()
                .orElse(null);
        if (trusted.isEmpty() && ledgers.size() == 1 && End.blocks(ends()) > 0 && notTooLate.test(ends())) {
            Checkpoint signed = found == null ? null : found.shards().get(0).checkpoint();
            return new Point(BucketFormat.PLAIN, 0, 0, 0, List.of(new Shard(ends().get(0), 0, signed)));
        }
        if (found == null) {
            throw new BackupRefusedException(objects.url() + " has no restore point that can be proved"
                    + (trusted.isEmpty() ? "" : " with the given keys")
                    + (damage.isEmpty() ? "" : ": " + damage.get(0).getMessage())
                    + (rotation().isEmpty() ? "" : ". " + rotation()));
        }
        return found;
    }

    /**
     * Returns advice for the operator if the newest restore point is signed by an untrusted key that the ledger
     * records, as after a key rotation. Otherwise returns an empty string. Call this method after {@link #lastProved}.
     */
    public String rotation() {
        Point point = newest;
        return point == null || point.shards().size() != ledgers.size()
                ? ""
                : inEach(point, BucketLedgerVerifier::rotation)
                        .filter(text -> !text.isEmpty())
                        .findFirst()
                        .orElse("");
    }

    private <T> Stream<T> inEach(Point point, BiFunction<BucketLedgerVerifier, Shard, T> function) {
        return IntStream.range(0, ledgers.size())
                .mapToObj(shard ->
                        function.apply(ledgers.get(shard), point.shards().get(shard)));
    }

    /** Sets the restore point up to which blocks are verified. Call it before those blocks are read. */
    public void aimAt(Point point) throws CorruptionException {
        requireShards(point.shards().size(), BucketObjects.POINTS);
        for (int shard = 0; shard < ledgers.size(); shard++) {
            ledgers.get(shard).expect(point.shards().get(shard).checkpoint());
        }
        target = point;
    }

    /** Verifies a block that an interrupted restore has already written, so that it need not be downloaded again. */
    public void replay(int shard, LedgerBlock block, Values values) throws IOException {
        ledgers.get(shard).add(block, values, false);
    }

    /**
     * Reads the backup from the step {@code firstStep} on, verifies the blocks up to the restore point set by
     * {@link #aimAt}, and passes them to the receiver.
     *
     * @param whole whether that point is the newest one, so that each missing value must have an erasure entry
     */
    public BucketReport read(long firstStep, boolean whole, Receiver blockReceiver) throws IOException {
        receiver = blockReceiver;
        scan(firstStep, whole);
        return prove(whole, 0);
    }

    /**
     * Reads the backup from the step {@code firstStep} up to the newest restore point. A salvage continues to the last
     * step.
     *
     * @param follow whether to continue to a newer restore point if a running server has meanwhile written a pack file
     *     or removed an erased value
     */
    private void scan(long firstStep, boolean follow) throws IOException {
        try (BucketScanner scanner = new BucketScanner(objects, catalog, firstStep, this)) {
            long end = newest == null ? 0 : newest.steps();
            end = salvage ? objects.stepsEnd(Math.max(end, catalog.end())) : end;
            while (scanner.position() < end) {
                boolean listed = !readNext(scanner, end);
                if (receiver != null) {
                    receiver.reached(scanner.position());
                } else if (newest != null) {
                    scanner.readPoints(newest.number() + 1);
                }
                progress.done(Math.min(scanner.position(), end), end);
                if (follow && !salvage && (listed || (scanner.position() >= end && !isExplained()))) {
                    catalog = scanner.catalog();
                    findNewest();
                    Point newer = Objects.requireNonNull(newest);
                    end = newer.steps();
                    if (target != null) {
                        aimAt(newer);
                    }
                }
            }
            damage.addAll(scanner.damage());
        }
    }

    private boolean readNext(BucketScanner scanner, long end) throws IOException {
        try {
            return scanner.readNext(end);
        } catch (CorruptionException e) {
            if (!salvage) {
                throw e;
            }
            scanner.skip(e);
            return true;
        }
    }

    private boolean isExplained() {
        return ledgers.stream()
                .allMatch(ledger -> ledger.erasures().unexplained().isEmpty());
    }

    private List<End> ends() {
        return ledgers.stream().map(BucketLedgerVerifier::end).toList();
    }

    @Override
    public void take(Step blocks, List<Values> values) throws IOException {
        requireShards(blocks.shards().size(), BucketObjects.STEPS);
        for (int shard = 0; shard < ledgers.size(); shard++) {
            BucketLedgerVerifier ledger = ledgers.get(shard);
            Values own = shard < values.size() ? values.get(shard) : new Values(0);
            long limit = target == null
                    ? Long.MAX_VALUE
                    : target.shards().get(shard).end().blocks();
            for (LedgerBlock block : blocks.shards().get(shard)) {
                long height = block.header().height();
                if (height >= limit) {
                    if (receiver != null) {
                        receiver.takeUnproved(shard, block);
                    }
                } else if (height == ledger.end().blocks()
                        || (height > ledger.end().blocks() && !salvage)) {
                    ledger.add(block, own, salvage);
                    if (receiver != null) {
                        receiver.take(shard, block, own);
                    }
                }
            }
        }
    }

    @Override
    public void take(Point point) throws IOException {
        long ahead = End.blocks(point.ends()) - End.blocks(ends());
        if (receiver != null || ahead < 0 || (ahead > 0 && salvage)) {
            return;
        }
        requireAt(point);
        if (target == null
                && earlyEnough.test(point.ends())
                && inEach(point, BucketLedgerVerifier::mayAccept).allMatch(accepted -> accepted)) {
            candidates.put(inEach(point, BucketLedgerVerifier::endFor).toList(), point);
        }
    }

    private void requireAt(Point point) throws CorruptionException {
        String name = BucketObjects.pointName(point.number());
        requireShards(point.shards().size(), name);
        for (int shard = 0; shard < ledgers.size(); shard++) {
            if (!ledgers.get(shard).isAt(point.shards().get(shard))) {
                throw new CorruptionException(
                        name,
                        0,
                        0,
                        "restore point " + point.number() + " does not describe the blocks of shard " + shard
                                + ": expected " + point.ends().get(shard) + " with the root of its checkpoint, found "
                                + ledgers.get(shard).end());
            }
        }
    }

    /** Checks an object's shard count. The first object read determines the expected count. */
    private void requireShards(int found, String where) throws CorruptionException {
        if (ledgers.isEmpty()) {
            Stream.generate(() -> new BucketLedgerVerifier(trusted, acceptedCheckpoints))
                    .limit(found)
                    .forEach(ledgers::add);
        }
        if (found != ledgers.size()) {
            throw new CorruptionException(where, 0, 0, "expected " + ledgers.size() + " ledgers, found " + found);
        }
    }

    private BucketReport prove(boolean whole, long oldValues) throws IOException {
        Point point = Objects.requireNonNull(target);
        requireAt(point);
        List<RestoreReport> reports = new ArrayList<>();
        long kept = 0;
        for (BucketLedgerVerifier ledger : ledgers) {
            RestoreReport report = ledger.prove(objects.url(), whole);
            if (report.trusted() && report.checkpointSize() < report.blocks()) {
                throw new BackupRefusedException(objects.url()
                        + " cannot be proved: the given keys have not signed the blocks "
                        + report.checkpointSize() + " to " + (report.blocks() - 1) + " of ledger " + report.ledgerId()
                        + ". 'restore --drop-unsigned' leaves them out, and lists their entries");
            }
            reports.add(report);
            kept += ledger.erasures().kept().size();
        }
        boolean unfinished =
                whole && (catalog.end() > point.steps() || objects.nextStep(point.steps()) != Long.MAX_VALUE);
        return new BucketReport(reports, point.time(), objects.bytesRead(), 0, 0, unfinished, kept, oldValues);
    }
}
