package io.blockdb.db.restore;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BucketReport;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.backup.Backup;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.CopyTail;
import io.blockdb.db.backup.LedgerIntegrityCheck;
import io.blockdb.db.backup.LossReport;
import io.blockdb.db.backup.SignatureAudit;
import io.blockdb.db.backup.TimeStampCopier;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.MemberList;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.DivergedException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCopy;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates a database from the snapshot backup of one ledger, and verifies it before it can be opened.
 * <ol>
 *   <li>Copy the ledger into a temporary directory inside the target.
 *   <li>Read the copy back, and verify the hash chain, the Merkle roots, the values and the erasures. Compare the
 *       ledger's root with the backup's checkpoint. Check the checkpoint's signatures with the caller's trusted keys,
 *       which must cover every block, or else with the keys recorded in the ledger.
 *   <li>Rebuild the index. The backup's index is not used, because nothing authenticates it.
 *   <li>Move the files into the target.
 * </ol>
 *
 * <p>After a crash, the next run continues with the temporary directory.
 *
 * <p>Not thread-safe.
 */
public final class BackupRestore {
    private final Path backup;
    private final Path target;
    private final Options options;
    private final @Nullable CheckpointVerifier trusted;
    private final RestoredLedger.Opener opener;
    private final CopyProgress progress;
    private final FileSystem fileSystem;
    private final FileCopies copies;
    private final RestoreTarget restoreTarget;

    /**
     * Reports the legal holds, revocations and other protections in omitted blocks, without applying them. A restore
     * from a snapshot backup omits only unsigned blocks, which may be forged.
     */
    private final ProtectionCarrier protections = new ProtectionCarrier(false, true);

    private @Nullable ShardLayout layout;
    private long bytesDone;
    private long bytesTotal;

    /**
     * The result of copying a ledger.
     *
     * @param end the end of the copied blocks
     * @param erasures how many erasure entries of omitted blocks were appended to the copy
     */
    private record Copied(End end, long erasures) {}

    /**
     * Prepares a restore.
     *
     * @param trusted the keys that must have signed every block, or null to trust the keys recorded in the ledger
     * @param opener opens the restored database once, which rebuilds its index
     */
    public BackupRestore(
            Path backup,
            Path target,
            Options options,
            @Nullable CheckpointVerifier trusted,
            RestoredLedger.Opener opener,
            CopyProgress progress) {
        this.backup = backup.toAbsolutePath().normalize();
        this.target = target.toAbsolutePath().normalize();
        this.options = options.withReadOnly(false).withCreateIfMissing(false);
        this.trusted = trusted;
        this.opener = opener;
        this.progress = progress;
        this.fileSystem = options.environment().fileSystem();
        this.copies = new FileCopies(fileSystem);
        this.restoreTarget = new RestoreTarget(fileSystem, target);
    }

    /**
     * Runs the restore.
     *
     * @param dropUnsigned whether to omit the blocks after the checkpoint, instead of failing, if trusted keys are
     *     given
     * @param warnings receives a message if the backup was used as a database, and has blocks of its own
     */
    public RestoreResult run(boolean dropUnsigned, Consumer<String> warnings) throws IOException {
        Path temporary = begin();
        RestoreResult result;
        try (DataDirectory from = DataDirectory.open(fileSystem, backup, true, false)) {
            BackupFormat.Content content = content(from.root());
            Checkpoint checkpoint = content.checkpoint() ? Backup.readCheckpoint(fileSystem, from.root()) : null;
            content = withWrites(from, upTo(checkpoint, from, content), warnings);
            result = copy(from, temporary, content, checkpoint, dropUnsigned);
        }
        if (result.isReadOnly()) {
            DataDirectory.markAsPast(fileSystem, temporary);
        }
        finish();
        return result;
    }

    /**
     * Returns the backup's description, extended to the ledger's end if an update of the backup was interrupted. An
     * update replaces the ledger, then the checkpoint, then the description. If it stopped before replacing the
     * description, the only checkpoint is that of the longer ledger, so the longer ledger is restored.
     */
    private BackupFormat.Content upTo(@Nullable Checkpoint checkpoint, DataDirectory from, BackupFormat.Content content)
            throws IOException {
        if (checkpoint == null || checkpoint.treeSize() <= content.head().blocks()) {
            return content;
        }
        LedgerPoint copied = LedgerCopy.recorded(fileSystem, from.ledger());
        return copied.blocks() < checkpoint.treeSize()
                ? content
                : new BackupFormat.Content(
                        content.ledgerId(), copied, content.timeMicros(), true, content.keys(), content.files());
    }

    /**
     * Returns the backup's description, extended by any blocks written while the backup was used as a database. The
     * backup's checkpoint does not cover those blocks, so they count as unsigned.
     */
    private BackupFormat.Content withWrites(DataDirectory from, BackupFormat.Content content, Consumer<String> warnings)
            throws IOException {
        LedgerPoint end = new CopyTail(from, options).writtenEnd();
        if (end.blocks() <= content.head().blocks()) {
            return content;
        }
        warnings.accept("somebody has written to the copy " + from.root() + ": its blocks from height "
                + content.head().blocks() + " on are not those of the original. They count as unsigned, so only a"
                + " restore without keys takes them");
        return new BackupFormat.Content(
                content.ledgerId(), end, content.timeMicros(), content.checkpoint(), content.keys(), content.files());
    }

    /** Checks that the target directory can be used, and returns the path of the temporary directory inside it. */
    Path begin() throws IOException {
        if (target.startsWith(backup) || backup.startsWith(target)) {
            throw new IllegalArgumentException(
                    target + " and " + backup + ": the restored database needs its own directory");
        }
        return restoreTarget.begin();
    }

    /** Copies one ledger into a temporary directory, verifies it, and builds its index. */
    RestoreResult copy(
            DataDirectory from,
            Path temporary,
            BackupFormat.Content content,
            @Nullable Checkpoint checkpoint,
            boolean dropUnsigned)
            throws IOException {
        if (checkpoint == null && trusted != null) {
            throw new BackupRefusedException(
                    from.root()
                            + " has no checkpoint, because none could be signed when it was made; so it cannot be proved with keys");
        }
        LedgerPoint head = content.head();
        long wanted = checkpoint == null || trusted == null ? head.blocks() : checkpoint.treeSize();
        if (wanted < head.blocks() && (!dropUnsigned || wanted == 0)) {
            throw new BackupRefusedException(
                    from.root() + " cannot be proved: the given keys have not signed its blocks "
                            + wanted + " to " + (head.blocks() - 1)
                            + ". A restore without keys takes them too. Unless the backup has"
                            + " shards, 'restore --drop-unsigned' leaves them out, and lists their entries");
        }
        restoreTarget.create();
        bytesTotal = 2
                * content.files().stream()
                        .filter(file -> file.name().startsWith("ledger/"))
                        .mapToLong(BackupFormat.File::size)
                        .sum();
        Copied copied;
        RestoreReport report;
        try {
            copied = wanted < head.blocks()
                    ? copyFirst(wanted, from, temporary, content)
                    : copyAll(from, temporary, content);
            try (DataDirectory to = DataDirectory.open(fileSystem, temporary, false, true)) {
                report = prove(from, to, content, checkpoint, copied.end);
            }
        } catch (CorruptionException | DivergedException e) {
            throw new BackupRefusedException(from.root() + " cannot be proved: " + e.getMessage(), e);
        }
        // The timestamps of all shards belong in the top-level data directory.
        long damaged;
        try (LossReport lost = new LossReport(fileSystem, restoreTarget.temporary())) {
            TimeStampCopier.restore(options.environment(), from.root(), restoreTarget.temporary(), report, lost);
            damaged = lost.damagedObjects();
        }
        MemberList.copy(fileSystem, from.root(), temporary);
        new FormerBackups(fileSystem, from.root()).passOn(temporary);
        End end = copied.end;
        long now = options.environment().clock().micros();
        try (RestoredLedger ledger = opener.open(temporary, options.withCheckpointAtClose(false))) {
            layout = ledger.layout();
            if (end.blocks() < head.blocks()) {
                protections.survey(ledger);
                protections.carryInto(ledger, now);
            }
        }
        restoreTarget.recordBreak(temporary, BreaksFile.read(fileSystem, from.root()), end, now);
        return new RestoreResult(
                new BucketReport(
                        List.of(report),
                        end.time(),
                        bytesTotal / 2,
                        head.blocks() - end.blocks(),
                        copied.erasures,
                        false,
                        0,
                        0),
                head.entries() - end.entries(),
                0,
                damaged,
                List.of(),
                protections.report());
    }

    /**
     * Returns the shard layout recorded in the ledger, or null if the ledger is not a shard. Call it after
     * {@link #copy}.
     */
    @Nullable
    ShardLayout layout() {
        return layout;
    }

    private Copied copyAll(DataDirectory from, Path temporary, BackupFormat.Content content) throws IOException {
        LedgerPoint head = content.head();
        if (fileSystem.exists(temporary.resolve(BackupFormat.PART_NAME))
                && BackupFormat.read(fileSystem, temporary, BackupFormat.PART_NAME)
                        .files()
                        .isEmpty()) {
            restoreTarget.clear(); // An earlier run has appended blocks, so its segments cannot be reused.
        }
        try (DataDirectory to = DataDirectory.open(fileSystem, temporary, false, true)) {
            restoreTarget.prepare(to.root(), content);
            new LedgerCopy(
                            fileSystem,
                            from.ledger(),
                            to.ledger(),
                            content.ledgerId(),
                            false,
                            options.diskReserve(),
                            0,
                            this::progress)
                    .run(Ledger.GENESIS, head);
        }
        return new Copied(new End(head.blocks(), head.entries(), head.lastHash(), head.timestamp()), 0);
    }

    private Copied copyFirst(long blocks, DataDirectory from, Path temporary, BackupFormat.Content content)
            throws IOException {
        restoreTarget.clear();
        try (Ledger source = read(from, content.head());
                LedgerRestoreWriter writer =
                        new LedgerRestoreWriter(temporary, options, blocks - 1, Long.MAX_VALUE, protections);
                LossReport losses = new LossReport(fileSystem, temporary)) {
            writer.takeAll(source, losses, this::progress);
            if (losses.lostValues() > 0) {
                throw new CorruptionException("ledger/", 0, 0, "values are missing, but no entry erases them");
            }
            return new Copied(writer.end(), writer.erasedLater().size());
        }
    }

    private Ledger read(DataDirectory directory, LedgerPoint head) throws IOException {
        return Ledger.open(
                options.environment(),
                directory.ledger(),
                directory.quarantine(),
                options.withReadOnly(true).ledgerOptions(),
                head,
                blocks -> 0);
    }

    /** Moves the restored files from the temporary directory into the target. */
    void finish() throws IOException {
        restoreTarget.finish();
    }

    private BackupFormat.Content content(Path root) throws IOException {
        if (!fileSystem.exists(root.resolve(BackupFormat.FILE_NAME))) {
            throw new BackupRefusedException(
                    fileSystem.exists(root.resolve(BackupFormat.PART_NAME))
                            ? root + " is an unfinished backup; run 'backup' again"
                            : root + " is not a backup: it has no file " + BackupFormat.FILE_NAME
                                    + ". To use a copy of a data directory, open it directly");
        }
        try {
            return BackupFormat.read(fileSystem, root, BackupFormat.FILE_NAME);
        } catch (CorruptionException e) {
            throw new BackupRefusedException(root + " cannot be proved: " + e.getMessage(), e);
        }
    }

    private RestoreReport prove(
            DataDirectory from,
            DataDirectory to,
            BackupFormat.Content content,
            @Nullable Checkpoint checkpoint,
            End end)
            throws IOException {
        SignatureAudit signatures = new SignatureAudit(trusted == null ? List.of() : List.of(trusted));
        LedgerIntegrityCheck proof =
                new LedgerIntegrityCheck(checkpoint == null ? 0 : checkpoint.treeSize(), signatures);
        try (Ledger ledger = read(to, LedgerCopy.recorded(fileSystem, to.ledger()))) {
            proof.run(ledger, this::progress);
        }
        if (checkpoint != null) {
            check(from.root(), checkpoint, proof, signatures, content);
            copies.write(AnchorFormat.signed(checkpoint), to.keys().resolve(AnchorFormat.FILE_NAME));
        }
        if (content.keys()) {
            for (String name : fileSystem.list(from.keys())) {
                if (name.endsWith(".pem")) {
                    copies.copy(from.keys().resolve(name), to.keys().resolve(name), true);
                }
            }
        }
        fileSystem.syncDirectory(to.keys());
        // Register the backup, so that an erasure in the restored database reports that the backup still contains the
        // value.
        KnownBackups.record(
                fileSystem,
                to.root(),
                new KnownBackups.KnownBackup(
                        backup, content.timeMicros(), content.head().blocks() - 1));
        return new RestoreReport(
                content.ledgerId(),
                end.blocks(),
                end.entries(),
                proof.erased(),
                checkpoint == null ? 0 : checkpoint.treeSize(),
                trusted != null,
                proof.keys(),
                content.keys());
    }

    private void progress(long bytes) {
        progress.done(bytesDone += bytes, bytesTotal);
    }

    private void check(
            Path root,
            Checkpoint checkpoint,
            LedgerIntegrityCheck proof,
            SignatureAudit signatures,
            BackupFormat.Content content)
            throws BackupRefusedException {
        String where = root + " cannot be proved: ";
        if (!checkpoint.origin().ledgerId().equals(content.ledgerId())) {
            throw new BackupRefusedException(where + "the checkpoint belongs to ledger "
                    + checkpoint.origin().ledgerId() + ", but the blocks belong to " + content.ledgerId());
        }
        if (!Objects.equals(checkpoint.root(), proof.root())) {
            throw new BackupRefusedException(where + "the checkpoint says that the root of " + checkpoint.treeSize()
                    + " blocks is " + checkpoint.root() + ", found "
                    + (proof.root() == null ? "only " + content.head().blocks() + " blocks" : proof.root()));
        }
        CheckpointVerifier verifier = trusted;
        if (verifier != null) {
            try {
                signatures.verify(checkpoint, verifier);
            } catch (ProofException e) {
                String advice = lacksOnlySigners(checkpoint, signatures, verifier)
                        ? "A snapshot backup is signed by only one member, so omit --threshold"
                        : signatures.rotation(checkpoint, verifier);
                throw new BackupRefusedException(where + e.getMessage() + (advice.isEmpty() ? "" : ". " + advice), e);
            }
        }
        String problem = verifier == null ? CheckpointSignatures.problem(checkpoint, proof.keys()) : null;
        if (problem != null) {
            throw new BackupRefusedException(where + problem);
        }
    }

    /** Returns whether a rejected checkpoint would be accepted with a signature threshold of 1. */
    private static boolean lacksOnlySigners(
            Checkpoint rejected, SignatureAudit signatures, CheckpointVerifier verifier) {
        try {
            signatures.verify(rejected, verifier.ofAnySigner());
            return true;
        } catch (ProofException e) {
            return false;
        }
    }
}
