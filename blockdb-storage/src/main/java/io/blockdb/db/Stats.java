package io.blockdb.db;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Statistics of an open database, available without reading all of it.
 *
 * @param directory the data directory
 * @param ledgerId id of the ledger in hex
 * @param blocks number of blocks
 * @param entries number of entries
 * @param headHash hash of the newest block in hex
 * @param headTimestamp time of the newest block, in microseconds since the Unix epoch
 * @param syncedBlocks number of blocks that are known to be on disk
 * @param signedBlocks number of blocks that the newest signed checkpoint covers, as recorded beside the keys; 0 if none
 *     was signed
 * @param signingProblem why the database cannot sign checkpoints at the moment, or null
 * @param tables number of tables that were created
 * @param ledgerBytes size of the ledger's files
 * @param ledgerSegments number of the ledger's files
 * @param indexBytes as {@link DiskUse#index}
 * @param sstablesPerLevel number of SSTables in each level, starting with level 0
 * @param memtables number of memtables: the active one and those that wait to be flushed
 * @param memtableEntries number of entries in memtables
 * @param memtableBytes memory that memtables take
 * @param flushes number of memtables flushed since the database was opened
 * @param compactions number of compactions since the database was opened
 * @param compactionDebtBytes size of the SSTables that wait to be compacted
 * @param stalls how often a writer had to wait for the index since the database was opened
 * @param stallMicros total time of these waits, in microseconds
 * @param pageCache statistics of the page cache
 * @param disk how the disk space is used
 * @param scrub results of background verification
 * @param pendingErasures number of erased values whose bytes may still be on the disk
 * @param recoveryNotes what was found and done when the database was opened, one sentence each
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
    /** Number of SSTables. */
    public int sstables() {
        return sstablesPerLevel.stream().mapToInt(Integer::intValue).sum();
    }

    /** The same statistics with other disk figures. */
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
