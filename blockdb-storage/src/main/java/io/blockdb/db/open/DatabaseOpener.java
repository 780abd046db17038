package io.blockdb.db.open;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Clocks;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.OpeningCancelledException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.index.IndexMaintenance;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.index.MemtableMemory;
import io.blockdb.db.index.SharedResources;
import io.blockdb.db.index.StoredIndex;
import io.blockdb.db.index.TableSpansFile;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.db.signing.AnchorEvidence;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.UnfinishedCopy;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memory.HeapBudget;
import io.blockdb.sstable.PageCache;
import io.blockdb.sstable.PageCacheBudget;
import io.blockdb.sstable.SstableCache;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a database and runs crash recovery. A writer must already have locked the directory.
 * <ol>
 *   <li>Read the manifest. The index is rebuilt from the ledger if the manifest is missing, corrupt, of an unsupported
 *       version or of another ledger, or if it lists a missing file. The same happens if an SSTable turns out to be
 *       corrupt during the open.
 *   <li>Find the end of the ledger, and truncate a torn write. The manifest's watermark and the newest signed
 *       checkpoint are evidence of what was synced, and so cannot be torn.
 *   <li>Delete the SSTables that the manifest does not list.
 *   <li>Replay the blocks after the manifest's watermark into the index ({@link LedgerReplay}).
 *   <li>Load the table catalogue and the feature version from their system tables.
 * </ol>
 *
 * <p>A read-only open writes nothing. It replays the missing blocks into memory only, up to
 * {@link LsmIndex#READ_ONLY_MEMTABLES_MAX} memtables.
 */
public final class DatabaseOpener {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseOpener.class);

    private final DataDirectory directory;
    private final Options options;
    private final boolean explicitPageCache;
    private final Environment environment;
    private final FileSystem fileSystem;
    private final @Nullable SharedResources shared;
    private final Cancellation cancellation;
    private final List<String> notes = new ArrayList<>();

    /** The ledger point up to which entries will be visible after the open, or null if the ledger has no block. */
    private @Nullable LedgerPoint visibleEnd;

    /** The corruption that a read-only open has found in the ledger, or null. The blocks before it are still served. */
    private @Nullable CorruptionException corruption;

    /** Whether this read-only open has seen another process holding the directory for writing, at any time so far. */
    private boolean writerSeen;

    private boolean resumesCopy;

    /** Lets the caller abort a long open. It is polled during the replay, and throws to cancel. */
    @FunctionalInterface
    public interface Cancellation {
        void check() throws OpeningCancelledException;
    }

    /**
     * Creates an opener for one directory.
     *
     * @param shared the caches and threads that several databases share; null if the database uses the process's memory
     *     budget and has its own threads
     */
    public DatabaseOpener(
            DataDirectory directory, Options options, @Nullable SharedResources shared, Cancellation cancellation) {
        this.shared = shared;
        this.cancellation = cancellation;
        this.directory = directory;
        this.options = HeapSizing.fit(options, HeapBudget.PROCESS.heap(), notes);
        this.explicitPageCache = options.pageCacheSize() != Options.defaults().pageCacheSize();
        this.environment = options.environment();
        this.fileSystem = environment.fileSystem();
    }

    /**
     * The recovered state of a database.
     *
     * @param maintenance the running flush and compaction tasks; null if the database is read-only
     * @param notes what recovery found and did, one sentence each
     */
    public record OpenResult(LedgerState state, @Nullable IndexMaintenance maintenance, List<String> notes) {}

    /** Opens a cluster member's database. If it is writable, the blocks of an {@link UnfinishedCopy} stay invisible. */
    public OpenResult openMember() throws IOException {
        resumesCopy = !options.readOnly();
        return open();
    }

    public OpenResult open() throws IOException {
        if (options.readOnly()) {
            return openBesideWriter();
        }
        StoredIndex found = StoredIndex.read(fileSystem, directory);
        return open(found, null);
    }

    /**
     * Opens a database read-only while another process may be writing. It opens the SSTables before the ledger, so that
     * the ledger has everything that they refer to. If a compaction has deleted one of them meanwhile, it retries with
     * the newer manifest.
     */
    private OpenResult openBesideWriter() throws IOException {
        writerSeen = directory.writer() != null;
        for (; ; ) {
            StoredIndex found = StoredIndex.readBesideWriter(fileSystem, directory);
            LsmIndex index = newIndex(found.version());
            OpenResult opened = null;
            try {
                if (index.sstables().pin(found.version())) {
                    opened = open(found, index);
                    return opened;
                }
            } finally {
                if (opened == null) {
                    index.close();
                }
            }
        }
    }

    /**
     * Recovers the ledger, and brings the stored index up to date with it.
     *
     * @param pinnedIndex in a read-only open, the index with its SSTables already open; otherwise null
     */
    private OpenResult open(StoredIndex found, @Nullable LsmIndex pinnedIndex) throws IOException {
        if (found.problem() != null) {
            noteRebuild(found.problem());
        }
        Ledger ledger = openLedger(found.reached());
        boolean done = false;
        try {
            OpenResult opened = openIndex(ledger, found.version(), pinnedIndex);
            notes.addAll(clockNotes(ledger.head()));
            notes.forEach(note -> LOG.warn("{}: {}", directory.root(), note));
            done = true;
            return opened;
        } finally {
            if (!done) {
                ledger.abandon();
            }
        }
    }

    /**
     * Returns warnings about the system clock for a writable open: a problem with the clock, or more than a year since
     * the last block.
     */
    private List<String> clockNotes(@Nullable LedgerPoint head) {
        if (head == null || options.readOnly()) {
            return List.of();
        }
        long time = environment.clock().micros();
        Clocks clocks = new Clocks(time, time + environment.clock().jumpMicros(), head.timestamp());
        String problem = clocks.problem();
        if (problem != null) {
            return List.of(problem);
        }
        return clocks.isLongPause()
                ? List.of("The clock is ahead, or nothing was written for more than a year: " + clocks.difference()
                        + ". If the clock is ahead, set it before anything is written: blocks cannot be dated back.")
                : List.of();
    }

    private void noteRebuild(@Nullable String problem) {
        notes.add("The index cannot be used and is rebuilt from the ledger: " + problem + ".");
    }

    private Ledger openLedger(@Nullable LedgerPoint reached) throws IOException {
        Ledger ledger = Ledger.openForReplay(
                environment,
                directory.ledger(),
                directory.quarantine(),
                options.ledgerOptions(),
                reached,
                new AnchorEvidence(directory, options, notes));
        notes.addAll(ledger.recoveryNotes());
        String unfinished = ledger.unfinished();
        if (unfinished != null && !isBesideWriter()) {
            notes.add(unfinished);
        }
        return ledger;
    }

    /**
     * Returns whether another process is writing, or was during this open. An incomplete last block, and an index that
     * lacks the newest blocks, are then normal.
     */
    private boolean isBesideWriter() {
        writerSeen |= options.readOnly() && directory.writer() != null;
        return writerSeen;
    }

    private OpenResult openIndex(Ledger ledger, IndexVersion found, @Nullable LsmIndex pinnedIndex) throws IOException {
        IndexVersion version = options.readOnly() ? found : begin(ledger, found);
        LsmIndex index = pinnedIndex != null ? pinnedIndex : newIndex(version);
        LedgerPoint reached = version.reached();
        index.erasures().begin(version.erasuresDoneThrough());
        IndexMaintenance tasks = new IndexMaintenance(shared, fileSystem, directory, options, index, ledger, version);
        IndexMaintenance maintenance = options.readOnly() ? null : tasks;
        try {
            SystemTableLoader.checkLevel(ledger, index);
            if (maintenance != null) {
                deleteUnknownFiles(version);
                maintenance.start();
            }
            replay(ledger, index, reached == null ? Ledger.GENESIS : reached);
            SystemTableLoader.loadErasures(index, version);
            LedgerState state = state(ledger, index);
            if (resumesCopy) {
                UnfinishedCopy.resume(state, fileSystem, directory);
            }
            tasks.listIn(state.duties());
            if (options.readOnly()) {
                // The refresher uses only the memtables of these temporary indexes, so they need no page cache.
                Supplier<LsmIndex> empty = () -> newIndex(IndexVersion.empty(), new PageCache(0));
                state.follow(new ReadOnlyRefresher(empty, directory, options, state, visibleEnd));
                tryAgainIfBehind(state);
            }
            return new OpenResult(state, maintenance, notes);
        } catch (IOException | RuntimeException | Error e) {
            try (index) {
                if (maintenance != null) {
                    maintenance.stop();
                }
            } catch (IOException | RuntimeException also) {
                e.addSuppressed(also);
            }
            IOException corruption = index.damage();
            if (corruption == null || version.files().isEmpty()) {
                throw e;
            }
            noteRebuild(corruption.getMessage());
            return openIndex(ledger, IndexVersion.empty(), null);
        }
    }

    /**
     * Refreshes a read-only database once if its index was too far behind. The writer may have flushed during the
     * replay, which leaves fewer blocks to hold in memory.
     */
    private static void tryAgainIfBehind(LedgerState state) throws IOException {
        if (!state.index().isReadable()) {
            try {
                state.refresh();
            } catch (IndexBehindException e) {
                LOG.debug("still too far behind", e);
            }
        }
    }

    private LsmIndex newIndex(IndexVersion version) {
        PageCache pages = shared == null
                ? PageCacheBudget.PROCESS.newCache(options.pageCacheSize(), explicitPageCache)
                : shared.pages().forAnotherDatabase();
        return newIndex(version, pages);
    }

    private LsmIndex newIndex(IndexVersion version, PageCache pages) {
        // A read-only database pins all its SSTables, so a limit on open files would have no effect.
        int openMax = options.readOnly() ? Integer.MAX_VALUE : options.openSstablesMax();
        SstableCache cache = new SstableCache(fileSystem, directory.root(), pages, openMax);
        TableSpansFile spans = new TableSpansFile(fileSystem, directory.index(), version.reached());
        MemtableMemory memtables = shared == null ? MemtableMemory.PROCESS : shared.memtables();
        return new LsmIndex(options, cache, memtables, version, spans, this::deleteFile);
    }

    private void deleteFile(long number) {
        if (options.readOnly()) {
            return;
        }
        try {
            fileSystem.delete(SstableFormat.path(directory.root(), number));
        } catch (IOException e) {
            LOG.warn(
                    "SSTable {} is no longer needed but could not be deleted; the next open tries again: {}",
                    number,
                    e.toString());
        }
    }

    /**
     * Returns the index version with which a writable open begins. If the index must be rebuilt, replaces the manifest
     * with an empty one, because the new SSTables will reuse the numbers of the old ones. The old manifest was evidence
     * of how far the ledger was synced, so the ledger's head is first recorded in a file beside the ledger.
     */
    private IndexVersion begin(Ledger ledger, IndexVersion found) throws IOException {
        if (found.number() > 0 || !fileSystem.exists(directory.index().resolve(Manifest.FILE_NAME))) {
            return found;
        }
        ledger.recordHead();
        IndexVersion begun = IndexVersion.begun();
        Manifest.write(fileSystem, directory.index(), begun);
        return begun;
    }

    /**
     * Deletes the SSTables that the manifest does not list, and any temporary manifest. A crash may leave such files.
     */
    private void deleteUnknownFiles(IndexVersion version) throws IOException {
        Set<String> known = new HashSet<>();
        known.add(Manifest.FILE_NAME);
        for (SstableInfo file : version.files()) {
            known.add(SstableFormat.path(directory.root(), file.fileNumber())
                    .getFileName()
                    .toString());
        }
        for (String name : fileSystem.list(directory.index())) {
            boolean ours = name.endsWith(".sst") || name.equals(Manifest.TEMPORARY_NAME);
            if (ours && !known.contains(name)) {
                fileSystem.delete(directory.index().resolve(name));
            }
        }
    }

    /** Inserts the entries of all blocks after a ledger point into the index. */
    private void replay(Ledger ledger, LsmIndex index, LedgerPoint from) throws IOException {
        // Record the corruption before the early return: if no block is readable, the ledger is corrupt from its start,
        // not empty.
        corruption = ledger.damage();
        LedgerPoint head = ledger.head();
        if (head == null) {
            return;
        }
        long bytes = 0;
        long blocks = 0;
        visibleEnd = from;
        try (LedgerReplay replay = new LedgerReplay(
                ledger.replayFrom(from), head.blocks() - from.blocks(), LedgerReplay.partBytes(options))) {
            for (LedgerReplay.Part part; (part = nextPart(replay)) != null; ) {
                insert(part, index);
                visibleEnd = part.end();
                bytes += part.frameBytes();
                blocks += part.blocks();
                index.writeStalls().await();
                checkAlive(index);
                cancellation.check();
                if (options.readOnly() && index.state().frozen().size() >= LsmIndex.READ_ONLY_MEMTABLES_MAX) {
                    index.setUnreadable(LedgerReplay.behind(directory));
                    visibleEnd = head;
                    break;
                }
            }
        }
        if (blocks > 0 && !ledger.wasClean() && !isBesideWriter()) {
            notes.add("The index was updated to the ledger's head: " + blocks + " blocks, " + bytes + " bytes.");
        }
        checkAlive(index);
    }

    /**
     * Inserts the entries of some replayed blocks into the index. Holds the commit lock meanwhile, so that the thread
     * of another database, which shares the memtable budget, cannot freeze the memtable in the middle of a block.
     */
    private static void insert(LedgerReplay.Part part, LsmIndex index) throws IOException {
        index.commitLock().lock();
        try {
            part.insertInto(index);
            index.blockInserted(part.end());
        } finally {
            index.commitLock().unlock();
        }
    }

    /**
     * Returns the next blocks to replay, or null if there are no more. In a read-only open, a corrupt block also ends
     * the replay, and the blocks before it are served.
     */
    private LedgerReplay.@Nullable Part nextPart(LedgerReplay replay) throws IOException {
        try {
            return replay.next();
        } catch (CorruptionException e) {
            if (!options.readOnly()) {
                throw e;
            }
            corruption = e;
            notes.add("The ledger is damaged; only the part before the damage is served: " + e.getMessage());
            return null;
        }
    }

    /** Throws if flushing or compaction has failed permanently. Otherwise the replay would exhaust the heap. */
    private static void checkAlive(LsmIndex index) throws IOException {
        Throwable failure = index.failure();
        if (failure instanceof IOException e) {
            throw e;
        }
        if (failure != null) {
            throw new IllegalStateException("the index could not be updated to the ledger's head", failure);
        }
    }

    private LedgerState state(Ledger ledger, LsmIndex index) throws IOException {
        TableCatalog catalog = new TableCatalog();
        int level = 0;
        LedgerId id = null;
        LedgerPoint head = ledger.head();
        if (head != null) {
            id = ledger.ledgerId();
            SystemTableLoader.loadTables(ledger, index, catalog);
            level = SystemTableLoader.checkLevel(ledger, index);
        }
        return new LedgerState(
                ledger, index, catalog, level, id, options.readOnly(), options.timings(), visibleEnd, corruption);
    }
}
