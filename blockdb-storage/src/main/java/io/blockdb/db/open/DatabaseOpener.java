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
 * Opens a database in a directory that is already locked.
 *
 * <ol>
 * <li>Read the manifest. The index is rebuilt from the ledger if the manifest is missing, damaged, of another version
 *   or of another ledger, or if it names a missing file. The same happens if an SSTable turns out to be damaged during
 *   the open.
 * <li>Recover the end of the ledger. The point that the manifest reaches and the newest signed checkpoint are evidence
 *   of what was synced.
 * <li>Delete SSTables that the manifest does not name.
 * <li>Add the missing blocks to the index ({@link LedgerReplay}).
 * <li>Read the tables and the level of the rules from their system tables.
 * </ol>
 *
 * <p>A read-only open writes nothing. It adds missing blocks to the index in memory, up to {@link
 * LsmIndex#READ_ONLY_MEMTABLES_MAX} memtables.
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

    /** The end of what readers will see, or null if there is no block. */
    private @Nullable LedgerPoint seen;

    /** Where the ledger is damaged, if it is open read-only. The blocks before are served. */
    private @Nullable CorruptionException damage;

    /** See {@link #isBesideWriter}. */
    private boolean writerSeen;

    /** Lets the caller end an open that takes long. */
    @FunctionalInterface
    public interface Cancellation {
        void check() throws OpeningCancelledException;
    }

    /** @param shared null if the database takes its memory from the budget of the process, and has its own threads */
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
     * An open database.
     *
     * @param maintenance flushes and compacts; null if the database is read-only
     * @param notes what was found and done, one sentence each
     */
    public record OpenResult(LedgerState state, @Nullable IndexMaintenance maintenance, List<String> notes) {}

    public OpenResult open() throws IOException {
        if (options.readOnly()) {
            return openBesideWriter();
        }
        StoredIndex found = StoredIndex.read(fileSystem, directory);
        return open(found, null);
    }

    /**
     * Opens the SSTables before the ledger, so that the ledger has everything that they refer to. If a compaction
     * deleted one of them, there is a newer manifest.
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

    /** @param held the index with its SSTables open, or null */
    private OpenResult open(StoredIndex found, @Nullable LsmIndex held) throws IOException {
        if (found.problem() != null) {
            noteRebuild(found.problem());
        }
        Ledger ledger = openLedger(found.reached());
        boolean done = false;
        try {
            OpenResult opened = openIndex(ledger, found.version(), held);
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

    /** Notes for a user who opens a database for writing: a problem, or a very long pause. */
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
     * Whether another process writes, or did so a moment ago. Then an unfinished end of the ledger and an index that
     * lacks the newest blocks are normal.
     */
    private boolean isBesideWriter() {
        writerSeen |= options.readOnly() && directory.writer() != null;
        return writerSeen;
    }

    private OpenResult openIndex(Ledger ledger, IndexVersion found, @Nullable LsmIndex held) throws IOException {
        IndexVersion version = options.readOnly() ? found : begin(ledger, found);
        LsmIndex index = held != null ? held : newIndex(version);
        LedgerPoint reached = version.reached();
        index.erasures().begin(version.erasuresDoneThrough());
        IndexMaintenance upkeep = new IndexMaintenance(shared, fileSystem, directory, options, index, ledger, version);
        IndexMaintenance maintenance = options.readOnly() ? null : upkeep;
        try {
            SystemTableLoader.checkLevel(ledger, index);
            if (maintenance != null) {
                deleteUnknownFiles(version);
                maintenance.start();
            }
            replay(ledger, index, reached == null ? Ledger.GENESIS : reached);
            SystemTableLoader.loadErasures(index, version);
            LedgerState state = state(ledger, index);
            upkeep.listIn(state.duties());
            if (options.readOnly()) {
                // The follower only fills memtables in these indexes, so they need no share of the page caches.
                Supplier<LsmIndex> empty = () -> newIndex(IndexVersion.empty(), new PageCache(0));
                state.follow(new ReadOnlyRefresher(empty, directory, options, state, seen));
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
            IOException damage = index.damage();
            if (damage == null || version.files().isEmpty()) {
                throw e;
            }
            noteRebuild(damage.getMessage());
            return openIndex(ledger, IndexVersion.empty(), null);
        }
    }

    /** A writer may have flushed while its blocks were read. Then fewer are missing. */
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
        // A reader keeps all SSTables open anyway.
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
     * If the index is rebuilt, replaces the manifest with an empty one, so that no manifest names an old file whose
     * number a new file reuses. Before that, records beside the ledger how far it was synced, which the old manifest
     * proved.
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

    /** Deletes index files that the manifest does not name. A crash may leave such files. */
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

    /** Inserts the entries of all blocks after a point. */
    private void replay(Ledger ledger, LsmIndex index, LedgerPoint from) throws IOException {
        // The damage counts even if no block is readable. Then everything is after the damage.
        damage = ledger.damage();
        LedgerPoint head = ledger.head();
        if (head == null) {
            return;
        }
        long bytes = 0;
        long blocks = 0;
        seen = from;
        try (LedgerReplay replay = new LedgerReplay(
                ledger.replayFrom(from), head.blocks() - from.blocks(), LedgerReplay.partBytes(options))) {
            for (LedgerReplay.Part part; (part = nextPart(replay)) != null; ) {
                insert(part, index);
                seen = part.end();
                bytes += part.frameBytes();
                blocks += part.blocks();
                index.writeStalls().await();
                checkAlive(index);
                cancellation.check();
                if (options.readOnly() && index.state().frozen().size() >= LsmIndex.READ_ONLY_MEMTABLES_MAX) {
                    index.setUnreadable(LedgerReplay.behind(directory));
                    seen = head;
                    break;
                }
            }
        }
        if (blocks > 0 && !ledger.wasClean() && !isBesideWriter()) {
            notes.add("The index was updated to the ledger's head: " + blocks + " blocks, " + bytes + " bytes.");
        }
        checkAlive(index);
    }

    /** Holds the commit lock, because another database may freeze the memtable whenever that is free. */
    private static void insert(LedgerReplay.Part part, LsmIndex index) throws IOException {
        index.commitLock().lock();
        try {
            part.insertInto(index);
            index.blockInserted(part.end());
        } finally {
            index.commitLock().unlock();
        }
    }

    /** Reads the next part. If the database is read-only, a damaged block ends what is served. */
    private LedgerReplay.@Nullable Part nextPart(LedgerReplay replay) throws IOException {
        try {
            return replay.next();
        } catch (CorruptionException e) {
            if (!options.readOnly()) {
                throw e;
            }
            damage = e;
            notes.add("The ledger is damaged; only the part before the damage is served: " + e.getMessage());
            return null;
        }
    }

    /** Throws if flushing or compacting has failed for good. Otherwise the replay would fill up the memory. */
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
        return new LedgerState(ledger, index, catalog, level, id, options.readOnly(), options.timings(), seen, damage);
    }
}
