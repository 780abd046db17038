package io.blockdb.db;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The database's disk usage, and its growth rate. All sizes are in bytes.
 *
 * @param ledger the size of the ledger's files
 * @param values the part of {@code ledger} that values occupy, estimated from a sample before compression; -1 if the
 *     ledger is corrupt. The remainder consists of keys, digests, headers and checksums
 * @param index the size of all files that no other component counts: the primary and secondary indexes, the files of
 *     proved tables, and also signing keys, anchors and the Raft log
 * @param tree the size of the Merkle tree's files, from which receipts are built
 * @param quarantine the size of the data that recovery truncated or a repair replaced. The database never reads it, and
 *     you may delete it
 * @param free the free space that the file system reports for this user. If the ledger is on a separate volume, this
 *     covers both volumes
 * @param writable how much more can be written before writes are rejected to preserve the reserve; 0 if they already
 *     are. With two volumes, this is how much the ledger, index and tree together can grow until one volume is full
 * @param growthSince the start of the period over which growth was measured, in microseconds since the Unix epoch:
 *     about a day ago, or up to eight days ago if that gives a higher rate. It is 0 if no rate is known, because the
 *     data was written in a few bursts or within the last day
 * @param growthPerDay the typical daily growth of the ledger, index and tree in that period, excluding bursts such as
 *     an import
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

    /**
     * How many days ahead to warn of a full disk: enough to order a disk, or to replace a cluster's members one by one.
     */
    private static final int WARNING_DAYS = 14;

    /** Returns the total size of the database, in bytes. */
    public long total() {
        return ledger + index + tree + quarantine;
    }

    /**
     * Returns a copy with {@link #writable} reduced for a server that rejects writes once fewer than {@code watermark}
     * bytes are free.
     */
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

    /**
     * Returns the estimated number of seconds until writes are rejected at the current growth rate, or -1 if no growth
     * was measured.
     */
    public long secondsLeft() {
        return growthPerDay <= 0 ? -1 : (long) ((double) writable / growthPerDay * SECONDS_PER_DAY);
    }

    /**
     * Returns a warning if the disk will be full within 14 days. Returns null if it will last longer, if no growth was
     * measured, or if writes are already rejected.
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
