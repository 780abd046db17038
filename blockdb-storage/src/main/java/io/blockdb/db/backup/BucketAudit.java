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
 * Reads a continuous backup once, from its first block to its newest restore point, and proves it.
 *
 * <p>Threading: one thread.
 */
public final class BucketAudit implements BucketScanner.Sink {
    private final BucketObjects objects;
    private final List<CheckpointVerifier> trusted;
    private final boolean salvage;
    private final CopyProgress progress;
    private final List<BucketLedgerVerifier> ledgers = new ArrayList<>();
    private final List<CorruptionException> damage = new ArrayList<>();

    private PackCatalog catalog;

    /** Null only in a salvage that has found none. */
    private @Nullable Point newest;

    /** The point up to which blocks are proved. Null while {@link #lastProved} looks for it. */
    private @Nullable Point goal;

    /**
     * What {@link #lastProved} has found so far: for the ends of retired keys, the newest point that must lead to them.
     */
    private final Map<List<Optional<KeyEnd>>, Point> candidates = new HashMap<>();

    /** As in {@link SignatureAudit}. */
    private final Set<Checkpoint> proved = new HashSet<>();

    /** Where {@link #lastProved} must end. */
    private Predicate<List<End>> earlyEnough = ends -> true;

    private @Nullable Receiver receiver;

    public interface Receiver {
        /** Takes a block whose hashes are right. Its checkpoint is checked at the end. */
        void take(int shard, LedgerBlock block, Values values) throws IOException;

        /** Takes a block after the goal. Such blocks may come twice, or with gaps. */
        void takeUnproved(int shard, LedgerBlock block) throws IOException;

        /** All blocks of the first steps have come. */
        void reached(long steps) throws IOException;
    }

    /** @param salvage whether to read on after an object that is lost */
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

    /** Begins a second read. It knows which checkpoints this one has proved with the blocks after them. */
    public BucketAudit again() throws IOException {
        BucketAudit next = new BucketAudit(objects, trusted, salvage, progress);
        next.proved.addAll(proved);
        return next;
    }

    /** The point is newer than the listing, so it covers all packs. */
    private void findNewest() throws IOException {
        long last = objects.lastPoint();
        Point found = catalog.newestPoint(ends -> true);
        try {
            found = last > (found == null ? -1 : found.number()) ? objects.point(last, LENGTH_MAX) : found;
        } catch (CorruptionException e) {
            if (objects.lastPoint() > last) {
                findNewest(); // A server has packed and deleted the point since it was listed.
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

    /** The objects that were missing or damaged. */
    public List<CorruptionException> damage() {
        return damage;
    }

    /** As {@code ContinuousBackup.verify}. */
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

    /** Finds the last point that can be proved. One ledger without trusted keys can end at any block. */
    public Point lastProved(Predicate<List<End>> early) throws IOException {
        earlyEnough = early;
        scan(0, true);
        Point found = candidates.values().stream()
                .sorted(Comparator.comparingLong(Point::number).reversed())
                .filter(point -> inEach(point, BucketLedgerVerifier::accepts).allMatch(accepted -> accepted))
                .findFirst()
                .orElse(null);
        if (trusted.isEmpty() && ledgers.size() == 1 && End.blocks(ends()) > 0 && early.test(ends())) {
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

    /** After {@link #lastProved}: says so if another key of a ledger has signed the newest point. Otherwise empty. */
    public String rotation() {
        Point point = newest;
        return point == null || point.shards().size() != ledgers.size()
                ? ""
                : inEach(point, BucketLedgerVerifier::rotation)
                        .filter(text -> !text.isEmpty())
                        .findFirst()
                        .orElse("");
    }

    private <T> Stream<T> inEach(Point point, BiFunction<BucketLedgerVerifier, Shard, T> question) {
        return IntStream.range(0, ledgers.size())
                .mapToObj(shard ->
                        question.apply(ledgers.get(shard), point.shards().get(shard)));
    }

    /** Sets the point up to which blocks are proved, before the first of them comes. */
    public void aimAt(Point point) throws CorruptionException {
        requireShards(point.shards().size(), BucketObjects.POINTS);
        for (int shard = 0; shard < ledgers.size(); shard++) {
            ledgers.get(shard).expect(point.shards().get(shard).checkpoint());
        }
        goal = point;
    }

    /** Checks a block that an interrupted restore has written. */
    public void replay(int shard, LedgerBlock block, Values values) throws IOException {
        ledgers.get(shard).add(block, values, false);
    }

    /**
     * Reads from a step on, and proves the blocks up to the goal.
     *
     * @param whole whether the goal is the newest point, and an erasure must explain each missing value
     */
    public BucketReport read(long first, boolean whole, Receiver taker) throws IOException {
        receiver = taker;
        scan(first, whole);
        return prove(whole, 0);
    }

    /** @param follow whether to go on to a newer point if a server has packed, or removed an erased value, meanwhile */
    private void scan(long first, boolean follow) throws IOException {
        try (BucketScanner scanner = new BucketScanner(objects, catalog, first, this)) {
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
                    if (goal != null) {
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
            long limit = goal == null
                    ? Long.MAX_VALUE
                    : goal.shards().get(shard).end().blocks();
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
        if (goal == null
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

    /** The first object says how many ledgers there are. */
    private void requireShards(int found, String where) throws CorruptionException {
        if (ledgers.isEmpty()) {
            Stream.generate(() -> new BucketLedgerVerifier(trusted, proved))
                    .limit(found)
                    .forEach(ledgers::add);
        }
        if (found != ledgers.size()) {
            throw new CorruptionException(where, 0, 0, "expected " + ledgers.size() + " ledgers, found " + found);
        }
    }

    private BucketReport prove(boolean whole, long oldValues) throws IOException {
        Point point = Objects.requireNonNull(goal);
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
