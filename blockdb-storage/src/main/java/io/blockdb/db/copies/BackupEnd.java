package io.blockdb.db.copies;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.db.format.Break;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerCopy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where each ledger ends at the newest restore point of a continuous backup.
 *
 * @param shards the end of each shard; empty if there is no restore point
 * @param copies the snapshot backups that the continuous backup lists
 * @param breaks the recording gaps that the continuous backup lists
 */
public record BackupEnd(String url, List<Shard> shards, CopyList copies, BreakList breaks) {
    /**
     * The warning appended to any advice to change {@code backup.url}. The operator must be warned before the change,
     * because a restored server that never writes to the old backup cannot report that backup at a later erasure.
     */
    public static final String WHEN_LEFT_BEHIND =
            "After a change of backup.url, the old backup gets no more erasures from this database. "
                    + FormerBackups.IF_UNUSED + "delete it once the new one works";

    /**
     * Explains why a backup has blocks that its database lacks, judging by the data losses that each side has recorded.
     */
    public enum RecordedLoss {
        /** No recorded loss explains the backup's extra blocks. */
        NONE,
        /**
         * The database was restored after the backup's newest block was written, yet lacks that block. So it was
         * restored from an older source.
         */
        RESTORED_LATER,
        /** The database has recorded a loss that the backup does not list, as after {@code cluster recover}. */
        RECOVERED,
        /** A restored copy has forked from the database, and has taken the backup over. */
        TAKEN_OVER
    }

    /**
     * The end of one ledger in the backup.
     *
     * @param ledger the ledger's id, or null if the restore point has no checkpoint that states it
     * @param blocks the block count
     * @param time the timestamp of the last block, in microseconds since the epoch
     */
    public record Shard(@Nullable LedgerId ledger, long blocks, Hash lastHash, long time) {}

    /**
     * Reads the encoded blocks of a ledger from the height {@code from} (inclusive) to {@code end} (exclusive). A call
     * returns at least one block, and at most a few megabytes.
     */
    @FunctionalInterface
    public interface Frames {
        List<byte[]> read(long from, long end) throws IOException;
    }

    /**
     * Returns the timestamp of the backup's newest block, in microseconds since the epoch, or 0 if there is no restore
     * point.
     */
    public long time() {
        return shards.stream().mapToLong(Shard::time).max().orElse(0);
    }

    /** Returns whether this may be a backup of the given ledger: one of its shards has that id, or an unknown one. */
    public boolean isOf(@Nullable LedgerId ledger) {
        return shards.stream().anyMatch(shard -> shard.ledger == null || Objects.equals(shard.ledger, ledger));
    }

    /**
     * Returns whether the backup has more blocks than a data directory's single ledger had at its last clean close.
     * Does not open the database.
     */
    public boolean isAfterLastClose(FileSystem files, Path directory) throws IOException {
        return shards.stream().mapToLong(Shard::blocks).sum()
                > LedgerCopy.recorded(files, directory.resolve("ledger")).blocks();
    }

    /**
     * Compares the data losses recorded by the database with those in the backup, to explain why the backup has extra
     * blocks.
     *
     * @param own the database's recording gaps
     */
    public RecordedLoss recordedLoss(BreakList own, List<ComparedLedger> ledgers) {
        if (own.hasRestoreAfter(time())) {
            return RecordedLoss.RESTORED_LATER;
        }
        boolean takenOver = false;
        boolean older = false;
        for (ComparedLedger ledger : ledgers) {
            if (!own.lossesMissingIn(breaks, ledger.shard()).isEmpty()) {
                return RecordedLoss.RECOVERED;
            }
            for (Break loss : breaks.lossesMissingIn(own, ledger.shard())) {
                takenOver = true;
                older |= loss.blocks() > ledger.blocks();
            }
        }
        return takenOver && !older ? RecordedLoss.TAKEN_OVER : RecordedLoss.NONE;
    }

    /**
     * Describes how a ledger differs from the end of this backup, or returns null if the ledger has all of the backup's
     * blocks.
     */
    public @Nullable String mismatch(ComparedLedger ledger) throws IOException {
        Shard end = shards.get(ledger.shard());
        if (ledger.has(end.blocks(), end.lastHash())) {
            return null;
        }
        return "it has " + end.blocks() + " blocks, and "
                + (shards.size() == 1 ? "this ledger" : "shard " + ledger.shard())
                + (ledger.blocks() < end.blocks()
                        ? " has only " + ledger.blocks()
                        : " has another block " + (end.blocks() - 1));
    }
}
