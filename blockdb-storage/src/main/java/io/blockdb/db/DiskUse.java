package io.blockdb.db;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How the disk space is used, and how long the rest will last. All sizes are in bytes.
 *
 * @param ledger size of the ledger's files
 * @param values the part of {@code ledger} that stored values take, estimated from a sample as it was before packing;
 *     -1 if the ledger is damaged. The rest of the ledger is what makes the values provable: keys, digests, headers,
 *     checksums
 * @param index size of all files that no other figure has: the indexes of keys and fields, the files of proved tables,
 *     and also keys, anchors and the Raft log
 * @param tree size of the ledger tree's files, which receipts are made from
 * @param quarantine size of the data that recovery cut off or a repair replaced. The database never reads it; users may
 *     delete it
 * @param free free space that the file system reports for this user. If the ledger has a volume of its own, that of
 *     both
 * @param writable how much can be written before writes are refused, because the rest is reserved; 0 if they already
 *     are. With two volumes, how much ledger, index and tree together can grow until one of them is full
 * @param growthSince begin of the period over which growth was measured, in microseconds since the Unix epoch: about a
 *     day ago, or up to eight days ago if that gives a higher rate; 0 if no rate is known, because the data was written
 *     in a few bursts or within the last day
 * @param growthPerDay usual growth of ledger, index and tree per day in that period. A burst such as an import does not
 *     count
 */
public record DiskUse(
        long ledger,
        long values,
        long index,
        long tree,
        long quarantine,
        long free,
        long writable,
        long growthSince,
        long growthPerDay) {
    private static final long SECONDS_PER_DAY = 24L * 60 * 60;

    /** Time enough to order a disk, or to replace the members one after another. */
    private static final int WARNING_DAYS = 14;

    /** Total size of the database. */
    public long total() {
        return ledger + index + tree + quarantine;
    }

    /** The same figures for a server that refuses writes when less than {@code watermark} bytes are free. */
    public DiskUse above(long watermark) {
        return new DiskUse(
                ledger,
                values,
                index,
                tree,
                quarantine,
                free,
                Math.max(0, Math.min(writable, free - watermark)),
                growthSince,
                growthPerDay);
    }

    /** Seconds until writes are refused, if the database keeps growing at this rate; -1 if it does not grow. */
    public long secondsLeft() {
        return growthPerDay <= 0 ? -1 : (long) ((double) writable / growthPerDay * SECONDS_PER_DAY);
    }

    /**
     * Says when the disk will be full, if that is within 14 days. Null if it is later, or if writes are refused
     * already.
     */
    public @Nullable String warning() {
        long days = secondsLeft() / SECONDS_PER_DAY;
        if (secondsLeft() < 0 || writable == 0 || days >= WARNING_DAYS) {
            return null;
        }
        return String.format(
                Locale.ROOT,
                "the disk will be full within %s: the database grows by %,d bytes a day, and %,d more can be written",
                days == 0 ? "a day" : (days + 1) + " days",
                growthPerDay,
                writable);
    }
}
