package io.blockdb.db.restore;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Options;
import io.blockdb.db.Planned;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.backup.BucketAudit;
import io.blockdb.db.backup.BucketErasures;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.backup.BucketLedgerVerifier;
import io.blockdb.db.backup.BucketObjects;
import io.blockdb.db.backup.LossReport;
import io.blockdb.db.erasure.overwrite.CopyThinner;
import io.blockdb.db.erasure.overwrite.SegmentThinner;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.ErasuresTable;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.io.Environment.Clock;
import io.blockdb.io.FileSystem;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes one ledger of a backup into a new data directory, up to a given height and time. From later blocks, only the
 * entries that erase restored values are taken. They are appended as new blocks, because a ledger must have an erasure
 * entry for each missing value. All blocks are also passed to a {@link ProtectionCarrier}.
 *
 * <p>Not thread-safe.
 */
final class LedgerRestoreWriter implements Closeable {
    /** The reason recorded in an erasure entry that the restore adds for a value that the backup has lost. */
    private static final String LOST = "lost";

    private static final String UNPROVED = "erased in a block that was not restored";
    private static final int ERASURES_PER_BLOCK = 100;

    private final FileSystem fileSystem;
    private final DataDirectory directory;
    private final Ledger ledger;
    private final CopyThinner thinner;
    private final long lastHeight;
    private final long lastTime;
    private final BucketErasures erasures = new BucketErasures();
    private final SequenceSet erasedLater = new SequenceSet();
    private final SequenceSet erasedUnproved = new SequenceSet();
    private final LiftedHolds holds = new LiftedHolds();
    private final ProtectionCarrier protections;
    private final Clock clock;
    private End end = End.NONE;
    private long erased;
    private long lostValues;

    /**
     * The latest timestamp of an erasure in an unverified block, in microseconds since the epoch. The restore repeats
     * those erasures with this timestamp, because an earlier timestamp could violate a retention period.
     */
    private long unprovedTime;

    LedgerRestoreWriter(Path root, Options options, long lastHeight, long lastTime, ProtectionCarrier protections)
            throws IOException {
        this.protections = protections;
        this.clock = options.environment().clock();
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
        this.thinner = new CopyThinner(ledger, new SegmentThinner(ledger, options, new SoleOwner(ledger)), options);
    }

    /**
     * Lets space reclamation run on the ledger being restored. It needs no coordination, because nothing else uses the
     * ledger, and no value is overwritten before the ledger is closed.
     */
    private static final class SoleOwner implements SegmentThinner.Owner {
        private final Ledger ledger;
        private boolean undecided;

        SoleOwner(Ledger ledger) {
            this.ledger = ledger;
        }

        @Override
        public void seal(long number) throws IOException {
            if (number == ledger.fileStats().segments()) {
                ledger.rollSegment();
            }
        }

        @Override
        public Closeable pauseErasures() {
            return () -> {};
        }

        @Override
        public void fail(IOException cause) {
            undecided = true;
        }

        @Override
        public boolean hasFailed() {
            return undecided || ledger.failure() != null;
        }

        @Override
        public void progress() {
            // Nothing to report: a restore measures its progress by what it reads from the backup.
        }
    }

    boolean wants(BlockHeader header) {
        return header.height() <= lastHeight && header.timestamp() <= lastTime;
    }

    /**
     * Verifies the blocks that an interrupted restore has already written, by passing them to {@code audit}. Writing
     * then continues after those blocks.
     */
    void resume(BucketAudit audit, int shard) throws IOException {
        if (ledger.head() == null) {
            return;
        }
        try (LedgerCursor cursor = ledger.blocksFrom(Ledger.GENESIS)) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                Values values = new Values(block.header().firstSequence());
                for (int i = 0; i < block.entryCount(); i++) {
                    if (!wants(block.header())) {
                        recordLaterErasure(BucketErasures.erasedBy(block.leaf(i)));
                        recordHold(block, i, block.leaf(i));
                    } else if (block.saltLength(i) > 0 && !block.value(i).isErased()) {
                        values.present().put(values.first() + i, block.value(i));
                    }
                }
                if (wants(block.header())) {
                    audit.replay(shard, block, values);
                    recordRestored(block, values);
                }
            }
        }
    }

    private void recordRestored(LedgerBlock block, Values values) throws IOException {
        erased += erasures.add(List.of(block), values);
        end = End.after(block);
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            recordHold(block, i, leaf);
            protections.takeRestored(block, i, leaf);
        }
    }

    private void recordHold(LedgerBlock block, int index, EntryLeaf leaf) throws CorruptionException {
        if (leaf.isOf(SystemTables.HOLDS)) {
            holds.note(HoldsTable.parse(leaf.key(), block.value(index).value()), !wants(block.header()));
        }
    }

    /**
     * Records that an omitted block erases the entry with the sequence {@code target}. Returns whether that erasure
     * must be repeated, because the entry is restored and this is the first such erasure.
     */
    private boolean recordLaterErasure(long target) {
        if (target < 0 || target >= end.entries()) {
            return false;
        }
        erasures.unexplained().remove(target);
        return erasedLater.add(target);
    }

    void take(LedgerBlock block, Values values) throws IOException {
        BlockHeader header = block.header();
        boolean wanted = wants(header);
        List<BlockEntry> entries = new ArrayList<>();
        for (int i = 0; i < block.entryCount(); i++) {
            if (wanted) {
                entries.add(entry(block.leafBytes(i), BucketLedgerVerifier.valueOf(block, i, values)));
            } else if (recordLaterErasure(BucketErasures.erasedBy(block.leaf(i)))) {
                entries.add(entry(block.leafAlone(i), block.value(i)));
            }
        }
        if (wanted) {
            thinner.makeRoom();
            thinner.appended(ledger.append(header, entries, block.position()).place(), entries);
            recordRestored(block, values);
        } else if (end.blocks() == 0) {
            throw new IllegalArgumentException("the ledger began after that time, so there is nothing to restore");
        } else {
            appendErasures(entries, header.timestamp());
            protections.takeLater(block);
        }
    }

    /**
     * Restores the requested blocks from the ledger of a snapshot backup, and reports the entries of the other blocks
     * as lost.
     */
    void takeAll(Ledger copy, LossReport losses, LongConsumer progress) throws IOException {
        try (LedgerCursor cursor = copy.blocksFrom(Ledger.GENESIS)) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                if (wants(block.header())) {
                    take(block, intactValues(block));
                } else {
                    takeUnproved(0, block, losses);
                }
                progress.accept(block.frameLength());
            }
        }
        CorruptionException corruption = copy.damage();
        if (corruption != null) {
            throw corruption;
        }
        explainMissing(0, false, losses);
        complete();
    }

    /**
     * Returns a block's intact erasable values. A corrupt one counts as missing, because an erasure may have been
     * overwriting it when the backup copied it.
     */
    private static Values intactValues(LedgerBlock block) throws IOException {
        Values values = new Values(block.header().firstSequence());
        for (int i = 0; i < block.entryCount(); i++) {
            int index = i;
            StoredValue value = block.saltLength(i) == 0 ? null : BucketObjects.ifIntact(() -> block.value(index));
            if (value != null && !value.isErased()) {
                values.present().put(values.first() + i, value);
            }
        }
        return values;
    }

    /** Reports the entries of an unverified block as lost, and records its erasures and protections. */
    void takeUnproved(int shard, LedgerBlock block, LossReport losses) throws IOException {
        for (int i = 0; i < block.entryCount(); i++) {
            losses.entry(shard, block, i);
            long target = BucketErasures.erasedBy(block.leaf(i));
            if (target >= 0 && target < end.entries()) {
                erasedUnproved.add(target);
                // A forged block must not date the ledger into the future.
                unprovedTime = Math.max(unprovedTime, Math.min(block.header().timestamp(), clock.micros()));
            }
        }
        protections.takeUnproved(block);
    }

    /**
     * Appends an erasure entry for each missing value that lacks one. Reports the value as lost unless an unverified
     * block erases it.
     *
     * @param honourUnverified whether an erasure in an unverified block also removes a value that the backup still has
     */
    void explainMissing(int shard, boolean honourUnverified, LossReport losses) throws IOException {
        SequenceSet missing = erasures.unexplained();
        LongUnaryOperator next = from -> Math.min(missing.next(from), erasedUnproved.next(from));
        ledger.sync();
        List<BlockEntry> entries = new ArrayList<>();
        LedgerBlock block = null;
        for (long sequence = next.applyAsLong(0);
                sequence != SequenceSet.NONE;
                sequence = next.applyAsLong(sequence + 1)) {
            block = block != null && block.holds(sequence) ? block : ledger.blockOfSequence(sequence);
            int index = (int) (sequence - block.header().firstSequence());
            EntryLeaf leaf = block.leaf(index);
            boolean present = leaf.saltLength() > 0
                    && !block.value(index).isErased()
                    && !erasures.kept().contains(sequence);
            if (present && !honourUnverified) {
                protections.ignoreErasure();
            } else if ((present || missing.contains(sequence)) && erasedLater.add(sequence)) {
                boolean lost = !erasedUnproved.contains(sequence);
                if (lost) {
                    losses.value(shard, sequence, leaf);
                    lostValues++;
                }
                entries.add(erasure(sequence, leaf, lost ? LOST : UNPROVED));
            }
            if (entries.size() == ERASURES_PER_BLOCK) {
                appendErasures(entries, unprovedTime);
                entries = new ArrayList<>();
            }
        }
        appendErasures(entries, unprovedTime);
    }

    private static BlockEntry erasure(long sequence, EntryLeaf erased, String reason) {
        byte[] value = ErasuresTable.value(erased.table(), erased.key(), reason);
        return own(Planned.system(SystemTables.ERASURES, SystemTables.erasureKey(sequence), value));
    }

    private static BlockEntry own(Planned entry) {
        return entry.encode(SystemTables.RESTORE_AUTHOR.getBytes(StandardCharsets.UTF_8), false);
    }

    /**
     * Reinstates the legal holds that were lifted for the repeated erasures, and syncs the ledger. Call it after the
     * last erasure.
     */
    private void complete() throws IOException {
        append(holds.placeAgain().stream().map(LedgerRestoreWriter::own).toList(), 0);
        ledger.sync();
    }

    void sync() throws IOException {
        ledger.sync();
    }

    private static BlockEntry entry(byte[] leaf, StoredValue value) {
        return new BlockEntry(leaf, MerkleTree.leafHash(leaf).toBytes(), value);
    }

    private void appendErasures(List<BlockEntry> entries, long time) throws IOException {
        List<BlockEntry> releases = new ArrayList<>();
        for (BlockEntry erasure : entries) {
            holds.liftFor(erasure.value().value()).forEach(release -> releases.add(own(release)));
        }
        append(releases, time);
        append(entries, time);
    }

    private void append(List<BlockEntry> entries, long time) throws IOException {
        if (entries.isEmpty()) {
            return;
        }
        MerkleTree tree = new MerkleTree();
        entries.forEach(entry -> tree.append(MerkleTree.leafHash(entry.leaf())));
        LedgerPoint head = Objects.requireNonNull(ledger.head());
        BlockHeader header = new BlockHeader(
                entries.size(),
                head.blocks(),
                head.entries(),
                Math.max(time, head.timestamp()),
                ledger.ledgerId(),
                head.lastHash(),
                tree.root());
        ledger.append(header, entries, head.position());
    }

    /** Returns the end of the blocks taken from the backup, excluding those that the restore has added. */
    End end() {
        return end;
    }

    /** Returns the sequences of the values for which the restore has added erasure entries. */
    SequenceSet erasedLater() {
        return erasedLater;
    }

    /**
     * Completes the ledger, checks and stores its checkpoint, and returns its report.
     *
     * @param whole the result of verifying this ledger in the backup, which may have more blocks
     * @param checkpoint a checkpoint of a prefix of the restored blocks, or null if there is none
     */
    RestoreReport finish(RestoreReport whole, @Nullable Checkpoint checkpoint) throws IOException {
        complete();
        if (checkpoint != null) {
            if (checkpoint.treeSize() > end.blocks()
                    || !ledger.tree().rootAt(checkpoint.treeSize()).equals(checkpoint.root())
                    || CheckpointSignatures.problem(checkpoint, whole.keys()) != null) {
                throw new CorruptionException(
                        "points/", 0, 0, "the checkpoint of " + checkpoint.treeSize() + " blocks is not valid");
            }
            writeAnchor(AnchorFormat.signed(checkpoint));
        } else if (whole.checkpointSize() > end.blocks()) {
            // The backup has only later checkpoints. Without the file keys/ANCHOR, the restored ledger would reject
            // signing after its fork.
            writeAnchor(AnchorFormat.nothingSigned(whole.keys().get(0).origin()));
        }
        return new RestoreReport(
                whole.ledgerId(),
                end.blocks(),
                end.entries(),
                erased + erasedLater.size() - lostValues,
                Math.min(whole.checkpointSize(), end.blocks()),
                whole.trusted(),
                whole.keys(),
                false);
    }

    private void writeAnchor(byte[] content) throws IOException {
        new FileCopies(fileSystem).write(content, directory.keys().resolve(AnchorFormat.FILE_NAME));
        fileSystem.syncDirectory(directory.keys());
    }

    @Override
    public void close() throws IOException {
        try (directory) {
            ledger.close();
        }
    }
}
