package io.blockdb.db;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of an open database, which are cheap to obtain. All sizes are in bytes.
 *
 * @param directory the data directory
 * @param ledgerId the id of the ledger, in hex
 * @param blocks the number of blocks
 * @param entries the number of entries
 * @param headHash the hash of the newest block, in hex
 * @param headTimestamp the timestamp of the newest block, in microseconds since the Unix epoch
 * @param syncedBlocks the number of blocks that are known to be synced to disk
 * @param signedBlocks the number of blocks that the newest signed checkpoint covers, according to its copy beside the
 *     signing keys; 0 if none was signed
 * @param signingProblem why the database cannot sign checkpoints at present, or null
 * @param tables the number of explicitly created tables
 * @param ledgerBytes the size of the ledger's files
 * @param ledgerSegments the number of the ledger's segment files
 * @param indexBytes the size of the indexes and other files; the same as {@link DiskUse#index}
 * @param sstablesPerLevel the number of SSTables in each level, starting with level 0
 * @param memtables the number of memtables: the active one, and those that await flushing
 * @param memtableEntries the number of entries in memtables
 * @param memtableBytes the memory that memtables use
 * @param flushes the number of memtable flushes since the database was opened
 * @param compactions the number of compactions since the database was opened
 * @param compactionDebtBytes the size of the SSTables that await compaction
 * @param stalls the number of write stalls, in which a writer waited for a flush or compaction, since the database was
 *     opened
 * @param stallMicros the total duration of those stalls, in microseconds
 * @param pageCache the statistics of the SSTable page cache
 * @param disk the disk usage and its growth rate
 * @param scrub the results of background verification
 * @param pendingErasures the number of erased values whose bytes may still be on disk
 * @param recoveryNotes one sentence for each problem that recovery found or fixed when the database was opened
 * @param options the options of the open database
 */
public record Stats(
        Path directory,
        String ledgerId,
        long blocks,
        long entries,
        String headHash,
        long headTimestamp,
        long syncedBlocks,
        long signedBlocks,
        @Nullable String signingProblem,
        int tables,
        long ledgerBytes,
        long ledgerSegments,
        long indexBytes,
        List<Integer> sstablesPerLevel,
        int memtables,
        long memtableEntries,
        long memtableBytes,
        long flushes,
        long compactions,
        long compactionDebtBytes,
        long stalls,
        long stallMicros,
        PageCacheUse pageCache,
        DiskUse disk,
        Scrub scrub,
        long pendingErasures,
        List<String> recoveryNotes,
        Options options) {
    /** Returns the total number of SSTables in all levels. */
    public int sstables() {
        return sstablesPerLevel.stream().mapToInt(Integer::intValue).sum();
    }

    /** Returns a copy with {@link #disk} replaced. */
    public Stats withDisk(DiskUse use) {
        return new Stats(
                directory,
                ledgerId,
                blocks,
                entries,
                headHash,
                headTimestamp,
                syncedBlocks,
                signedBlocks,
                signingProblem,
                tables,
                ledgerBytes,
                ledgerSegments,
                indexBytes,
                sstablesPerLevel,
                memtables,
                memtableEntries,
                memtableBytes,
                flushes,
                compactions,
                compactionDebtBytes,
                stalls,
                stallMicros,
                pageCache,
                use,
                scrub,
                pendingErasures,
                recoveryNotes,
                options);
    }
}
