package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BackupSource;
import io.blockdb.db.Options;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.MissingValueCheck;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One shard's ledger in a snapshot backup of all shards: a data directory without an index. It is copied block by
 * block, because a shard's replicas have the same blocks in different files. The ledger is open only during each call,
 * so that many shards need little memory.
 *
 * <p>Not thread-safe.
 */
public final class ShardCopy {
    private final Path backup;
    private final Path root;
    private final String label;
    private final Options options;
    private final FileSystem fileSystem;
    private final BackupSource source;
    private final List<BackupFormat.File> filesBefore;
    private final MissingValueCheck values = new MissingValueCheck();

    /** The end of the blocks that this run, or the earlier backup, has read back and verified. */
    private LedgerPoint checked;

    private @Nullable Checkpoint checkpoint;
    private String unsignedReason = "";
    private long bytesCopied;
    private long valuesLeftOut;

    /**
     * Prepares the copy of a shard in the directory {@code backup}.
     *
     * @param before the shard's description in the earlier backup, or null if there is none
     */
    ShardCopy(Path backup, int shard, Options options, BackupSource source, BackupFormat.@Nullable Shard before) {
        this.backup = backup;
        this.root = backup.resolve(name(shard));
        this.label = "shard " + shard;
        this.options = options;
        this.fileSystem = options.environment().fileSystem();
        this.source = source;
        this.filesBefore = before == null ? List.of() : before.ledger().files();
        this.checked = before == null ? Ledger.GENESIS : before.ledger().head();
        this.checkpoint = before == null ? null : before.checkpoint();
    }

    /**
     * Returns the name of a shard's directory in the backup. It differs from the layout of a data directory, so the
     * backup cannot be opened as a database.
     */
    public static String name(int shard) {
        return "shard-" + shard;
    }

    private Ledger open(DataDirectory directory) throws IOException {
        return Ledger.open(
                options.environment(),
                directory.ledger(),
                directory.quarantine(),
                options.ledgerOptions(),
                checked.isGenesis() ? null : checked,
                blocks -> 0);
    }

    private static LedgerPoint end(Ledger ledger) {
        return Objects.requireNonNullElse(ledger.head(), Ledger.GENESIS);
    }

    /** Throws unless the existing copy is intact, and is a prefix of the shard's first {@code blocks} blocks. */
    void checkContinues(long blocks) throws IOException {
        for (BackupFormat.File file : filesBefore) {
            Path path = root.resolve(file.name());
            if (!fileSystem.exists(path) || fileSystem.size(path) < file.size()) {
                throw new BackupRefusedException(path + " is missing or has fewer than " + file.size()
                        + " bytes, so the earlier backup is damaged; choose another directory");
            }
        }
        try (DataDirectory directory = DataDirectory.open(fileSystem, root, false, true);
                Ledger ledger = open(directory)) {
            checkEarlier(ledger);
            LedgerPoint end = end(ledger);
            if (end.blocks() > blocks
                    || (!end.isGenesis() && !hashInSource(end.blocks() - 1).equals(end.lastHash()))) {
                throw new BackupRefusedException(root + " ends with a block " + (end.blocks() - 1) + " that " + label
                        + " does not have. It belongs to another cluster, or this one was restored from an older backup;"
                        + " choose another directory");
            }
        } catch (CorruptionException e) {
            throw new BackupRefusedException(
                    "the earlier backup in " + root + " is damaged: " + e.getMessage()
                            + ". Keep it until a backup to another directory has succeeded",
                    e);
        }
    }

    /**
     * Verifies the blocks of the earlier backup. A corrupt file is not replaced from the source, because the replicas
     * divide the same blocks into different files.
     */
    private void checkEarlier(Ledger ledger) throws IOException {
        if (!checked.isGenesis()) {
            new LedgerIntegrityCheck(0).run(ledger, checked.blocks(), bytes -> {});
        }
    }

    private Hash hashInSource(long height) throws IOException {
        return LedgerBlock.received(label, source.frames(height, height + 1).get(0))
                .hash();
    }

    /**
     * Extends the copy to {@code blocks} blocks, reads the new ones back, and compares the Merkle root with the shard's
     * checkpoint.
     */
    void extend(long blocks) throws IOException {
        BackupSource.Signed signed = source.announce(backup.toString(), blocks);
        unsignedReason = signed.notSigned();
        try (DataDirectory directory = DataDirectory.open(fileSystem, root, false, true);
                Ledger ledger = open(directory)) {
            while (end(ledger).blocks() < blocks) {
                for (byte[] frame : source.frames(end(ledger).blocks(), blocks)) {
                    append(ledger, LedgerBlock.received(label, frame));
                }
            }
            ledger.sync();
            readBack(ledger, blocks);
            String note = signed.note();
            if (note != null) {
                storeCheckpoint(Checkpoint.parse(note), ledger, directory.keys());
            }
        } catch (MalformedException e) {
            throw new IOException(label + " has sent no valid checkpoint: " + e.getMessage(), e);
        }
    }

    /** Verifies a block, and then appends it. The copy is never truncated, so an invalid block would stay in it. */
    private void append(Ledger ledger, LedgerBlock block) throws IOException {
        block.checkFollows(end(ledger));
        block.checkEntriesRoot();
        block.checkValues();
        ledger.append(block.header(), block.entries(), block.position());
        bytesCopied += block.frameLength();
    }

    private void readBack(Ledger ledger, long blocks) throws IOException {
        try (LedgerCursor cursor = ledger.blocksFrom(checked)) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                block.checkEntriesRoot();
                values.block(block);
                for (int i = 0; i < block.entryCount(); i++) {
                    valuesLeftOut += block.saltLength(i) > 0 && block.value(i).isErased() ? 1 : 0;
                }
            }
        }
        checked = ledger.pointAt(blocks);
    }

    /**
     * Checks a checkpoint against the copy's Merkle root, and stores it in the copy's {@code keys/ANCHOR}, where
     * {@code verify} and {@code export} find it.
     */
    private void storeCheckpoint(Checkpoint signed, Ledger ledger, Path keys) throws IOException {
        Hash found = ledger.tree().rootAt(signed.treeSize());
        if (!found.equals(signed.root())) {
            throw new CorruptionException(
                    root.toString(),
                    0,
                    0,
                    "the checkpoint says that the root of " + signed.treeSize() + " blocks is " + signed.root()
                            + ", found " + found);
        }
        new FileCopies(fileSystem).write(AnchorFormat.signed(signed), keys.resolve(AnchorFormat.FILE_NAME));
        fileSystem.syncDirectory(keys);
        checkpoint = signed;
    }

    /** Returns whether the copy has an erasure entry for each value that it lacks. */
    boolean isExplained() {
        return values.unexplained().isEmpty();
    }

    boolean isSigned() {
        return unsignedReason.isEmpty();
    }

    BackupFormat.Shard describe() throws IOException {
        Path ledger = root.resolve("ledger");
        List<BackupFormat.File> files = new ArrayList<>();
        for (String name : fileSystem.list(ledger)) {
            if (name.endsWith(".seg")) {
                files.add(new BackupFormat.File("ledger/" + name, fileSystem.size(ledger.resolve(name))));
            }
        }
        LedgerId id = Objects.requireNonNull(Ledger.idOf(fileSystem, ledger));
        long time = options.environment().clock().micros();
        return new BackupFormat.Shard(
                new BackupFormat.Content(id, checked, time, checkpoint != null, false, files), checkpoint);
    }

    BackupReport report(BackupFormat.Content content) {
        int kept = (int) content.files().stream()
                .filter(Set.copyOf(filesBefore)::contains)
                .count();
        return new BackupReport(
                content.ledgerId(),
                checked.blocks(),
                checked.entries(),
                checkpoint == null ? 0 : checkpoint.treeSize(),
                unsignedReason,
                kept,
                0,
                content.files().size() - kept,
                bytesCopied,
                values.erased() - valuesLeftOut,
                false,
                true);
    }
}
