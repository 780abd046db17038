package io.blockdb.db.state;

import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.DiskUse;
import io.blockdb.db.Options;
import io.blockdb.db.PageCacheUse;
import io.blockdb.db.Scrub;
import io.blockdb.db.Stats;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.index.IndexMaintenance;
import io.blockdb.db.index.IndexState;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.sstable.PageCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects {@link Stats} from the ledger, the index and the data directory of an open database.
 *
 * <p>Threading: thread-safe.
 */
public final class StatsReader {
    private final DataDirectory directory;
    private final Options options;
    private final LedgerState state;
    private final @Nullable IndexMaintenance maintenance;
    private final List<String> recoveryNotes;
    private final DiskUseReader disk;

    public StatsReader(
            DataDirectory directory,
            Options options,
            LedgerState state,
            @Nullable IndexMaintenance maintenance,
            List<String> recoveryNotes) {
        this.directory = directory;
        this.options = options;
        this.state = state;
        this.maintenance = maintenance;
        this.recoveryNotes = recoveryNotes;
        this.disk = new DiskUseReader(directory, options.environment().fileSystem(), state);
    }

    public Stats read(Scrub scrub, long signedBlocks, @Nullable String signingProblem) throws IOException {
        Ledger ledger = state.ledger();
        LedgerPoint head = ledger.head();
        LedgerId id = state.ledgerId();
        IndexState indexState = state.index().state();
        IndexVersion version = indexState.tables().version();
        List<Integer> perLevel = new ArrayList<>();
        for (int level = 0; level < IndexVersion.LEVELS; level++) {
            perLevel.add(version.level(level).size());
        }
        long memtableEntries = indexState.active().entryCount();
        long memtableBytes = indexState.active().memoryBytes();
        for (IndexState.FrozenMemtable frozen : indexState.frozen()) {
            memtableEntries += frozen.memtable().entryCount();
            memtableBytes += frozen.memtable().memoryBytes();
        }
        PageCache pages = state.index().pages();
        DiskUse use = disk.read(options.environment().clock().micros());
        return new Stats(
                directory.root(),
                id == null ? "" : id.toString(),
                head == null ? 0 : head.blocks(),
                head == null ? 0 : head.entries(),
                head == null ? "" : head.lastHash().toString(),
                head == null ? 0 : head.timestamp(),
                ledger.syncedBlocks(),
                signedBlocks,
                signingProblem,
                state.catalog().declared().size(),
                use.ledger(),
                ledger.fileStats().segments(),
                use.index(),
                perLevel,
                1 + indexState.frozen().size(),
                memtableEntries,
                memtableBytes,
                maintenance == null ? 0 : maintenance.flushes(),
                maintenance == null ? 0 : maintenance.compactions(),
                maintenance == null ? 0 : maintenance.compactionDebt(version),
                state.index().writeStalls().stalls(),
                state.index().writeStalls().stallMicros(),
                new PageCacheUse(pages.hits(), pages.misses(), pages.bytes(), pages.capacityBytes()),
                use,
                scrub,
                state.index().erasures().pending(),
                recoveryNotes,
                options);
    }
}
