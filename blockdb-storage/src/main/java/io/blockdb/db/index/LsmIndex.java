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
 * The LSM index. The newest entries are in the active memtable, older ones in memtables that wait to be flushed, the
 * rest in SSTables. The index is derived from the ledger, so losing it loses no data.
 *
 * <p>The committer inserts entries. When the memtable is full, the committer freezes it and starts a new one. {@link
 * IndexMaintenance} flushes and compacts in the background. If too many memtables or level-0 SSTables wait for it, the
 * committer waits too ({@link WriteStallController}). This bounds the memory; the stalls are counted.
 *
 * <p>Threading: {@link #insert}, {@link #blockInserted} and {@link #freeze} on the committer only, which in the index
 * of keys is whoever holds the {@link #commitLock}. Reads from any thread, without locks: a reader uses the current
 * {@link IndexState}.
 */
public final class LsmIndex implements AutoCloseable {
    /**
     * The most memtables that a read-only open fills with missing blocks. A writer with the same settings has fewer
     * that are not flushed.
     */
    public static final int READ_ONLY_MEMTABLES_MAX = 8;

    private final Options options;
    private final CompactionOptions compactionOptions;
    private final SstableCache cache;
    private final LevelReader levels;
    private final SstableRefCounts sstables;

    /** Null in an index of fields, whose memtables the {@link FieldIndexMemory} counts. */
    private final MemtableMemory.@Nullable Usage memory;

    private volatile IndexState state;
    private volatile @Nullable Throwable failure;
    private volatile boolean stopped;
    private volatile @Nullable IOException damage;
    private volatile @Nullable IndexBehindException unreadable;

    private final Object monitor = new Object();

    @GuardedBy("monitor")
    private Runnable wakeMaintenance = () -> {};

    /** Whether compactions fail or have too little disk space. */
    private volatile boolean compactionBlocked;

    private volatile double compactionBacklog;

    private final WriteStallController room = new WriteStallController(monitor, this::hasRoom, this::wake);
    private final ReentrantLock commitLock = new ReentrantLock();

    private final ErasureQueue erasures = new ErasureQueue();
    private final DeadRanges deadRanges = new DeadRanges();

    /** Null in an index of fields, whose entries are not those of the ledger. */
    private final @Nullable TableSpansFile tableSpans;

    private volatile long newestDeclaration = -1;

    /** Used by the committer only. */
    private final ByteWriter value = new ByteWriter(1024);

    /** The end of the last complete block in the active memtable; null before the first. Under the commit lock. */
    private @Nullable LedgerPoint insertedThrough;

    /** The number of entries that the active memtable had at {@link #insertedThrough}. Under the commit lock. */
    private long completeEntries;

    /** The size of the active memtable when it was last counted. It grows in slabs, so most blocks do not change it. */
    private long countedActive;

    /**
     * @param memory the limit that the memtables share with other databases; null for an index of fields
     * @param deleteFile deletes an SSTable that is no longer needed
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
     * Sets who does the background work.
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

    /** The part of the memtables' memory that the indexes of fields take. */
    FieldIndexMemory fieldMemory() {
        return Objects.requireNonNull(memory).fields();
    }

    /** Sets what is called when the memtables of the indexes of fields may have become too large. It must not block. */
    public void onFieldMemoryShrunk(Runnable listener) {
        Objects.requireNonNull(memory).onFieldMemoryShrunk(listener);
    }

    /** The erasures to be carried out. */
    public ErasureQueue erasures() {
        return erasures;
    }

    /** The newest entry of {@code _indexes} that was inserted since the database was opened; -1 if there is none. */
    public long newestDeclaration() {
        return newestDeclaration;
    }

    /** Where in the ledger the entries of each table are. */
    TableSpansFile tableSpans() {
        return Objects.requireNonNull(tableSpans);
    }

    /** Ranges in which every key is deleted or expired. */
    public DeadRanges deadRanges() {
        return deadRanges;
    }

    /** Held while appending to the ledger and the index. */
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

    /** Inserts an entry. Only reads that include its sequence see it. */
    public void insert(
            TableName table,
            byte[] key,
            int keyOffset,
            int keyLength,
            long sequence,
            int kind,
            long expiresAt,
            byte[] entryValue,
            @Nullable ValueLocation place) {
        value.clear();
        IndexValue.encode(value, kind, expiresAt, entryValue, place);
        state.active().insert(table, key, keyOffset, keyLength, sequence, value.array(), 0, value.size());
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

    /** As {@link Memtable#prefetch}. */
    public void prefetch(List<? extends KeyedEntry> entries, int next) {
        state.active().prefetch(entries, next);
    }

    /**
     * Ends the entries of a block. Freezes the memtable if it is full.
     *
     * @param head the end of the block in the ledger
     */
    public void blockInserted(LedgerPoint head) {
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

    /** Lets the {@link MemtableMemory} freeze the active memtable, in the thread of any database. */
    private final class Writer implements MemtableMemory.Writer {
        @Override
        public long activeBytes() {
            return state.active().memoryBytes();
        }

        @Override
        public void tryFreeze() {
            if (commitLock.tryLock()) {
                try {
                    // After a failed insert, the memtable has a part of a block, and must never be flushed.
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
     * Moves the active memtable to those that wait to be flushed, and starts a new one. Does nothing if it is empty.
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

    /** Ends all waits for room, because nothing will be flushed or compacted any more. */
    public void stopWaiting() {
        synchronized (monitor) {
            stopped = true;
            monitor.notifyAll();
        }
    }

    /** Lets writers wait while too much waits to be flushed or compacted. */
    public WriteStallController writeStalls() {
        return room;
    }

    /** How close writers are to a stall, from 0 to 1. It begins to rise at half of each limit. Takes no lock. */
    public double pressure() {
        if (failure != null || stopped || room.isFlushFailing()) {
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

    private boolean hasRoom() {
        IndexState now = state;
        return failure != null
                || stopped
                || options.readOnly()
                || (now.frozen().size() < options.memtablesMax()
                        && (memory == null || now.frozen().isEmpty() || !memory.isExceeded())
                        && (compactionBlocked
                                || now.tables().version().level(0).size() < compactionOptions.level0Max()));
    }

    /** Bytes of memory that must be flushed eventually. This is about the most disk space that flushing will take. */
    public long unflushedBytes() {
        IndexState now = state;
        long bytes = now.active().memoryBytes();
        for (IndexState.FrozenMemtable frozen : now.frozen()) {
            bytes += frozen.memtable().memoryBytes();
        }
        return bytes;
    }

    /** Sets whether compactions fail or have too little disk space. Nobody waits for them then. */
    void setCompactionBlocked(boolean blocked) {
        synchronized (monitor) {
            compactionBlocked = blocked;
            monitor.notifyAll();
        }
    }

    /** Sets the {@link CompactionBacklog}. */
    void setCompactionBacklog(double backlog) {
        compactionBacklog = backlog;
    }

    CompactionOptions compactionOptions() {
        return compactionOptions;
    }

    /**
     * Replaces the current version of the SSTables.
     *
     * @param flushed the memtable that the new version contains, or null if none was flushed
     */
    void install(IndexVersion version, IndexState.@Nullable FrozenMemtable flushed) {
        LiveSstables over;
        synchronized (monitor) {
            IndexState before = state;
            over = before.tables();
            List<IndexState.FrozenMemtable> frozen = new ArrayList<>(before.frozen());
            if (flushed != null) {
                assert flushed.equals(before.oldest()) : "a read would find an older entry before a newer one";
                frozen.remove(flushed);
                room.flushSucceeded();
            }
            state = new IndexState(before.active(), List.copyOf(frozen), sstables.live(version), before.expiries());
            if (memory != null) {
                memory.set(unflushedBytes());
            }
            monitor.notifyAll();
        }
        over.retire();
    }

    /** Which SSTables are in use. */
    public SstableRefCounts sstables() {
        return sstables;
    }

    /**
     * Replaces the SSTables by those of a newer version whose new entries were never inserted here.
     *
     * @param newest the memtables with all entries that the version lacks, or null to keep the present ones
     */
    public void adopt(IndexVersion version, @Nullable IndexState newest) {
        LiveSstables over;
        synchronized (monitor) {
            IndexState before = state;
            IndexState memtables = newest == null ? before : newest;
            over = before.tables();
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
        over.retire();
    }

    /** Keeps the first failure of the background work. Nothing is written after it. */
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

    /** Records that an SSTable is damaged or of another version. The index must then be rebuilt from the ledger. */
    void noteDamage(IOException found) {
        synchronized (monitor) {
            if (damage == null) {
                damage = found;
            }
            wakeMaintenance.run();
        }
    }

    /** The first damage found, or null. */
    @Nullable
    public IOException damage() {
        return damage;
    }

    /** Makes reads fail because the index is too far behind the ledger, and frees the memory of its memtables. */
    public void setUnreadable(IndexBehindException reason) {
        synchronized (monitor) {
            unreadable = reason;
            state = new IndexState(state.tables());
            if (memory != null) {
                memory.set(unflushedBytes());
            }
        }
    }

    /** Whether reads can be answered. */
    public boolean isReadable() {
        return unreadable == null;
    }

    /** Throws if the index cannot answer reads. */
    public void checkReadable() throws IndexBehindException {
        IndexBehindException reason = unreadable;
        if (reason != null) {
            throw new IndexBehindException(String.valueOf(reason.getMessage()));
        }
    }

    /** The newest entry of a key with a sequence of at most {@code maxSequence}, or null. */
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
            throw located(e, table, key, hit.sequence());
        }
    }

    /** A hit does not name its file. So this finds the invalid entry again with a cursor, which does. */
    private CorruptionException located(CorruptionException invalid, TableName table, byte[] key, long sequence)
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
     * @throws CorruptionException if the file is missing, damaged or of another version. The manifest names it, so each
     *     of these is damage
     */
    public SharedSstable acquire(SstableInfo file) throws IOException {
        return levels.acquire(file);
    }

    /** Whether a table has entries. */
    public boolean hasEntries(TableName table) throws IOException {
        try (EntryCursor cursor = cursor(table)) {
            return cursor.first();
        }
    }

    /** The tables that have entries, sorted. */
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
     * A cursor over all entries of a table, including all revisions. Its keys do not contain the table. The caller
     * closes it.
     */
    public EntryCursor cursor(TableName table) throws IOException {
        return cursorSince(table, 0);
    }

    /** As {@link #cursor(TableName)}, but leaves out the SSTables that have only entries before a sequence. */
    public EntryCursor cursorSince(TableName table, long sequence) throws IOException {
        return cursor(
                table, (version, cursors, opened) -> levels.addCursors(version, table, sequence, cursors, opened));
    }

    /** A cursor that has all revisions of one key, and may lack any other key. The caller seeks, and closes it. */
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

    /** Closes the SSTables. Those in use are closed by their last reader. No file is deleted any more. */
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
