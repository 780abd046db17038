package io.blockdb.db.open;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexState;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.index.StoredIndex;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.memtable.Memtable;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Catches a read-only database up with a writer in another process.
 * <ol>
 *   <li>If there is a newer manifest, open its SSTables, so that they stay readable even after the writer has deleted
 *       them.
 *   <li>Find the new end of the ledger. The ledger is read after the manifest, so it has everything that those SSTables
 *       refer to.
 *   <li>Insert the new blocks into the memtable. If the writer has flushed, fill a new memtable instead, with only the
 *       blocks that the new SSTables lack. So memory is bounded by what the writer has not flushed.
 *   <li>Publish the new entries, which readers do not see until then. Existing snapshots see the same entries as
 *       before, and open cursors keep their memtables and SSTables.
 * </ol>
 *
 * <p>After a failure, the next refresh resumes where this one stopped.
 *
 * <p>Threading: thread-safe, also while other threads read. Refreshes run one at a time.
 */
final class ReadOnlyRefresher implements LedgerState.Refresher {
    private final Supplier<LsmIndex> emptyIndexes;
    private final DataDirectory directory;
    private final Options options;
    private final LedgerState state;
    private final LsmIndex index;
    private final Ledger ledger;

    /** The ledger point up to which blocks are in the index, or null if it has none. */
    private @Nullable LedgerPoint indexed;

    /**
     * Creates the refresher of a read-only database.
     *
     * @param options the options after {@link HeapSizing#fit}
     * @param indexed the ledger point up to which blocks are in the index, or null if it has none
     */
    ReadOnlyRefresher(
            Supplier<LsmIndex> emptyIndexes,
            DataDirectory directory,
            Options options,
            LedgerState state,
            @Nullable LedgerPoint indexed) {
        this.emptyIndexes = emptyIndexes;
        this.directory = directory;
        this.options = options;
        this.state = state;
        this.index = state.index();
        this.ledger = state.ledger();
        this.indexed = indexed;
    }

    @Override
    public synchronized boolean refresh() throws IOException {
        if (!state.isWhole()) {
            return false;
        }
        try {
            for (IndexVersion next = newerVersion(); ; ) {
                try {
                    return follow(next);
                } catch (IndexBehindException e) {
                    // The writer may have flushed meanwhile, so that a newer manifest leaves fewer blocks to hold in
                    // memory.
                    IndexVersion newer = newerVersion();
                    if (newer == null || (next != null && newer.number() == next.number())) {
                        throw e;
                    }
                    next = newer;
                }
            }
        } finally {
            index.sstables().unpinUnused();
        }
    }

    private boolean follow(@Nullable IndexVersion next) throws IOException {
        LedgerPoint head = ledger.refresh(later(ledger.head(), next == null ? null : next.reached()));
        if (head == null) {
            return false;
        }
        boolean wasReadable = index.isReadable();
        if (next != null) {
            adopt(next, head);
        }
        index.checkReadable();
        indexed = insert(index, begin(indexed), head);
        boolean isNew = head.blocks() > state.published().blocks();
        if (wasReadable && !isNew) {
            return false;
        }
        int level = SystemTableLoader.checkLevel(ledger, index);
        SystemTableLoader.loadTables(ledger, index, state.catalog());
        state.publishFollowed(head, level);
        return isNew;
    }

    private static LedgerPoint begin(@Nullable LedgerPoint point) {
        return point == null ? Ledger.GENESIS : point;
    }

    private static @Nullable LedgerPoint later(@Nullable LedgerPoint one, @Nullable LedgerPoint other) {
        return other == null || (one != null && one.blocks() >= other.blocks()) ? one : other;
    }

    /**
     * Returns the version in the manifest with its SSTables pinned, or null if it is not newer than the current version
     * or cannot be used.
     */
    private @Nullable IndexVersion newerVersion() throws IOException {
        FileSystem fileSystem = options.environment().fileSystem();
        long number = index.state().tables().version().number();
        while (isNewer(fileSystem, number)) {
            IndexVersion version =
                    StoredIndex.readBesideWriter(fileSystem, directory).version();
            if (version.number() <= number || index.sstables().isAnother(version)) {
                return null;
            }
            if (index.sstables().pin(version)) {
                return version;
            }
        }
        return null;
    }

    /**
     * Returns whether the manifest on disk has a version number above {@code number}. Does not check the SSTables, of
     * which there may be thousands.
     */
    private boolean isNewer(FileSystem fileSystem, long number) throws IOException {
        try {
            IndexVersion version = Manifest.read(fileSystem, directory.index());
            return version != null && version.number() > number;
        } catch (CorruptionException | UnsupportedFormatException e) {
            return false;
        }
    }

    private void adopt(IndexVersion next, LedgerPoint head) throws IOException {
        LedgerPoint reached = begin(next.reached());
        LedgerPoint before = begin(index.state().tables().version().reached());
        boolean flushed = !Objects.equals(reached, before) || !index.isReadable();
        if (flushed) {
            try (LsmIndex fresh = emptyIndexes.get()) {
                LedgerPoint end = insert(fresh, reached, head);
                IndexState newest = fresh.state();
                index.adopt(next, newest);
                indexed = end;
                addErasures(newest.active());
                for (IndexState.FrozenMemtable frozen : newest.frozen()) {
                    addErasures(frozen.memtable());
                }
            }
        } else {
            index.adopt(next, null);
        }
        index.erasures().begin(next.erasuresDoneThrough());
        SystemTableLoader.loadErasures(index, next);
    }

    private void addErasures(Memtable memtable) throws IOException {
        try (EntryCursor cursor = memtable.cursor(SystemTables.ERASURES)) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                index.erasures()
                        .applied(
                                cursor.sequence(),
                                SystemTables.erasedSequence(cursor.keyArray(), cursor.keyOffset(), cursor.keyLength()));
            }
        }
    }

    /**
     * Inserts the blocks between two ledger points into an index.
     *
     * @return the point after the last inserted block
     * @throws IndexBehindException if the blocks need more memtables than a read-only database may have
     */
    private LedgerPoint insert(LsmIndex into, LedgerPoint from, LedgerPoint to) throws IOException {
        LedgerPoint end = from;
        try (LedgerReplay replay = new LedgerReplay(
                ledger.blocksFrom(from), to.blocks() - from.blocks(), LedgerReplay.partBytes(options))) {
            for (LedgerReplay.Part part; (part = replay.next()) != null; ) {
                if (into.state().frozen().size() >= LsmIndex.READ_ONLY_MEMTABLES_MAX) {
                    throw LedgerReplay.behind(directory);
                }
                part.insertInto(into);
                end = part.end();
                into.blockInserted(end);
                if (into == index) {
                    indexed = end;
                }
            }
        }
        return end;
    }
}
