package io.blockdb.db.copies;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.MemberList;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.ledger.DivergedException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCopy;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates a database from a backup, and proves it before anybody opens it.
 *
 * <ol>
 * <li>Copy the ledger into a temporary directory beside the target, named like the target with {@code .restoring}
 *   appended, and read the copy back.
 * <li>Check the whole ledger: chain, roots, values, erasures. Compare its root with the backup's checkpoint, and check
 *   the checkpoint with keys that the caller trusts, or else with the keys that the ledger names.
 * <li>Rebuild the index. The one in the backup is not used, because nothing proves it.
 * <li>Rename the directory.
 * </ol>
 *
 * <p>Crashes: the next run continues with the temporary directory.
 *
 * <p>Threading: one thread.
 */
public final class BackupRestore {
    private final Path backup;
    private final Path target;
    private final Options options;
    private final @Nullable CheckpointVerifier trusted;
    private final DatabaseRepair.Opener opener;
    private final CopyProgress progress;
    private final FileSystem fileSystem;
    private final FileCopies copies;
    private final RestoreTarget place;
    private long bytesDone;
    private long bytesTotal;

    /** @param opener opens the restored database once, which rebuilds its index */
    public BackupRestore(
            Path backup,
            Path target,
            Options options,
            @Nullable CheckpointVerifier trusted,
            DatabaseRepair.Opener opener,
            CopyProgress progress) {
        this.backup = backup.toAbsolutePath().normalize();
        this.target = target.toAbsolutePath().normalize();
        this.options = options.withReadOnly(false).withCreateIfMissing(false);
        this.trusted = trusted;
        this.opener = opener;
        this.progress = progress;
        this.fileSystem = options.environment().fileSystem();
        this.copies = new FileCopies(fileSystem);
        this.place = new RestoreTarget(fileSystem, target);
    }

    public RestoreReport run() throws IOException {
        Path temporary = begin();
        RestoreReport report;
        try (DataDirectory from = DataDirectory.open(fileSystem, backup, true, false)) {
            BackupFormat.Content content = content(from.root());
            report = copy(from, temporary, content, checkpoint(from.root(), content));
        }
        finish(temporary);
        return report;
    }

    /** Checks the target, and returns the temporary directory. */
    Path begin() throws IOException {
        if (target.startsWith(backup) || backup.startsWith(target)) {
            throw new IllegalArgumentException(
                    target + " and " + backup + ": the restored database needs its own directory");
        }
        return place.begin();
    }

    /** Copies one ledger into a temporary directory, proves it, and builds its index. */
    RestoreReport copy(
            DataDirectory from, Path temporary, BackupFormat.Content content, @Nullable Checkpoint checkpoint)
            throws IOException {
        if (checkpoint == null && trusted != null) {
            throw new BackupRefusedException(
                    from.root()
                            + " has no checkpoint, because none could be signed when it was made; so it cannot be proved with keys");
        }
        place.checkTemporary(temporary);
        RestoreReport report;
        try (DataDirectory to = DataDirectory.open(fileSystem, temporary, false, true)) {
            place.prepare(to.root(), content);
            report = restore(from, to, content, checkpoint);
        } catch (CorruptionException | DivergedException e) {
            throw new BackupRefusedException(from.root() + " cannot be proved: " + e.getMessage(), e);
        }
        // The stamps of all shards lie at the top of a data directory.
        TimeStampCopier.between(
                options.environment(), from.root(), place.temporary(), report.ledgerId(), report.blocks());
        MemberList.copy(fileSystem, from.root(), temporary);
        opener.openAndClose(temporary, options.withCheckpointAtClose(false));
        return report;
    }

    /** Gives the temporary directory the name of the target. */
    void finish(Path temporary) throws IOException {
        place.finish(temporary);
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

    private RestoreReport restore(
            DataDirectory from, DataDirectory to, BackupFormat.Content content, @Nullable Checkpoint checkpoint)
            throws IOException {
        long ledgerBytes = content.files().stream()
                .filter(file -> file.name().startsWith("ledger/"))
                .mapToLong(BackupFormat.File::size)
                .sum();
        bytesTotal = 2 * ledgerBytes;
        new LedgerCopy(
                        fileSystem,
                        from.ledger(),
                        to.ledger(),
                        content.ledgerId(),
                        false,
                        options.diskReserve(),
                        this::progress)
                .run(Ledger.GENESIS, content.head());
        LedgerIntegrityCheck proof = new LedgerIntegrityCheck(checkpoint == null ? 0 : checkpoint.treeSize());
        try (Ledger ledger = Ledger.open(
                options.environment(),
                to.ledger(),
                to.quarantine(),
                options.withReadOnly(true).ledgerOptions(),
                content.head(),
                blocks -> 0)) {
            proof.run(ledger, this::progress);
        }
        if (checkpoint != null) {
            check(from.root(), checkpoint, proof, content);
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
        // Anyone who erases a value in the restored database must learn that the backup still contains it.
        KnownBackups.record(
                fileSystem,
                to.root(),
                new KnownBackups.KnownBackup(
                        backup, content.timeMicros(), content.head().blocks() - 1));
        return new RestoreReport(
                content.ledgerId(),
                content.head().blocks(),
                content.head().entries(),
                proof.erased(),
                checkpoint == null ? 0 : checkpoint.treeSize(),
                trusted != null,
                proof.keys(),
                content.keys());
    }

    private void progress(long bytes) {
        progress.done(bytesDone += bytes, bytesTotal);
    }

    private @Nullable Checkpoint checkpoint(Path root, BackupFormat.Content content) throws IOException {
        Path path = root.resolve(BackupFormat.CHECKPOINT_NAME);
        if (!content.checkpoint()) {
            return null;
        }
        if (!fileSystem.exists(path)) {
            throw new BackupRefusedException(root + " has lost its checkpoint: the file CHECKPOINT is missing");
        }
        byte[] bytes = new byte[AnchorFormat.LENGTH_MAX];
        int length;
        try (ReadableFile file = fileSystem.openForReading(path)) {
            length = file.read(0, bytes, 0, bytes.length);
        }
        try {
            return Checkpoint.parse(new String(bytes, 0, Math.max(0, length), StandardCharsets.UTF_8));
        } catch (MalformedException e) {
            throw new BackupRefusedException(path + ": " + e.getMessage(), e);
        }
    }

    private void check(Path root, Checkpoint checkpoint, LedgerIntegrityCheck proof, BackupFormat.Content content)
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
        try {
            if (verifier != null) {
                verifier.verify(checkpoint);
            }
        } catch (ProofException e) {
            throw new BackupRefusedException(where + e.getMessage(), e);
        }
        String problem = verifier == null ? CheckpointSignatures.problem(checkpoint, proof.keys()) : null;
        if (problem != null) {
            throw new BackupRefusedException(where + problem);
        }
    }
}
