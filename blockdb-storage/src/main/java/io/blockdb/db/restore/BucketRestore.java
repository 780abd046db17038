package io.blockdb.db.restore;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TimeText;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BucketReport;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.db.backup.BucketAudit;
import io.blockdb.db.backup.BucketBreakList;
import io.blockdb.db.backup.BucketFiles;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.backup.BucketObjects;
import io.blockdb.db.backup.LossReport;
import io.blockdb.db.backup.MissingBackupKeys;
import io.blockdb.db.backup.PackCatalog;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.ShardLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Creates a data directory from a continuous backup. It writes the ledgers into a temporary directory while
 * {@link BucketAudit} reads and verifies them, builds their indexes, and moves them into the target once everything is
 * verified. In a mode that may drop unverifiable blocks, a first pass finds where to end. If later blocks are omitted,
 * {@link ProtectionCarrier} finally applies their legal holds, revocations and other protections.
 *
 * <p>A progress file in the temporary directory records how many backup steps are restored. After a crash, the next run
 * with the same request verifies the ledgers there, and resumes. It starts again from the beginning if that
 * verification fails, if the mode may drop blocks, or if the previous run had begun to apply protections.
 *
 * <p>Not thread-safe.
 */
public final class BucketRestore implements BucketAudit.Receiver {
    private static final String PROGRESS = "RESTORED_STEPS";
    private static final int SAVE_STEPS = 100;
    private static final int SAVE_BYTES = 8 << 20;

    private final BucketObjects objects;
    private final MissingBackupKeys missingKeys;
    private final RestoreRequest request;
    private final RestoreTarget target;
    private final Path temporary;
    private final Options options;
    private final FileSystem fileSystem;
    private final RestoredLedger.Opener opener;
    private final Consumer<String> messages;
    private final List<LedgerRestoreWriter> ledgers = new ArrayList<>();

    /**
     * By shard: the most entries that may be restored. The limit makes the restore end before a prepared transaction
     * that cannot be resolved because one of the transaction's values is missing.
     */
    private final Map<Integer, Long> entriesMax = new HashMap<>();

    /** By shard: the end of the blocks that are either verified or already reported as lost. */
    private final List<End> accountedFor = new ArrayList<>();

    /**
     * The restore mode, initially that of the request. A point-in-time recovery becomes a salvage if newer objects need
     * a missing encryption key.
     */
    private RestoreRequest.Mode mode;

    private @Nullable LossReport losses;

    /** Whether the restored ledgers have all blocks read so far, so that a later run could resume from here. */
    private boolean resumable;

    private long savedSteps;
    private long savedBytes;

    /**
     * The state of one restored ledger that matters for finishing the restore.
     *
     * @param layout the shard layout, or null if the ledger is not a shard
     * @param parts the prepared parts of cross-shard transactions that are not resolved
     * @param breaks the recording gaps that are already ledger entries
     */
    private record ShardState(@Nullable ShardLayout layout, List<OpenPart> parts, List<Break> breaks) {}

    public BucketRestore(
            BucketObjects objects,
            RestoreRequest request,
            Path directory,
            Options options,
            RestoredLedger.Opener opener,
            Consumer<String> messages) {
        this.objects = objects;
        this.fileSystem = options.environment().fileSystem();
        this.target = new RestoreTarget(fileSystem, directory);
        this.temporary = target.temporary();
        this.missingKeys = new MissingBackupKeys(objects);
        this.request = request;
        this.mode = request.mode();
        this.options = options.withReadOnly(false)
                .withCreateIfMissing(false)
                .withCheckpointAtClose(false)
                .withAnchorPath(null);
        this.opener = opener;
        this.messages = messages;
    }

    /** Runs the restore. The resulting directory is read-only if it lacks blocks of the backup. */
    public RestoreResult run(CopyProgress progress) throws IOException {
        target.begin();
        if (isSalvage()) {
            objects.skipUnreadable();
        }
        RestoreResult result;
        try {
            result = restoreFrom(readProgress(), progress);
        } catch (BackupRefusedException e) {
            boolean mayBePartial = isSalvage() || request.height() != null || request.time() != null;
            if (!mayBePartial || !missingKeys.leaveBeginning()) {
                throw missingKeys.advise(e);
            }
            missingKeys.skip();
            mode = RestoreRequest.Mode.SALVAGE;
            result = restoreFrom(0, progress);
        }
        if (result.isReadOnly()) {
            DataDirectory.markAsPast(fileSystem, temporary);
        }
        fileSystem.syncDirectory(temporary);
        target.finish();
        return result;
    }

    /**
     * Attempts the restore until it has a result. If a resumed attempt finds corruption, the next one starts from step
     * 0.
     *
     * @param steps the number of backup steps that an interrupted run has restored, or 0
     */
    private RestoreResult restoreFrom(long steps, CopyProgress progress) throws IOException {
        RestoreResult result = null;
        for (long first = steps; result == null; first = 0) {
            try {
                result = attempt(first, progress);
            } catch (CorruptionException e) {
                if (first == 0) {
                    delete(PROGRESS);
                    throw BucketAudit.refused(objects, e);
                }
            }
        }
        return result;
    }

    private boolean isStrict() {
        return mode == RestoreRequest.Mode.STRICT;
    }

    private boolean isSalvage() {
        return mode == RestoreRequest.Mode.SALVAGE;
    }

    private Path directoryOf(int shard) {
        return shard == 0 ? temporary : temporary.resolve("shards/" + shard);
    }

    /**
     * Restores the backup from the step {@code first} on. Returns null if the restore must be repeated with an earlier
     * end.
     */
    private @Nullable RestoreResult attempt(long first, CopyProgress progress) throws IOException {
        BucketAudit audit = new BucketAudit(objects, request.trusted(), isSalvage(), progress);
        Point proved = null;
        if (!isStrict()) {
            target.create();
            proved = audit.lastProved(this::canEnd);
            if (!audit.rotation().isEmpty()) {
                messages.accept(
                        "the newest blocks are left out, because another key has signed them. That is a rotation"
                                + " or a forgery. " + audit.rotation());
            }
            audit = audit.again();
        }
        Point targetPoint = proved != null ? proved : Objects.requireNonNull(audit.newest());
        Point cut = cutAt(audit.catalog(), targetPoint);
        prepare(first, targetPoint.shards().size());
        try (LossReport lost = new LossReport(fileSystem, temporary)) {
            losses = lost;
            ProtectionCarrier protections = new ProtectionCarrier(
                    request.laterProtections(), !request.trusted().isEmpty());
            BucketReport report = copy(audit, first, targetPoint, cut, lost, protections);
            List<ShardState> states = new ArrayList<>();
            for (int shard = 0; shard < ledgers.size(); shard++) {
                try (RestoredLedger ledger = opener.open(directoryOf(shard), options)) {
                    states.add(new ShardState(ledger.layout(), ledger.openParts(), ledger.writtenBreaks()));
                    protections.survey(ledger);
                }
                if (!check(states.get(shard), shard, report.ledgers())) {
                    return null;
                }
            }
            List<CorruptionException> corruptions = new ArrayList<>(audit.damage());
            corruptions.removeIf(missingKeys::explain);
            if (mode != request.mode() && !corruptions.isEmpty()) {
                throw corruptions.get(0); // Without a salvage request, only missing keys are tolerated.
            }
            corruptions.addAll(BucketFiles.read(
                    objects, report.ledgers(), Buckets.directory(options.environment(), temporary)::put));
            corruptions.removeIf(missingKeys::explain);
            corruptions.addAll(missingKeys.unopened());
            for (CorruptionException object : corruptions) {
                lost.object(object);
            }
            return protect(lost.result(report, missingKeys.ids()), states, protections);
        }
    }

    /**
     * Stores the recording gaps beside each ledger. If the restore has omitted blocks, also resolves decided
     * transactions, and applies the omitted blocks' legal holds, revocations and other protections. A complete ledger
     * gets no new entries, because they would fork it from the original.
     */
    private RestoreResult protect(RestoreResult result, List<ShardState> states, ProtectionCarrier protections)
            throws IOException {
        delete(PROGRESS);
        long now = options.environment().clock().micros();
        BreakList backupGaps = BucketBreakList.read(objects);
        for (int shard = 0; shard < states.size(); shard++) {
            if (result.isReadOnly()) {
                try (RestoredLedger ledger = opener.open(directoryOf(shard), options)) {
                    endDecidedParts(ledger, states.get(shard));
                    protections.carryInto(ledger, now);
                }
            }
            LedgerId id = result.report().ledgers().get(shard).ledgerId();
            List<Break> compromises = protections.thefts(id);
            End end = ledgers.get(shard).end();
            List<Break> earlier = new ArrayList<>(compromises);
            for (Break each : backupGaps.of(shard)) {
                boolean written =
                        states.get(shard).breaks().stream().map(Break::key).anyMatch(each.key()::equals);
                if (!written
                        && (each.kind() == Break.Kind.STOLEN_KEY
                                ? protections.takesNotedTheft(each, messages)
                                : concerns(each, end))) {
                    earlier.add(each);
                }
            }
            target.recordBreak(directoryOf(shard), earlier, end, now);
            if (!compromises.isEmpty()) {
                // Write the key compromises as entries now, because no signature covers a pending recording gap. The
                // ledger has forked anyway.
                try (RestoredLedger ledger = opener.open(directoryOf(shard), options)) {
                    ledger.writeBreaks();
                }
            }
        }
        return result.isReadOnly() ? result.with(protections.report()) : result;
    }

    /**
     * Returns whether a recording gap lies within the restored blocks. A gap for a data loss counts if the last block
     * before it is restored. Any other gap counts only if the next block is restored too.
     */
    private static boolean concerns(Break earlier, End restored) {
        return earlier.kind().isLoss() ? earlier.blocks() <= restored.blocks() : earlier.blocks() < restored.blocks();
    }

    /**
     * Commits or aborts each prepared part of a cross-shard transaction whose outcome the transaction's home shard has
     * recorded. Normally a read of a locked key resolves such a part, but a read-only database cannot do that.
     */
    private void endDecidedParts(RestoredLedger ledger, ShardState state) throws IOException {
        for (LedgerId id : state.parts().stream().map(OpenPart::home).distinct().toList()) {
            Path homeDirectory =
                    directoryOf(Objects.requireNonNull(state.layout()).shardOf(id));
            try (RestoredLedger home = opener.open(homeDirectory, options.withReadOnly(true))) {
                for (OpenPart part : state.parts()) {
                    TransactionOutcome outcome = part.home().equals(id) ? home.outcome(part.transaction()) : null;
                    if (outcome != null) {
                        long decision = outcome.committed() ? outcome.sequence() : Operation.EndPart.ABORTED;
                        ledger.write(List.of(new Operation.EndPart(part.transaction(), decision)));
                    }
                }
            }
        }
    }

    private boolean canEnd(List<End> ends) {
        return entriesMax.entrySet().stream()
                .allMatch(limit -> ends.get(limit.getKey()).entries() <= limit.getValue());
    }

    private void prepare(long first, int shards) throws IOException {
        target.create();
        DataDirectory.unmarkAsPast(fileSystem, temporary);
        delete(RestoreResult.LOST);
        delete(MemberList.FILE_NAME);
        delete(KnownBackups.ALL_NAME);
        delete(DataDirectory.BACKUP_WRITER);
        delete(DataDirectory.BACKUPS_FORMER);
        for (String name : fileSystem.list(temporary)) {
            if (Buckets.isUnfinished(name)) {
                delete(name);
            }
        }
        if (first == 0) {
            delete(PROGRESS);
            target.clear();
        }
        DataDirectory locked = DataDirectory.open(fileSystem, temporary, false, true);
        try (locked) {
            for (int shard = 0; shard < shards; shard++) {
                target.deleteIndex(directoryOf(shard));
            }
        }
        savedSteps = first;
        resumable = isStrict();
        ledgers.clear();
        accountedFor.clear();
    }

    private void delete(String name) throws IOException {
        for (Path file : List.of(temporary.resolve(name), temporary.resolve(name + ".tmp"))) {
            if (fileSystem.exists(file)) {
                fileSystem.delete(file);
                fileSystem.syncDirectory(temporary);
            }
        }
    }

    private BucketReport copy(
            BucketAudit audit,
            long first,
            Point targetPoint,
            @Nullable Point cut,
            LossReport lost,
            ProtectionCarrier protections)
            throws IOException {
        audit.aimAt(targetPoint);
        accountedFor.addAll(targetPoint.ends());
        Closeable all = () -> close(0);
        try (all) {
            for (int shard = 0; shard < targetPoint.shards().size(); shard++) {
                long last = cut != null
                        ? cut.ends().get(shard).blocks() - 1
                        : Objects.requireNonNullElse(request.height(), Long.MAX_VALUE);
                ledgers.add(new LedgerRestoreWriter(
                        directoryOf(shard),
                        options,
                        last,
                        Objects.requireNonNullElse(request.time(), Long.MAX_VALUE),
                        protections));
                ledgers.get(shard).resume(audit, shard);
            }
            BucketReport whole = audit.read(first, isStrict(), this);
            List<End> ends = ledgers.stream().map(LedgerRestoreWriter::end).toList();
            if (cut != null && !cut.ends().equals(ends)) {
                throw new CorruptionException(
                        BucketObjects.pointName(cut.number()), 0, 0, "expected " + cut.ends() + ", found " + ends);
            }
            if (!isStrict()) {
                reportLosses(audit.newest(), lost);
            }
            Point signed = End.isWithin(targetPoint.ends(), ends)
                    ? targetPoint
                    : audit.catalog().newestPoint(early -> End.isWithin(early, ends));
            return finish(whole, signed, lost);
        }
    }

    /**
     * Returns the restore point at which a point-in-time recovery of shards ends. Returns null if no time is requested,
     * or if there is only one ledger, which can end at any block.
     */
    private @Nullable Point cutAt(PackCatalog catalog, Point targetPoint) throws IOException {
        Long height = request.height();
        Long time = request.time();
        if (targetPoint.shards().size() == 1) {
            long last = targetPoint.ends().get(0).blocks() - 1;
            if (height != null && (height < 0 || height > last)) {
                throw new IllegalArgumentException(objects.url() + " has no block " + height
                        + (missingKeys.ids().isEmpty() ? "" : " that this backup key opens")
                        + ": its newest is " + last);
            }
            return null;
        }
        if (height != null) {
            throw new IllegalArgumentException(objects.url() + " has shards, which have no common height; give a time");
        }
        if (time == null) {
            return null;
        }
        Point cut = catalog.newestPoint(
                ends -> End.time(ends) <= time && End.isWithin(ends, targetPoint.ends()) && canEnd(ends));
        if (cut == null) {
            throw new IllegalArgumentException(objects.url() + " has no restore point before " + TimeText.of(time));
        }
        return cut;
    }

    @Override
    public void take(int shard, LedgerBlock block, Values values) throws IOException {
        resumable &= ledgers.get(shard).wants(block.header());
        try {
            ledgers.get(shard).take(block, values);
        } catch (CorruptionException e) {
            // Change the exception's type, or the audit would treat it as corruption in the backup and continue.
            throw new IOException("cannot write to " + directoryOf(shard) + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void takeUnproved(int shard, LedgerBlock block) throws IOException {
        resumable = false;
        if (isStrict() || block.header().height() < accountedFor.get(shard).blocks()) {
            return;
        }
        block.checkEntriesRoot();
        block.checkValues();
        LossReport lost = Objects.requireNonNull(losses);
        lost.blocks(
                shard,
                accountedFor.get(shard),
                block.header().height(),
                block.header().firstSequence());
        ledgers.get(shard).takeUnproved(shard, block, lost);
        accountedFor.set(shard, End.after(block));
    }

    /**
     * Reports the blocks that are lost at the end of each ledger. Also reports the lost values, and appends an erasure
     * entry for each.
     */
    private void reportLosses(@Nullable Point newest, LossReport lost) throws IOException {
        for (int shard = 0; shard < ledgers.size(); shard++) {
            End last = newest == null || newest.shards().size() != ledgers.size()
                    ? End.NONE
                    : newest.ends().get(shard);
            if (last.blocks() > accountedFor.get(shard).blocks()) {
                lost.blocks(shard, accountedFor.get(shard), last.blocks(), last.entries());
                accountedFor.set(shard, last);
            }
            ledgers.get(shard).explainMissing(shard, request.trusted().isEmpty(), lost);
        }
        if (!isSalvage() && lost.lostValues() > 0) {
            throw new CorruptionException(BucketObjects.VALUES, 0, 0, "values are missing, but no entry erases them");
        }
    }

    @Override
    public void reached(long steps) throws IOException {
        if (resumable
                && steps > savedSteps
                && (steps - savedSteps >= SAVE_STEPS || objects.bytesRead() - savedBytes >= SAVE_BYTES)) {
            for (LedgerRestoreWriter ledger : ledgers) {
                ledger.sync();
            }
            new FileCopies(fileSystem).write((describe() + steps).getBytes(UTF_8), temporary.resolve(PROGRESS));
            savedSteps = steps;
            savedBytes = objects.bytesRead();
        }
    }

    private String describe() {
        return objects.url() + "\n" + request.mode() + " " + request.height() + " " + request.time() + "\n";
    }

    /** Returns how many backup steps an interrupted run with the same request has restored, or 0 if there was none. */
    private long readProgress() throws IOException {
        byte[] file = Buckets.directory(options.environment(), temporary).get(PROGRESS, LENGTH_MAX);
        String text = file == null ? "" : new String(file, UTF_8);
        return text.matches(Pattern.quote(describe()) + "[0-9]{1,16}")
                ? Long.parseLong(text.substring(describe().length()))
                : 0;
    }

    private void close(int first) throws IOException {
        if (first < ledgers.size()) {
            LedgerRestoreWriter ledger = ledgers.get(first);
            try (ledger) {
                close(first + 1);
            }
        }
    }

    private BucketReport finish(BucketReport whole, @Nullable Point signed, LossReport lost) throws IOException {
        List<RestoreReport> reports = new ArrayList<>();
        long time = 0;
        long leftOut = 0;
        long erasedLater = -lost.lostValues();
        for (int shard = 0; shard < ledgers.size(); shard++) {
            LedgerRestoreWriter ledger = ledgers.get(shard);
            RestoreReport proved = whole.ledgers().get(shard);
            reports.add(ledger.finish(
                    proved, signed == null ? null : signed.shards().get(shard).checkpoint()));
            time = Math.max(time, ledger.end().time());
            leftOut += Math.max(proved.blocks(), accountedFor.get(shard).blocks())
                    - ledger.end().blocks();
            erasedLater += ledger.erasedLater().size();
        }
        return new BucketReport(
                reports, time, whole.bytes(), leftOut, erasedLater, whole.unfinished(), whole.erasedKept(), 0);
    }

    /**
     * Checks that a restored ledger is the expected shard. Returns false if a prepared transaction in the ledger lacks
     * a value, so that the restore must be repeated with an earlier end. Throws instead if the request does not allow
     * an earlier end.
     */
    private boolean check(ShardState opened, int shard, List<RestoreReport> all) throws BackupRefusedException {
        ShardLayout layout = opened.layout();
        boolean fits = layout == null
                ? all.size() == 1
                : layout.count() == all.size()
                        && layout.ledger(shard).equals(all.get(shard).ledgerId())
                        && layout.ledger(0).equals(all.get(0).ledgerId());
        if (!fits) {
            throw new BackupRefusedException(objects.url() + " cannot be proved: ledger "
                    + all.get(shard).ledgerId() + " does not say that it is shard " + shard + " of these "
                    + all.size());
        }
        for (OpenPart part : opened.parts()) {
            if (ledgers.get(shard).erasedLater().next(part.sequence() - part.entries()) < part.sequence()) {
                if (isStrict() && (request.time() == null || all.size() == 1)) {
                    throw new BackupRefusedException(
                            "at that block a transaction was open in shard " + shard
                                    + ", and one of its values was erased later, so it could not end. Restore to an earlier one");
                }
                messages.accept("the restore ends before a transaction that was open in shard " + shard
                        + ", because one of its values is erased or lost");
                entriesMax.put(shard, part.sequence());
                return false;
            }
        }
        return true;
    }
}
