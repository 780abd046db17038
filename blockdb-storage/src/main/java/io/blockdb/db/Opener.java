package io.blockdb.db;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.Index;
import io.blockdb.db.index.IndexMaintenance;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.StoredIndex;
import io.blockdb.db.rules.Catalog;
import io.blockdb.db.rules.LevelTable;
import io.blockdb.db.rules.TablesTable;
import io.blockdb.db.signing.AnchorEvidence;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.manifest.Version;
import io.blockdb.sstable.PageCache;
import io.blockdb.sstable.SstableCache;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
 * <li>Add the missing blocks to the index ({@link Replay}).
 * <li>Read the tables and the level of the rules from their system tables.
 * </ol>
 *
 * <p>A read-only open writes nothing. It adds missing blocks to the index in memory, up to {@link
 * Index#READ_ONLY_MEMTABLES_MAX} memtables.
 */
final class Opener {
    private static final Logger LOG = LoggerFactory.getLogger(Opener.class);

    /** The most memory of one part of the replay; also limited to a share of a memtable. */
    private static final long PART_BYTES_MAX = 8 << 20;

    private static final int PARTS_PER_MEMTABLE = 8;

    /** Size of a part of the replay. */
    static long partBytes(Options options) {
        return Math.min(PART_BYTES_MAX, options.memtableSizeLimit() / PARTS_PER_MEMTABLE);
    }

    private final DataDirectory directory;
    private final Options options;
    private final Environment environment;
    private final FileSystem fileSystem;
    private final List<String> notes = new ArrayList<>();

    /** The end of what readers will see, or null if there is no block. */
    private @Nullable LedgerPoint seen;

    /** Where the ledger is damaged, if it is open read-only. The blocks before are served. */
    private @Nullable CorruptionException damage;

    /** See {@link #isBesideWriter}. */
    private boolean writerSeen;

    Opener(DataDirectory directory, Options options) {
        this.directory = directory;
        this.options = HeapShare.fit(options, Runtime.getRuntime().maxMemory(), notes);
        this.environment = options.environment();
        this.fileSystem = environment.fileSystem();
    }

    /**
     * An open database.
     *
     * @param maintenance flushes and compacts; null if the database is read-only
     * @param notes what was found and done, one sentence each
     */
    record Opened(Engine engine, @Nullable IndexMaintenance maintenance, List<String> notes) {}

    /** Opens the index of a directory for reading. See {@code Verifier.IndexOpener}. */
    static EngineLedger openIndex(DataDirectory directory, Options options) throws IOException {
        return new EngineLedger(
                new Opener(directory, options.withReadOnly(true)).open().engine());
    }

    Opened open() throws IOException {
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
    private Opened openBesideWriter() throws IOException {
        writerSeen = directory.writer() != null;
        for (; ; ) {
            StoredIndex found = StoredIndex.readBesideWriter(fileSystem, directory);
            Index index = newIndex(found.version());
            Opened opened = null;
            try {
                if (index.sstables().hold(found.version())) {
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
    private Opened open(StoredIndex found, @Nullable Index held) throws IOException {
        if (found.problem() != null) {
            noteRebuild(found.problem());
        }
        Ledger ledger = openLedger(found.reached());
        boolean done = false;
        try {
            Opened opened = openIndex(ledger, found.version(), held);
            notes.addAll(Clocks.notes(options, ledger.head()));
            notes.forEach(note -> LOG.warn("{}: {}", directory.root(), note));
            done = true;
            return opened;
        } finally {
            if (!done) {
                ledger.abandon();
            }
        }
    }

    private void noteRebuild(@Nullable String problem) {
        notes.add("The index cannot be used and is rebuilt from the ledger: " + problem + ".");
    }

    private Ledger openLedger(@Nullable LedgerPoint reached) throws IOException {
        Ledger ledger = Ledger.open(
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

    private Opened openIndex(Ledger ledger, Version found, @Nullable Index held) throws IOException {
        Version version = options.readOnly() ? found : begin(ledger, found);
        Index index = held != null ? held : newIndex(version);
        LedgerPoint reached = version.reached();
        index.erasures().begin(version.erasuresDoneThrough());
        IndexMaintenance maintenance = newMaintenance(index, ledger, version);
        try {
            checkLevel(ledger, index);
            if (maintenance != null) {
                deleteUnknownFiles(version);
                maintenance.start();
            }
            replay(ledger, index, reached == null ? Ledger.GENESIS : reached);
            loadErasures(index, version);
            Engine engine = engine(ledger, index);
            if (options.readOnly()) {
                engine.follow(new Follower(this, directory, options, engine, seen));
                tryAgainIfBehind(engine);
            }
            return new Opened(engine, maintenance, notes);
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
            return openIndex(ledger, Version.empty(), null);
        }
    }

    /** A writer may have flushed while its blocks were read. Then fewer are missing. */
    private static void tryAgainIfBehind(Engine engine) throws IOException {
        if (!engine.index().isReadable()) {
            try {
                engine.refresh();
            } catch (IndexBehindException e) {
                LOG.debug("still too far behind", e);
            }
        }
    }

    Index newIndex(Version version) {
        Resources shared = options.resources();
        PageCache pages = shared == null
                ? new PageCache(options.pageCacheSize())
                : shared.pages().forAnotherDatabase();
        // A reader keeps all SSTables open anyway.
        int openMax = options.readOnly() ? Integer.MAX_VALUE : options.openSstablesMax();
        SstableCache cache = new SstableCache(fileSystem, directory.root(), pages, openMax);
        return new Index(options, cache, shared == null ? null : shared.memtables(), version, this::deleteFile);
    }

    private @Nullable IndexMaintenance newMaintenance(Index index, Ledger ledger, Version version) {
        if (options.readOnly()) {
            return null;
        }
        Resources shared = options.resources();
        return new IndexMaintenance(
                shared == null ? null : shared.threads(), fileSystem, directory, options, index, ledger, version);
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
    private Version begin(Ledger ledger, Version found) throws IOException {
        if (found.number() > 0 || !fileSystem.exists(directory.index().resolve(Manifest.FILE_NAME))) {
            return found;
        }
        ledger.recordHead();
        Version begun = Version.begun();
        Manifest.write(fileSystem, directory.index(), begun);
        return begun;
    }

    /** Deletes index files that the manifest does not name. A crash may leave such files. */
    private void deleteUnknownFiles(Version version) throws IOException {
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
    private void replay(Ledger ledger, Index index, LedgerPoint from) throws IOException {
        // The damage counts even if no block is readable. Then everything is after the damage.
        damage = ledger.damage();
        LedgerPoint head = ledger.head();
        if (head == null) {
            return;
        }
        long bytes = 0;
        long blocks = 0;
        seen = from;
        try (Replay replay = new Replay(ledger.blocksFrom(from), head.blocks() - from.blocks(), partBytes(options))) {
            for (Replay.Part part; (part = nextPart(replay)) != null; ) {
                part.insertInto(index);
                seen = part.end();
                bytes += part.frameBytes();
                blocks += part.blocks();
                index.blockInserted(part.end());
                index.room().await();
                checkAlive(index);
                OpeningCancelledException.throwIf(options.openingCancelled());
                if (options.readOnly() && index.state().frozen().size() >= Index.READ_ONLY_MEMTABLES_MAX) {
                    index.setUnreadable(behind(directory));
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

    /** The exception for a ledger whose new entries do not fit into the memory of a reader. */
    static IndexBehindException behind(DataDirectory directory) {
        String writer = directory.writer();
        return new IndexBehindException("the index is missing or too far behind the ledger for a read-only open; "
                + (writer == null
                        ? "open the database once for writing to update it"
                        : "give Java a larger heap (-Xmx), or wait until " + writer + " has updated it"));
    }

    /** Reads the next part. If the database is read-only, a damaged block ends what is served. */
    private Replay.@Nullable Part nextPart(Replay replay) throws IOException {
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
    private static void checkAlive(Index index) throws IOException {
        Throwable failure = index.failure();
        if (failure instanceof IOException e) {
            throw e;
        }
        if (failure != null) {
            throw new IllegalStateException("the index could not be updated to the ledger's head", failure);
        }
    }

    private Engine engine(Ledger ledger, Index index) throws IOException {
        Catalog catalog = new Catalog();
        int level = 0;
        LedgerId id = null;
        LedgerPoint head = ledger.head();
        if (head != null) {
            id = ledger.ledgerId();
            loadTables(ledger, index, catalog);
            level = checkLevel(ledger, index);
        }
        return new Engine(ledger, index, catalog, level, id, options.readOnly(), options.timings(), seen, damage);
    }

    /** Reads the level of the rules and checks that this version knows it. */
    static int checkLevel(Ledger ledger, Index index) throws IOException {
        IndexHit format = index.get(SystemTables.FORMAT, LevelTable.KEY, Long.MAX_VALUE);
        return LevelTable.requireKnown(
                format == null
                        ? LevelTable.FIRST
                        : LevelTable.parse(IndexValue.decode(format).read(ledger)));
    }

    static void loadTables(Ledger ledger, Index index, Catalog catalog) throws IOException {
        TableName tables = SystemTables.TABLES;
        try (EntryCursor cursor = index.cursor(tables)) {
            byte[] last = new byte[0];
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                byte[] key = Arrays.copyOfRange(
                        cursor.keyArray(), cursor.keyOffset(), cursor.keyOffset() + cursor.keyLength());
                if (!Arrays.equals(key, last)) {
                    IndexValue value =
                            IndexValue.decode(cursor.valueArray(), cursor.valueOffset(), cursor.valueLength());
                    catalog.put(TablesTable.parse(key, value.read(ledger)));
                    last = key;
                }
            }
        }
    }

    /**
     * Registers the erasures in the SSTables that the manifest does not record as carried out. The replay has already
     * registered those after the SSTables.
     */
    static void loadErasures(Index index, Version version) throws IOException {
        LedgerPoint reached = version.reached();
        if (!index.isReadable()) {
            return;
        }
        if (reached == null || version.erasuresDoneThrough() >= reached.entries()) {
            if (index.hasEntries(SystemTables.ERASURES)) {
                index.erasures().known();
            }
            return;
        }
        try (EntryCursor cursor = index.cursor(SystemTables.ERASURES)) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                index.erasures()
                        .applied(
                                cursor.sequence(),
                                SystemTables.erasedSequence(cursor.keyArray(), cursor.keyOffset(), cursor.keyLength()));
            }
        }
    }
}
