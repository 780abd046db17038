package io.blockdb.db.repair;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Options;
import io.blockdb.db.RepairReport;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.MemberList;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.TableSpansFile;
import io.blockdb.db.verify.Scrubber;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCopy;
import io.blockdb.ledger.LedgerRepairer;
import io.blockdb.ledger.SegmentRepairPlan;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.proof.Checkpoint;
import io.blockdb.segments.FrameIndexFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a closed database: restores its ledger from data that can be authenticated, and rebuilds the files derived
 * from it.
 * <ol>
 *   <li>If {@code ledger/} is empty, its volume may not be mounted. Without a backup to repair from, say so and change
 *       nothing. With one, proceed, and explain in the report how to undo a ledger that was written to the wrong disk.
 *   <li>Repair a corrupt ledger with {@link LedgerRepairer}. Headers and seals are reconstructed from the surrounding
 *       data. Blocks are taken only from the given backup, and only if the blocks on both sides of the gap confirm
 *       them. All erasures are executed again.
 *   <li>If blocks remain lost, stop. The report lists them, with the keys that the index still has. The index is kept,
 *       because it could not be rebuilt.
 *   <li>Otherwise discard the index if it is corrupt, or if the ledger was repaired, since an erasure may have to be
 *       repeated. Do the same with the ledger's Merkle tree. Opening the database once rebuilds both.
 * </ol>
 *
 * <p>Replaced files are kept in {@link Quarantine}. Crashes: each segment is replaced atomically, and the manifest is
 * deleted before the files that it lists. The next repair completes an interrupted one.
 *
 * <p>Threading: not thread-safe.
 */
public final class DatabaseRepair {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseRepair.class);
    private static final String INDEX = "index/";
    private static final String TREE = "tree/";
    private static final String LEDGER = "ledger/";
    private static final String HEAD = "ledger/HEAD";
    private static final String UNMOUNTED =
            "ledger/ has no files. If it has a volume of its own, is it mounted? Nothing"
                    + " was changed. If the ledger is really lost, run 'verify --repair --from-backup DIR'";
    private static final String MAYBE_WRONG_DISK =
            "was empty, and no volume is mounted there. If it has a volume of its own, the copy's blocks are now on the"
                    + " wrong disk. Then write nothing: empty ledger/ again, mount the volume, and run 'verify'";

    /**
     * The maximum number of lost values that the report lists individually. One lost segment can contain the erasures
     * of a million values.
     */
    private static final int VALUES_NAMED = 1000;

    /** Opens a database and closes it again, which rebuilds any missing derived files. */
    @FunctionalInterface
    public interface Opener {
        void openAndClose(Path directory, Options options) throws IOException;
    }

    private final Path root;
    private final Options options;
    private final FileSystem fileSystem;
    private final @Nullable Path copy;
    private final Opener opener;
    private final CopyProgress progress;

    /**
     * The corruption that verification found: a description for each file, by its path relative to the data directory.
     */
    private final Map<String, String> findings;

    private final List<RepairReport.Step> steps = new ArrayList<>();
    private final List<RepairReport.Loss> losses = new ArrayList<>();
    private final List<String> notRepaired = new ArrayList<>();
    private long bytesDone;
    private boolean erasuresAgain;

    /**
     * Prepares the repair of the database in {@code root}.
     *
     * @param copy the backup from which blocks may be taken, or null
     * @param opener opens the repaired database once, which rebuilds the files derived from the ledger
     */
    public DatabaseRepair(
            Path root,
            Options options,
            Map<String, String> findings,
            @Nullable Path copy,
            Opener opener,
            CopyProgress progress) {
        this.root = root;
        this.options = options.withReadOnly(false).withCreateIfMissing(false);
        this.fileSystem = options.environment().fileSystem();
        this.findings = new LinkedHashMap<>(findings);
        this.copy = copy;
        this.opener = opener;
        this.progress = progress;
    }

    public RepairReport run() throws IOException {
        boolean empty = isLedgerEmpty();
        if (empty && copy == null) {
            return new RepairReport(false, "", List.of(), List.of(), List.of(UNMOUNTED));
        }
        Quarantine quarantine =
                new Quarantine(fileSystem, root, options.environment().clock().micros(), copy);
        boolean rebuild;
        List<Path> unfinished;
        try (DataDirectory data = DataDirectory.open(fileSystem, root, false, false)) {
            // Restart background verification, because the repair may replace files that it has already checked.
            delete(Scrubber.PROGRESS_FILE);
            unfinished = Quarantine.unfinished(fileSystem, root);
            boolean repaired = repairLedger(data, quarantine);
            if (repaired && empty && !fileSystem.isMountPoint(data.ledger())) {
                steps.add(new RepairReport.Step(LEDGER, MAYBE_WRONG_DISK));
            }
            if (!losses.isEmpty() || !notRepaired.isEmpty()) {
                return ended(quarantine);
            }
            data.checkLock();
            rebuild = discardDerived(data, quarantine, repaired || !unfinished.isEmpty()) || erasuresAgain;
            // Rebuild only if the ledger is now intact. Corruption of other files, which is listed below, does not
            // prevent it.
            rebuild &= notRepaired.isEmpty();
            for (String file : findings.keySet()) {
                if (!isLedger(file) && !isDerived(file)) {
                    notRepaired.add(file + " cannot be rebuilt from the ledger: " + findings.get(file));
                }
            }
        }
        if (rebuild) {
            opener.openAndClose(root, options);
        }
        for (Path report : unfinished) {
            Quarantine.finish(fileSystem, report);
            steps.add(new RepairReport.Step(
                    root.relativize(report).toString(), "the interrupted repair that it describes was completed"));
        }
        return ended(quarantine);
    }

    /**
     * Returns whether {@code ledger/} is missing or empty. An intact ledger on an unmounted volume looks the same as a
     * lost one.
     */
    private boolean isLedgerEmpty() throws IOException {
        try (DataDirectory data = DataDirectory.openBesideWriter(fileSystem, root)) {
            return !fileSystem.exists(data.ledger())
                    || Set.of(FileSystem.LOST_AND_FOUND).containsAll(fileSystem.list(data.ledger()));
        }
    }

    private RepairReport ended(Quarantine quarantine) throws IOException {
        RepairReport report = report(quarantine);
        if (quarantine.isBegun() || !losses.isEmpty() || !notRepaired.isEmpty()) {
            quarantine.report(report, true);
        }
        return report(quarantine);
    }

    private RepairReport report(Quarantine quarantine) {
        return new RepairReport(
                losses.isEmpty() && notRepaired.isEmpty(),
                quarantine.name(),
                List.copyOf(steps),
                List.copyOf(losses),
                List.copyOf(notRepaired));
    }

    private static boolean isLedger(String file) {
        return file.startsWith(LEDGER);
    }

    private static boolean isDerived(String file) {
        return file.startsWith(INDEX) || file.startsWith(TREE);
    }

    /**
     * Returns whether a file belongs to a secondary index or a proved table, each of which has a subdirectory of
     * {@code index/}.
     */
    private static boolean isInIndexSubdirectory(String file) {
        return file.startsWith(INDEX) && file.indexOf('/', INDEX.length()) > 0;
    }

    /** Repairs the ledger if verification found it corrupt. Returns whether a segment was replaced. */
    private boolean repairLedger(DataDirectory data, Quarantine quarantine) throws IOException {
        boolean corrupt = findings.keySet().stream().anyMatch(file -> isLedger(file) && !file.equals(HEAD));
        if (!corrupt) {
            return false;
        }
        if (copy == null) {
            return repairLedger(data, quarantine, null);
        }
        try (DataDirectory backup = DataDirectory.open(fileSystem, copy, true, false)) {
            return repairLedger(data, quarantine, backup);
        }
    }

    private boolean repairLedger(DataDirectory data, Quarantine quarantine, @Nullable DataDirectory backup)
            throws IOException {
        IndexVersion version = manifest(data);
        LedgerId copyId = backup == null ? null : Ledger.idOf(fileSystem, backup.ledger());
        LedgerId id = Ledger.idOf(fileSystem, data.ledger());
        if (id == null) {
            id = version != null && version.ledgerId() != null ? version.ledgerId() : anchoredId(data);
        }
        if (id == null) {
            id = copyId;
        }
        if (backup != null && copyId == null) {
            throw new BackupRefusedException(backup.root() + " contains no readable segment of a ledger");
        }
        if (backup != null && !Objects.equals(copyId, id)) {
            throw new BackupRefusedException(backup.root() + " is a copy of ledger " + copyId + ", not of " + id);
        }
        if (id == null) {
            notRepaired.add(LEDGER + ": the id of the ledger is unknown, because no segment is readable");
            return false;
        }
        LedgerRepairer.Result found = runRepairer(data, backup, id, version, false);
        if (backup != null && !found.lost().isEmpty()) {
            LedgerRepairer.Result other = runRepairer(data, backup, id, version, true);
            found = other.lost().size() < found.lost().size() ? other : found;
        }
        for (SegmentRepairPlan plan : found.plans()) {
            plan.write(data.fencedFiles());
            if (plan.replaces()) {
                quarantine.keep(plan.name(), findings.getOrDefault(plan.name(), "damaged"));
            }
        }
        if (!found.plans().isEmpty()) {
            quarantine.report(report(quarantine), false);
        }
        if (!found.plans().isEmpty()
                || (found.lost().isEmpty() && found.valuesLost().isEmpty())) {
            forgetErasures(data, version);
        }
        LedgerPoint copiedEnd = found.copiedEnd();
        if (copiedEnd != null && found.lost().isEmpty() && !hasOtherMembers()) {
            BreaksFile.add(
                    data.fencedFiles(),
                    root,
                    Break.after(
                            Break.Kind.REPAIRED,
                            copiedEnd,
                            options.environment().clock().micros()));
        }
        for (SegmentRepairPlan plan : found.plans()) {
            plan.install(data.fencedFiles());
            steps.add(new RepairReport.Step(plan.name(), String.join(", ", plan.changeTexts())));
        }
        for (LedgerRepairer.LostRange lost : found.lost()) {
            recordLoss(lost);
        }
        for (long sequence : found.valuesLost().stream().limit(VALUES_NAMED).toArray()) {
            notRepaired.add("The value of sequence " + sequence + " is missing or altered, but no entry erases it"
                    + (backup == null
                            ? ""
                            : found.lost().isEmpty()
                                    ? ", and the copy does not contain it"
                                    : "; a lost block may have erased it, so it is not taken from the copy"));
        }
        if (found.valuesLost().size() > VALUES_NAMED) {
            notRepaired.add("The same holds for " + (found.valuesLost().size() - VALUES_NAMED) + " more values");
        }
        return !found.plans().isEmpty();
    }

    /**
     * Returns whether this is a member of a cluster with other members, from which it will fetch the blocks that it
     * lacks.
     */
    private boolean hasOtherMembers() throws IOException {
        MemberList members = DataDirectory.belongsToMember(fileSystem, root) ? MemberList.read(fileSystem, root) : null;
        return members != null && members.addresses().size() > 1;
    }

    /**
     * Resets the erasure watermark in the manifest, so that the next open executes all erasures again. The corruption
     * may be an erased value that reappeared, and a block from the backup may contain one. This precedes replacing any
     * segment, so that a crash cannot leave such a value recorded as overwritten.
     */
    private void forgetErasures(DataDirectory data, @Nullable IndexVersion version) throws IOException {
        erasuresAgain = true;
        if (version != null && version.erasuresDoneThrough() > 0) {
            Manifest.write(fileSystem, data.index(), version.withoutErasures());
        }
    }

    private LedgerRepairer.Result runRepairer(
            DataDirectory data,
            @Nullable DataDirectory backup,
            LedgerId id,
            @Nullable IndexVersion version,
            boolean copyFirst)
            throws IOException {
        return new LedgerRepairer(
                        fileSystem,
                        data.ledger(),
                        backup == null ? null : backup.ledger(),
                        id,
                        evidence(data, version, id),
                        anchor(data, id),
                        copyFirst,
                        bytes -> progress.done(bytesDone += bytes, 0))
                .run();
    }

    private void recordLoss(LedgerRepairer.LostRange lost) throws IOException {
        long end = lost.toSequence() < 0 ? Long.MAX_VALUE : lost.toSequence();
        losses.add(new RepairReport.Loss(
                lost.file(),
                lost.fromHeight(),
                lost.toHeight(),
                lost.fromSequence(),
                lost.toSequence(),
                new LostKeyFinder(fileSystem, root).find(lost.fromSequence(), end)));
    }

    private @Nullable IndexVersion manifest(DataDirectory data) throws IOException {
        try {
            return Manifest.read(fileSystem, data.index());
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.warn("the manifest cannot be used as evidence: {}", e.getMessage());
            return null;
        }
    }

    /** Returns the ledger id of the checkpoint in {@code keys/ANCHOR}, or null if there is none. */
    private @Nullable LedgerId anchoredId(DataDirectory data) throws IOException {
        Checkpoint signed = AnchorFormat.readUnverified(fileSystem, data.keys());
        return signed == null ? null : signed.origin().ledgerId();
    }

    /**
     * Returns the tree size and root of the checkpoint in {@code keys/ANCHOR}; null if there is none, or it belongs to
     * another ledger.
     */
    private LedgerRepairer.@Nullable Anchor anchor(DataDirectory data, LedgerId id) throws IOException {
        Checkpoint signed = AnchorFormat.readUnverified(fileSystem, data.keys());
        return signed == null || !signed.origin().ledgerId().equals(id)
                ? null
                : new LedgerRepairer.Anchor(signed.treeSize(), signed.root());
    }

    /**
     * Returns the points that the ledger is known to have reached durably, according to the manifest and
     * {@code ledger/HEAD}.
     */
    private List<LedgerPoint> evidence(DataDirectory data, @Nullable IndexVersion version, LedgerId id)
            throws IOException {
        List<LedgerPoint> points = new ArrayList<>();
        LedgerPoint reached = version == null || !Objects.equals(id, version.ledgerId()) ? null : version.reached();
        if (reached != null) {
            points.add(reached);
        }
        try {
            LedgerPoint recorded = LedgerCopy.recorded(fileSystem, data.ledger());
            if (!recorded.isGenesis()) {
                points.add(recorded);
            }
        } catch (CorruptionException e) {
            LOG.warn("the record of the last clean close cannot be used as evidence: {}", e.getMessage());
        }
        return points;
    }

    /**
     * Quarantines or deletes corrupt derived files, so that opening the database rebuilds them.
     *
     * @param all whether to discard the index and the Merkle tree even if they are not corrupt
     * @return whether there is anything to rebuild
     */
    private boolean discardDerived(DataDirectory data, Quarantine quarantine, boolean all) throws IOException {
        List<String> corrupt = new ArrayList<>();
        for (String file : findings.keySet()) {
            if (file.startsWith(FrameIndexFile.DIRECTORY)) {
                delete(file);
                steps.add(new RepairReport.Step(file, "deleted; the open database writes it again"));
            } else if (file.equals(TableSpansFile.PATH)) {
                quarantine.keep(file, findings.getOrDefault(file, ""));
                delete(file);
                reportReplaced(file, quarantine, "the next flush writes it again");
            } else if (isDerived(file)) {
                corrupt.add(file);
            }
        }
        boolean head = findings.containsKey(HEAD);
        if (corrupt.isEmpty() && !head && !all) {
            return false;
        }
        String manifest = INDEX + Manifest.FILE_NAME;
        IndexVersion version = manifest(data);
        LedgerId id = Ledger.idOf(fileSystem, data.ledger());
        LedgerPoint reached = version == null || !Objects.equals(id, version.ledgerId()) ? null : version.reached();
        for (String file : corrupt) {
            if (isInIndexSubdirectory(file)) {
                // Delete the file's whole directory instead of quarantining it. It may contain parts of values, and a
                // later erasure would not reach them in the quarantine.
                String directory = file.substring(0, file.indexOf('/', INDEX.length()));
                if (RunDirectories.isName(directory.substring(INDEX.length()))) {
                    RunDirectories.delete(fileSystem, root.resolve(directory));
                } else {
                    FieldIndex.delete(fileSystem, root.resolve(directory));
                }
                steps.add(new RepairReport.Step(directory, "deleted, and built again from the ledger"));
                continue;
            }
            quarantine.keep(file, findings.getOrDefault(file, ""));
        }
        if (head) {
            quarantine.keep(HEAD, findings.getOrDefault(HEAD, ""));
        }
        boolean index =
                all || corrupt.stream().anyMatch(file -> file.startsWith(INDEX) && !isInIndexSubdirectory(file));
        if (index) {
            quarantine.keep(manifest, "it describes the index that is rebuilt");
        }
        quarantine.report(report(quarantine), false);
        // The manifest is evidence of how far the ledger was synced. Record that in ledger/HEAD before deleting the
        // manifest.
        try (Ledger ledger = Ledger.open(
                options.environment(),
                data.ledger(),
                data.quarantine(),
                options.ledgerOptions(),
                reached,
                blocks -> 0)) {
            ledger.recordHead();
        } catch (CorruptionException e) {
            notRepaired.add("The ledger is damaged and must be repaired first: " + e.getMessage());
            return false;
        }
        if (head) {
            steps.add(new RepairReport.Step(HEAD, "written again"));
        }
        if (index) {
            delete(manifest);
            for (String file : corrupt) {
                if (file.startsWith(INDEX) && !isInIndexSubdirectory(file)) {
                    reportReplaced(file, quarantine, "the index was rebuilt from the ledger");
                    delete(file);
                }
            }
        }
        discardTree(corrupt, quarantine, all);
        return true;
    }

    private void reportReplaced(String file, Quarantine quarantine, String replacement) {
        String fate = quarantine.holds(file) ? "moved to quarantine" : "was missing";
        steps.add(new RepairReport.Step(file, fate + "; " + replacement));
    }

    private void discardTree(List<String> corrupt, Quarantine quarantine, boolean all) throws IOException {
        boolean tree = all || corrupt.stream().anyMatch(file -> file.startsWith(TREE));
        Path directory = root.resolve(TREE);
        if (!tree || !fileSystem.exists(directory)) {
            return;
        }
        deleteBelow(directory);
        for (String file : corrupt) {
            if (file.startsWith(TREE)) {
                reportReplaced(file, quarantine, "the tree was rebuilt from the ledger");
            }
        }
    }

    private void deleteBelow(Path directory) throws IOException {
        for (String name : fileSystem.list(directory)) {
            Path path = directory.resolve(name);
            if (fileSystem.isDirectory(path)) {
                deleteBelow(path);
            }
            fileSystem.delete(path);
        }
        fileSystem.syncDirectory(directory);
    }

    private void delete(String file) throws IOException {
        Path path = root.resolve(file);
        if (fileSystem.exists(path) && !fileSystem.isDirectory(path)) {
            fileSystem.delete(path);
            fileSystem.syncDirectory(Objects.requireNonNull(path.getParent()));
        }
    }
}
