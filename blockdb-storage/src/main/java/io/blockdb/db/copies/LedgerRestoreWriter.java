package io.blockdb.db.copies;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.copies.BucketFormat.End;
import io.blockdb.db.copies.BucketFormat.Values;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes one ledger of a continuous backup into a new data directory, up to a height and a time. Of later blocks it
 * takes only the erasures of values that it has. They form new blocks, because a ledger must explain each missing value.
 *
 * <p>Threading: one thread.
 */
final class LedgerRestoreWriter implements Closeable {
    private final FileSystem fileSystem;
    private final DataDirectory directory;
    private final Ledger ledger;
    private final long lastHeight;
    private final long lastTime;
    private final NavigableSet<Long> erasedLater = new TreeSet<>();
    private End end = End.NONE;
    private long erased;

    LedgerRestoreWriter(Path root, Options options, long lastHeight, long lastTime) throws IOException {
        this.fileSystem = options.environment().fileSystem();
        this.lastHeight = lastHeight;
        this.lastTime = lastTime;
        this.directory = DataDirectory.open(fileSystem, root, false, true);
        try {
            this.ledger = Ledger.open(
                    options.environment(),
                    directory.ledger(),
                    directory.quarantine(),
                    options.ledgerOptions(),
                    null,
                    blocks -> 0);
        } catch (IOException | RuntimeException | Error e) {
            directory.closeAfter(e);
            throw e;
        }
    }

    void take(LedgerBlock block, Values values) throws IOException {
        BlockHeader header = block.header();
        boolean wanted = header.height() <= lastHeight && header.timestamp() <= lastTime;
        List<BlockEntry> entries = new ArrayList<>();
        for (int i = 0; i < block.entryCount(); i++) {
            long target = BucketErasures.erasedBy(block.leaf(i));
            if (wanted) {
                entries.add(entry(block.leafBytes(i), BucketLedgerVerifier.valueOf(block, i, values)));
                erased += target >= 0 ? 1 : 0;
            } else if (target >= 0 && target < end.entries()) {
                entries.add(entry(block.leafAlone(i), block.value(i)));
                erasedLater.add(target);
            }
        }
        if (wanted) {
            ledger.append(header, entries, block.position());
            end = End.after(block);
        } else if (!entries.isEmpty()) {
            appendErasures(entries, header);
        } else if (end.blocks() == 0) {
            throw new IllegalArgumentException("the ledger began after that time, so there is nothing to restore");
        }
    }

    private static BlockEntry entry(byte[] leaf, StoredValue value) {
        return new BlockEntry(leaf, MerkleTree.leafHash(leaf).toBytes(), value);
    }

    private void appendErasures(List<BlockEntry> entries, BlockHeader original) throws IOException {
        MerkleTree tree = new MerkleTree();
        entries.forEach(entry -> tree.append(MerkleTree.leafHash(entry.leaf())));
        LedgerPoint head = Objects.requireNonNull(ledger.head());
        BlockHeader header = new BlockHeader(
                entries.size(),
                head.blocks(),
                head.entries(),
                original.timestamp(),
                original.ledgerId(),
                head.lastHash(),
                tree.root());
        ledger.append(header, entries, head.position());
    }

    /** The end of the blocks that are those of the backup. */
    End end() {
        return end;
    }

    /** Sequences of the values that later blocks have erased. */
    NavigableSet<Long> erasedLater() {
        return erasedLater;
    }

    /**
     * Syncs the ledger, and stores a checkpoint of its first blocks.
     *
     * @param whole what was proved of the ledger in the backup
     */
    RestoreReport finish(RestoreReport whole, @Nullable Checkpoint checkpoint) throws IOException {
        ledger.sync();
        if (checkpoint != null) {
            if (checkpoint.treeSize() > end.blocks()
                    || !ledger.tree().rootAt(checkpoint.treeSize()).equals(checkpoint.root())
                    || CheckpointSignatures.problem(checkpoint, whole.keys()) != null) {
                throw new CorruptionException(
                        "points/", 0, 0, "the checkpoint of " + checkpoint.treeSize() + " blocks is not valid");
            }
            new FileCopies(fileSystem)
                    .write(AnchorFormat.signed(checkpoint), directory.keys().resolve(AnchorFormat.FILE_NAME));
            fileSystem.syncDirectory(directory.keys());
        }
        return new RestoreReport(
                whole.ledgerId(),
                end.blocks(),
                end.entries(),
                erased + erasedLater.size(),
                Math.min(whole.checkpointSize(), end.blocks()),
                whole.trusted(),
                whole.keys(),
                false);
    }

    @Override
    public void close() throws IOException {
        try (directory) {
            ledger.close();
        }
    }
}
