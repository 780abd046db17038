package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.MergingCursor;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.compaction.CompactionBacklog;
import io.blockdb.compaction.CompactionOptions;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.Options;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.KeyedEntry;
import io.blockdb.memtable.Memtable;
import io.blockdb.sstable.PageCache;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.SstableCache;
import io.blockdb.sstable.SstableEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An LSM tree that maps table, key and sequence to an {@link IndexValue}. The newest entries are in the active
 * memtable, older ones in frozen memtables that wait to be flushed, and the oldest in SSTables. A database has one as
 * its primary index, and one inside each secondary index. The index is derived from the ledger, so losing it loses no
 * data.
 *
 * <p>The committer inserts entries, and freezes the memtable when it is full. {@link IndexMaintenance} flushes and
 * compacts in the background. If too many frozen memtables or level-0 SSTables accumulate, writes stall
 * ({@link WriteStallController}), which bounds the memory. Stalls are counted in the statistics.
 *
 * <p>Threading: only the committer may call {@link #insert}, {@link #blockInserted} and {@link #freeze}. In a writable
 * primary index, that is the thread that holds the {@link #commitLock}. Any thread may read without a lock, using the
 * current {@link IndexState}.
 */
public final class LsmIndex implements AutoCloseable {
    /**
     * The maximum number of memtables in a read-only database, which fills them with the blocks that the SSTables lack.
     * That is more than a writer with the same settings leaves unflushed.
     */
    public static final int READ_ONLY_MEMTABLES_MAX = 8;

    private final Options options;
    private final CompactionOptions compactionOptions;
    private final SstableCache cache;
    private final LevelReader levels;
    private final SstableRefCounts sstables;

    /**
     * This index's account in the shared memtable budget; null in a secondary index, whose memtables
     * {@link FieldIndexMemory} counts.
     */
    private final MemtableMemory.@Nullable Usage memory;

    private volatile IndexState state;
    private volatile @Nullable Throwable failure;
    private volatile boolean stopped;
    private volatile @Nullable IOException corruption;
    private volatile @Nullable IndexBehindException unreadable;

    private final Object monitor = new Object();

    @GuardedBy("monitor")
    private Runnable wakeMaintenance = () -> {};

    /** Whether compactions keep failing or lack disk space. Writes are then neither slowed nor stalled for level 0. */
    private volatile boolean compactionBlocked;

    private volatile double compactionBacklog;

    private final WriteStallController writeStalls = new WriteStallController(monitor, this::hasCapacity, this::wake);
    private final ReentrantLock commitLock = new ReentrantLock();

    private final ErasureQueue erasures = new ErasureQueue();
    private final DeadRanges deadRanges = new DeadRanges();
    private final IndexCompression compression;

    /**
     * The ledger ranges that contain each table's entries; null in a secondary index, whose entries are not those of
     * the ledger.
     */
    private final @Nullable TableSpansFile tableSpans;

    private volatile long newestDeclaration = -1;

    /** A reusable buffer for encoding index values. Only the committer uses it. */
    private final ByteWriter valueBuffer = new ByteWriter(1024);

    /**
     * The ledger point after the last block that was inserted completely; null before the first. Guarded by the commit
     * lock.
     */
    private @Nullable LedgerPoint insertedThrough;

    /**
     * The entry count of the active memtable at {@link #insertedThrough}. A higher count means that a block is partly
     * inserted. Guarded by the commit lock.
     */
    private long completeEntries;

    /**
     * The size of the active memtable in bytes when it was last reported to {@link #memory}; -1 after a freeze. A
     * memtable grows in slabs, so most blocks leave its size unchanged.
     */
    private long countedActive;

    /**
     * Creates an index with the SSTables of a version and an empty memtable.
     *
     * @param memory the memtable budget that is shared with other databases; null for a secondary index
     * @param deleteFile deletes the SSTable with a given number once it is no longer needed
     */
    public LsmIndex(
            Options options,
            SstableCache cache,
            @Nullable MemtableMemory memory,
            IndexVersion version,
            @Nullable TableSpansFile tableSpans,
            LongConsumer deleteFile) {
        this.tableSpans = tableSpans;
        this.options = options;
        this.compactionOptions = new CompactionOptions(options.compactionThreshold(), options.sstableSize());
        this.cache = cache;
        this.levels = new LevelReader(cache);
        this.compression = new IndexCompression(() -> state().tables(), levels);
        this.sstables = new SstableRefCounts(cache, deleteFile);
        synchronized (monitor) {
            this.state = new IndexState(sstables.live(version));
        }
        int memtables = options.readOnly() ? READ_ONLY_MEMTABLES_MAX : options.memtablesMax();
        this.memory = memory == null
                ? null
                : memory.use(options.memtableSizeLimit() * memtables, options.readOnly() ? null : new Writer());
    }

    /**
     * Sets the callback that wakes the background tasks.
     *
     * @param wake called when there is something to flush or compact
     */
    void onWork(Runnable wake) {
        synchronized (monitor) {
            wakeMaintenance = wake;
        }
    }

    public IndexState state() {
        return state;
    }

    /** Returns the memory budget of this database's secondary indexes. */
    FieldIndexMemory fieldMemory() {
        return Objects.requireNonNull(memory).fields();
    }

    /**
     * Sets the listener that is called when the memory share of each secondary index may have shrunk. It must not
     * block.
     */
    public void onFieldMemoryShrunk(Runnable listener) {
        Objects.requireNonNull(memory).onFieldMemoryShrunk(listener);
    }

    /** Returns the queue of erasures that were applied, and whose values must still be overwritten. */
    public ErasureQueue erasures() {
        return erasures;
    }

    /**
     * Returns the sequence of the newest entry of {@code _indexes} that was inserted since the database was opened; -1
     * if there is none.
     */
    public long newestDeclaration() {
        return newestDeclaration;
    }

    /** Returns the record of which ledger ranges contain each table's entries. */
    TableSpansFile tableSpans() {
        return Objects.requireNonNull(tableSpans);
    }

    /** Returns the source of coders for new SSTables. Only the primary index uses it. */
    public IndexCompression compression() {
        return compression;
    }

    /** Returns the cache of key ranges in which every key is deleted or expired. */
    public DeadRanges deadRanges() {
        return deadRanges;
    }

    /**
     * Returns the commit lock, which is held while a block is appended to the ledger and inserted here, and while it is
     * published.
     */
    public Lock commitLock() {
        return commitLock;
    }

    /** Whether the calling thread holds {@link #commitLock}. */
    public boolean isCommitter() {
        return commitLock.isHeldByCurrentThread();
    }

    /** Wakes the maintenance and compaction threads. */
    public void wake() {
        synchronized (monitor) {
            wakeMaintenance.run();
        }
    }

    /**
     * Inserts an entry into the active memtable. Only reads whose snapshot includes its sequence see it.
     *
     * @param expiresAt the expiry time in microseconds since the epoch, or 0 for none
     * @param location the location of the value in the ledger, or null to store {@code entryValue} inline
     */
    public void insert(
            TableName table,
            byte[] key,
            int keyOffset,
            int keyLength,
            long sequence,
            int kind,
            long expiresAt,
            byte[] entryValue,
            @Nullable ValueLocation location) {
        valueBuffer.clear();
        IndexValue.encode(valueBuffer, kind, expiresAt, entryValue, location);
        state.active().insert(table, key, keyOffset, keyLength, sequence, valueBuffer.array(), 0, valueBuffer.size());
        if (tableSpans != null) {
            tableSpans.growing().add(table, sequence);
        }
        if (expiresAt != 0) {
            state.expiries().add(table, sequence, expiresAt);
        }
        if (table.isSystem()) {
            if (table.equals(SystemTables.ERASURES)) {
                erasures.applied(sequence, SystemTables.erasedSequence(key, keyOffset, keyLength));
            } else if (table.equals(SystemTables.INDEXES)) {
                newestDeclaration = sequence;
            }
        }
    }

    /**
     * Prefetches into the CPU cache what the next inserts will need. Call this before inserting each element of
     * {@code entries}, with its position as {@code next}.
     */
    public void prefetch(List<? extends KeyedEntry> entries, int next) {
        state.active().prefetch(entries, next);
    }

    /**
     * Records that all entries of a block have been inserted, and freezes the memtable if it is full.
     *
     * @param head the ledger point after the block
     */
    public void blockInserted(LedgerPoint head) {
        assert options.readOnly() || isCommitter() : "a block is inserted without the commit lock";
        assert options.readOnly() || insertedThrough == null || insertedThrough.blocks() < head.blocks()
                : head + " is inserted after " + insertedThrough;
        MemtableMemory.Usage usage = Objects.requireNonNull(memory);
        insertedThrough = head;
        completeEntries = state.active().entryCount();
        long active = state.active().memoryBytes();
        long limit = options.memtableSizeLimit();
        boolean full =
                active >= limit - limit / 4 && active >= limit - usage.fields().used() / options.memtablesMax();
        if (full) {
            freeze(head);
        }
        if (active != countedActive) {
            countedActive = state.active().memoryBytes();
            synchronized (monitor) {
                usage.set(unflushedBytes());
            }
            usage.reclaim();
        }
    }

    /**
     * Lets the shared {@link MemtableMemory} budget freeze this index's active memtable, from the thread of any
     * database.
     */
    private final class Writer implements MemtableMemory.Writer {
        @Override
        public long activeBytes() {
            return state.active().memoryBytes();
        }

        @Override
        public void tryFreeze() {
            if (commitLock.tryLock()) {
                try {
                    // After a failed insert, the memtable holds part of a block, and must never be flushed.
                    if (insertedThrough != null && state.active().entryCount() == completeEntries) {
                        freeze(insertedThrough);
                    }
                } finally {
                    commitLock.unlock();
                }
            }
        }
    }

    /**
     * Freezes the active memtable, queues it for flushing, and starts a new one. Does nothing if it is empty.
     *
     * @param head the ledger point after the last block that the memtable covers
     */
    public void freeze(LedgerPoint head) {
        synchronized (monitor) {
            IndexState before = state;
            if (before.active().entryCount() == 0) {
                return;
            }
            List<IndexState.FrozenMemtable> frozen =
                    new ArrayList<>(before.frozen().size() + 1);
            frozen.add(new IndexState.FrozenMemtable(before.active(), head));
            frozen.addAll(before.frozen());
            state = new IndexState(new Memtable(), List.copyOf(frozen), before.tables(), before.expiries());
            completeEntries = 0;
            countedActive = -1;
            wakeMaintenance.run();
        }
    }

    /** Ends the current write stall and prevents further ones, because the database is being closed. */
    public void stopWaiting() {
        synchronized (monitor) {
            stopped = true;
            monitor.notifyAll();
        }
    }

    /** Returns the controller that stalls writes while flushing or compaction is too far behind. */
    public WriteStallController writeStalls() {
        return writeStalls;
    }

    /**
     * Returns how close writes are to a stall, from 0 to 1, for the write throttle. The pressure begins to rise at half
     * of each limit. Takes no lock.
     */
    public double pressure() {
        if (failure != null || stopped || writeStalls.isFlushFailing()) {
            return 0;
        }
        IndexState now = state;
        double unflushed = now.frozen().size() + (double) now.active().memoryBytes() / options.memtableSizeLimit();
        double memtables = now.frozen().isEmpty()
                ? 0
                : Math.max(unflushed / options.memtablesMax(), memory == null ? 0 : memory.fill());
        double files = compactionBlocked
                ? 0
                : compactionBacklog + Math.min(1, unflushed) * CompactionBacklog.perFile(compactionOptions);
        return Math.max(0, Math.min(1, 2 * Math.max(memtables, files) - 1));
    }

    private boolean hasCapacity() {
        IndexState now = state;
        return failure != null
                || stopped
                || options.readOnly()
                || (now.frozen().size() < options.memtablesMax()
                        && (memory == null || now.frozen().isEmpty() || !memory.isExceeded())
                        && (compactionBlocked
                                || now.tables().version().level(0).size() < compactionOptions.level0Max()));
    }

    /**
     * Returns the total size of the active and frozen memtables. That is about the most disk space that flushing them
     * will take.
     */
    public long unflushedBytes() {
        IndexState now = state;
        long bytes = now.active().memoryBytes();
        for (IndexState.FrozenMemtable frozen : now.frozen()) {
            bytes += frozen.memtable().memoryBytes();
        }
        return bytes;
    }

    /** Sets whether compactions keep failing or lack disk space. While they do, writes do not stall for level 0. */
    void setCompactionBlocked(boolean blocked) {
        synchronized (monitor) {
            compactionBlocked = blocked;
            monitor.notifyAll();
        }
    }

    /** Sets how far compaction is behind, as {@link CompactionBacklog} measures it. At 1, writes nearly stop. */
    void setCompactionBacklog(double backlog) {
        compactionBacklog = backlog;
    }

    CompactionOptions compactionOptions() {
        return compactionOptions;
    }

    /**
     * Makes a new version of the SSTables current, and atomically drops the memtable that was flushed into it.
     *
     * @param flushed the frozen memtable that the new version contains, or null if none was flushed
     */
    void install(IndexVersion version, IndexState.@Nullable FrozenMemtable flushed) {
        LiveSstables replaced;
        synchronized (monitor) {
            IndexState before = state;
            replaced = before.tables();
            List<IndexState.FrozenMemtable> frozen = new ArrayList<>(before.frozen());
            if (flushed != null) {
                assert flushed.equals(before.oldest()) : "a read would find an older entry before a newer one";
                frozen.remove(flushed);
                writeStalls.flushSucceeded();
            }
            state = new IndexState(before.active(), List.copyOf(frozen), sstables.live(version), before.expiries());
            if (memory != null) {
                memory.set(unflushedBytes());
            }
            monitor.notifyAll();
        }
        replaced.retire();
    }

    /** Returns the reference counts that keep SSTables from being deleted while they are in use. */
    public SstableRefCounts sstables() {
        return sstables;
    }

    /**
     * Makes a version current whose new entries did not pass through this index's memtables: another process, or a bulk
     * update of a secondary index, has written them.
     *
     * @param newest a state whose memtables have all entries that the version lacks, or null to keep the current
     *     memtables
     */
    public void adopt(IndexVersion version, @Nullable IndexState newest) {
        LiveSstables replaced;
        synchronized (monitor) {
            IndexState before = state;
            IndexState memtables = newest == null ? before : newest;
            replaced = before.tables();
            state = new IndexState(
                    memtables.active(), memtables.frozen(), sstables.live(version), memtables.expiries());
            unreadable = null;
            if (memory != null) {
                memory.set(unflushedBytes());
            }
        }
        if (newest != null) {
            deadRanges.forget();
        }
        replaced.retire();
    }

    /**
     * Records a fatal failure of a background task, which makes the database read-only. Only the first cause is kept.
     */
    void fail(Throwable cause) {
        synchronized (monitor) {
            if (failure == null) {
                failure = cause;
            }
            monitor.notifyAll();
        }
        erasures.stop(cause);
    }

    @Nullable
    public Throwable failure() {
        return failure;
    }

    /**
     * Records that an SSTable is corrupt or has an unsupported format. The index must then be rebuilt from the ledger.
     */
    void noteDamage(IOException found) {
        synchronized (monitor) {
            if (corruption == null) {
                corruption = found;
            }
            wakeMaintenance.run();
        }
    }

    /** Returns the first corruption that was found in an SSTable, or null if there was none. */
    @Nullable
    public IOException damage() {
        return corruption;
    }

    /**
     * Makes reads fail, because the SSTables are too far behind the ledger for a read-only database to hold the
     * difference. Frees the memtables.
     */
    public void setUnreadable(IndexBehindException reason) {
        synchronized (monitor) {
            unreadable = reason;
            state = new IndexState(state.tables());
            if (memory != null) {
                memory.set(unflushedBytes());
            }
        }
    }

    /**
     * Returns whether the index can serve reads: false after {@link #setUnreadable}, until a newer version is adopted.
     */
    public boolean isReadable() {
        return unreadable == null;
    }

    /** Throws if the index cannot serve reads, because it is too far behind the ledger. */
    public void checkReadable() throws IndexBehindException {
        IndexBehindException reason = unreadable;
        if (reason != null) {
            throw new IndexBehindException(String.valueOf(reason.getMessage()));
        }
    }

    /**
     * Returns the newest entry of a key with a sequence of at most {@code maxSequence}, or null if there is none. The
     * entry may be a tombstone or have expired.
     */
    @Nullable
    public IndexHit get(TableName table, byte[] key, long maxSequence) throws IOException {
        for (; ; ) {
            IndexState now = state;
            IndexHit hit = now.active().get(table, key, maxSequence);
            for (int i = 0; hit == null && i < now.frozen().size(); i++) {
                hit = now.frozen().get(i).memtable().get(table, key, maxSequence);
            }
            if (hit != null) {
                return hit;
            }
            LiveSstables tables = now.tables();
            if (tables.version().totalBytes() == 0) {
                return null;
            }
            if (!tables.acquire()) {
                continue;
            }
            try {
                countRead(tables);
                return levels.get(tables.version(), table.indexKey(key), maxSequence);
            } catch (CorruptionException | UnsupportedFormatException e) {
                noteDamage(e);
                throw e;
            } finally {
                tables.release();
            }
        }
    }

    /** Decodes the value of a hit that {@link #get} has returned for a key. */
    public IndexValue decode(TableName table, byte[] key, IndexHit hit) throws IOException {
        try {
            return IndexValue.decode(hit);
        } catch (CorruptionException e) {
            throw withFileName(e, table, key, hit.sequence());
        }
    }

    /**
     * Returns an exception that names the file of a malformed entry, and records the corruption. A hit does not
     * identify its file, so this finds the entry again with a cursor.
     */
    private CorruptionException withFileName(CorruptionException invalid, TableName table, byte[] key, long sequence)
            throws IOException {
        try (EntryCursor at = cursorAt(table, key)) {
            CorruptionException found = at.seek(key, sequence) ? SstableEntries.corrupt(at, invalid.reason()) : invalid;
            noteDamage(found);
            return found;
        }
    }

    private void countRead(LiveSstables tables) {
        if (tables.countRead()) {
            wake();
        }
    }

    /**
     * Opens an SSTable for reading. The caller closes it.
     *
     * @throws CorruptionException if the file is missing, corrupt or of an unsupported format. The manifest lists the
     *     file, so all three count as corruption
     */
    public SharedSstable acquire(SstableInfo file) throws IOException {
        return levels.acquire(file);
    }

    /** Returns whether a table has any entry, counting tombstones and entries that are not published yet. */
    public boolean hasEntries(TableName table) throws IOException {
        try (EntryCursor cursor = cursor(table)) {
            return cursor.first();
        }
    }

    /** Returns the sorted names of the tables that have entries. */
    public Set<TableName> tables() throws IOException {
        for (; ; ) {
            IndexState now = state;
            if (!now.tables().acquire()) {
                continue;
            }
            try {
                Set<TableName> tables = new TreeSet<>(now.active().tables());
                now.frozen().forEach(frozen -> tables.addAll(frozen.memtable().tables()));
                for (SstableInfo file : now.tables().version().files()) {
                    levels.addTables(file, tables);
                }
                return tables;
            } catch (CorruptionException | UnsupportedFormatException e) {
                noteDamage(e);
                throw e;
            } finally {
                now.tables().release();
            }
        }
    }

    /**
     * Opens a cursor over all revisions of all keys of a table, by ascending key and descending sequence. Its keys have
     * no table prefix. The caller closes it.
     */
    public EntryCursor cursor(TableName table) throws IOException {
        return cursorSince(table, 0);
    }

    /**
     * Opens a cursor over a table that skips the SSTables whose sequences are all below {@code sequence}. It may still
     * return older entries. The caller closes it.
     */
    public EntryCursor cursorSince(TableName table, long sequence) throws IOException {
        return cursor(
                table, (version, cursors, opened) -> levels.addCursors(version, table, sequence, cursors, opened));
    }

    /**
     * Opens a cursor that has all revisions of one key, and may lack any other key. The caller seeks to the key, and
     * closes the cursor.
     */
    public EntryCursor cursorAt(TableName table, byte[] key) throws IOException {
        return cursor(table, (version, cursors, opened) -> levels.addCursorsAt(version, table, key, cursors, opened));
    }

    private interface FileChoice {
        void addCursors(IndexVersion version, List<EntryCursor> cursors, List<SharedSstable> opened) throws IOException;
    }

    private EntryCursor cursor(TableName table, FileChoice files) throws IOException {
        for (; ; ) {
            IndexState now = state;
            if (!now.tables().acquire()) {
                continue;
            }
            List<SharedSstable> opened = new ArrayList<>();
            boolean done = false;
            try {
                countRead(now.tables());
                EntryCursor cursor = cursor(table, files, now, opened);
                done = true;
                return cursor;
            } catch (CorruptionException | UnsupportedFormatException e) {
                noteDamage(e);
                throw e;
            } finally {
                if (!done) {
                    opened.forEach(SharedSstable::close);
                    now.tables().release();
                }
            }
        }
    }

    private EntryCursor cursor(TableName table, FileChoice files, IndexState now, List<SharedSstable> opened)
            throws IOException {
        List<EntryCursor> cursors = new ArrayList<>();
        cursors.add(now.active().cursor(table));
        for (IndexState.FrozenMemtable frozen : now.frozen()) {
            cursors.add(frozen.memtable().cursor(table));
        }
        files.addCursors(now.tables().version(), cursors, opened);
        Runnable release = () -> {
            opened.forEach(SharedSstable::close);
            now.tables().release();
        };
        return new PinnedCursor(new MergingCursor(cursors), release, this::noteDamage);
    }

    SstableCache cache() {
        return cache;
    }

    /** The cache of SSTable pages. */
    public PageCache pages() {
        return cache.pages();
    }

    /**
     * Closes the SSTables, and releases the memtable budget. An SSTable that is in use is closed by its last reader. No
     * file is deleted after this call.
     */
    @Override
    public void close() {
        sstables.close();
        if (memory != null) {
            memory.end();
        }
        erasures.stop(new IOException("the database was closed"));
        cache.close();
    }
}
