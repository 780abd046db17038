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
 * Where the ledgers end at the newest restore point of a continuous backup.
 *
 * @param shards empty if there is no restore point
 * @param copies the backup copies that the backup lists
 * @param breaks those that its writers have known
 */
public record BackupEnd(String url, List<Shard> shards, CopyList copies, BreakList breaks) {
    /**
     * A restored server that never writes to a backup cannot name it at an erasure. So the operator must hear this
     * beforehand.
     */
    public static final String WHEN_LEFT_BEHIND =
            "After a change of backup.url, the old backup gets no more erasures from this database. "
                    + FormerBackups.IF_UNUSED + "delete it once the new one works";

    /** What the recorded losses of a database and of its backup say about blocks that only the backup has. */
    public enum RecordedLoss {
        /** Nothing explains them. */
        NONE,
        /** The database was restored after the backup's newest block, and so from something older. */
        RESTORED_LATER,
        /** The database has a loss that the backup does not know, as after {@code cluster recover}. */
        RECOVERED,
        /** A restored copy has branched off from the database, and has taken the backup over. */
        TAKEN_OVER
    }

    /**
     * @param ledger null if the backup has no checkpoint that names it
     * @param time of the last block
     */
    public record Shard(@Nullable LedgerId ledger, long blocks, Hash lastHash, long time) {}

    /** Reads a ledger, as {@code BackupSource.frames} does. */
    @FunctionalInterface
    public interface Frames {
        List<byte[]> read(long from, long end) throws IOException;
    }

    /** The time of the newest block, in microseconds since the Unix epoch. */
    public long time() {
        return shards.stream().mapToLong(Shard::time).max().orElse(0);
    }

    /** Whether this may be the backup of a ledger. */
    public boolean isOf(@Nullable LedgerId ledger) {
        return shards.stream().anyMatch(shard -> shard.ledger == null || Objects.equals(shard.ledger, ledger));
    }

    /**
     * Whether the backup has more blocks than the one ledger in a data directory had at its last close. That needs no
     * open.
     */
    public boolean isAfterLastClose(FileSystem files, Path directory) throws IOException {
        return shards.stream().mapToLong(Shard::blocks).sum()
                > LedgerCopy.recorded(files, directory.resolve("ledger")).blocks();
    }

    /** @param own the breaks of the database */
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

    /** Says which block of this backup one of its ledgers lacks; null if it has them all. */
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
