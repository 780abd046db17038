package io.blockdb.db.index;

import static io.blockdb.db.index.FieldIndexFiles.ENTRIES;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerPoint;
import io.blockdb.compaction.Compaction;
import io.blockdb.compaction.CompactionOptions;
import io.blockdb.compaction.CompactionPicker;
import io.blockdb.db.Options;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.Memtable;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.sstable.SstableSink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The storage of one secondary index: a separate LSM tree with its own memtables, SSTables and directory. Its manifest
 * records up to which point it covers the ledger, and indexing resumes there after a crash. Its files are derived, and
 * can be deleted at any time.
 *
 * <p>An index entry is never updated. It has the sequence of the ledger entry from which it was derived, and a search
 * checks whether that ledger entry is still the newest of its key.
 *
 * <p>Threading: one {@link FieldIndexUpdate} at a time adds entries. Any thread may call the other methods.
 */
public final class FieldIndex implements AutoCloseable {
    /** The maximum size of a secondary index's memtable, in bytes. */
    private static final long MEMTABLE_MAX = 16 << 20;

    /** The number of level-0 files up to which a compaction can be postponed under heavy load. */
    private static final int BUSY_LEVEL_0_MAX = 24;

    private final Path root;
    private final FieldIndexFiles disk;
    private final boolean readOnly;
    private final long memtableMax;
    private final FieldIndexMemory memory;
    private final Ledger ledger;
    private final LsmIndex index;
    private final CompactionPicker picker;
    private final FieldSstableWriter writer;
    private final ObsoleteSstables obsolete;

    /** The version number of the manifest that was on disk when this index was opened. */
    private final long storedAtOpen;

    /**
     * The lock that is held while SSTables or the manifest are written. It is fair, so that a flush can run between two
     * file rewrites of an erasure.
     */
    private final Lock files = new ReentrantLock(true);

    /**
     * The erased entries that must be kept out of new files. Accessed with the lock {@link #files} held, also by the
     * {@link #writer}.
     */
    private final FieldIndexErasures erased = new FieldIndexErasures();

    @GuardedBy("files")
    private IndexVersion version;

    @GuardedBy("files")
    private long nextFileNumber;

    @GuardedBy("files")
    private boolean closed;

    /** The SSTables that the running {@link FieldIndexUpdate} has written, and that the manifest does not list yet. */
    @GuardedBy("files")
    private final List<SstableInfo> uncommitted = new ArrayList<>();

    /**
     * Whether an erasure has deleted the {@link #uncommitted} SSTables, so that the running update must be repeated.
     */
    @GuardedBy("files")
    private boolean uncommittedLost;

    /** The memtable bytes that were reported to {@link #memory}; -1 once the index is closed. */
    @GuardedBy("this")
    private long accountedBytes;

    /** Whether the index has received data from an erasable (salted) value. */
    private volatile boolean salted;

    /**
     * The exclusive end of the sequences that were inserted into the memtables. Only in a read-only database can it
     * stay ahead of {@link #reached}, after an unfinished update.
     */
    private volatile long inserted;

    private volatile LedgerPoint reached;
    private volatile boolean stopping;

    private FieldIndex(
            Path root, Options options, LsmIndex primary, Ledger ledger, IndexVersion version, long storedAtOpen)
            throws IOException {
        FileSystem fileSystem = options.environment().fileSystem();
        this.root = root;
        this.disk = new FieldIndexFiles(fileSystem, root);
        this.readOnly = options.readOnly();
        this.obsolete = new ObsoleteSstables(root, disk, readOnly);
        this.memtableMax = Math.min(MEMTABLE_MAX, options.memtableSizeLimit());
        this.memory = primary.fieldMemory();
        this.ledger = ledger;
        this.version = version;
        this.index = new LsmIndex(
                options,
                primary.cache().forAnotherIndex(root, options.openSstablesMax()),
                null,
                version,
                null,
                obsolete::delete);
        // Limit the file size, because a compaction keeps a hash of each key of its output in memory, and these keys
        // are short.
        CompactionOptions compaction = new CompactionOptions(
                options.compactionThreshold(), Math.min(options.sstableSize(), memory.bufferBytes()));
        this.picker = new CompactionPicker(compaction);
        this.writer = new FieldSstableWriter(root, options, compaction, this::newFileNumber, erased, () -> stopping);
        LedgerPoint recorded = version.reached();
        this.reached = recorded == null
                ? Ledger.GENESIS
                : FieldIndexFiles.isAhead(recorded, ledger) ? recorded : ledger.pointAt(recorded.blocks());
        this.storedAtOpen = storedAtOpen;
        memory.count(0, 1);
    }

    /**
     * Opens the secondary index in a directory. If its files are missing, corrupt, outdated or from a divergent
     * history, it starts empty, to be rebuilt.
     *
     * @param root the directory; need not exist
     * @param primary the primary index, whose page cache and memtable budget this index shares
     * @param besideWriter whether another process writes to the database. The stored index may then cover more blocks
     *     than {@code ledger} shows
     * @param hasTimes whether an indexed field has the conversion {@code :time}
     */
    public static FieldIndex open(
            Path root, Options options, LsmIndex primary, Ledger ledger, boolean besideWriter, boolean hasTimes)
            throws IOException {
        FieldIndexFiles disk = new FieldIndexFiles(options.environment().fileSystem(), root, hasTimes);
        IndexVersion stored = disk.stored();
        IndexVersion found = disk.usable(stored, ledger, besideWriter);
        if (!options.readOnly()) {
            found = disk.begin(found);
        }
        return new FieldIndex(root, options, primary, ledger, found, stored.number());
    }

    /** Deletes the directory of a secondary index with all its files. The index must not be open. */
    public static void delete(FileSystem fileSystem, Path root) throws IOException {
        new FieldIndexFiles(fileSystem, root).deleteAll();
    }

    /** Returns the index's watermark: the ledger point up to which it has all entries, in memory or on disk. */
    public LedgerPoint reached() {
        return reached;
    }

    FieldIndexMemory memory() {
        return memory;
    }

    boolean isReadOnly() {
        return readOnly;
    }

    /**
     * Returns whether the index accepts more entries: false if it is being closed, or is read-only and has used up its
     * memory.
     */
    public boolean takesMore() {
        return !stopping && !(readOnly && memory.isFull());
    }

    /**
     * Notes that the index will receive data from an erasable value, so that its files are overwritten before they are
     * deleted. Call this before adding such data.
     */
    void getsErasable() {
        salted = true;
    }

    long inserted() {
        return inserted;
    }

    /** Inserts entries into the memtable. They must be all that the index lacks below the sequence {@code end}. */
    void insert(List<FieldEntry> entries, long end) {
        // Sort first, because a memtable inserts neighbouring keys many times faster.
        for (FieldEntry entry : FieldEntry.sorted(entries)) {
            byte[] key = entry.key();
            index.insert(ENTRIES, key, 0, key.length, entry.sequence(), EntryLeaf.KIND_PUT, 0, entry.value(), null);
        }
        if (index.deadRanges().inUse()) {
            entries.forEach(entry -> index.deadRanges().inserted(ENTRIES, entry.key()));
        }
        inserted = end;
        accountMemory();
    }

    /**
     * Advances the index's watermark to {@code end}, and freezes the memtable if it is full. Flushes in the calling
     * thread if the background task has fallen behind.
     */
    public void reach(LedgerPoint end) throws IOException {
        reached = end;
        if (readOnly) {
            return;
        }
        if (exceedsItsShare()) {
            index.freeze(end);
        }
        if (mustFlush()) {
            flushFull();
        }
    }

    /**
     * Returns whether the frozen memtables must be flushed before more entries are added, to stay within the memory
     * budget.
     */
    boolean mustFlush() {
        return !readOnly && fullMemtables() > (memory.isTight() ? 0 : 1);
    }

    void flushFull() throws IOException {
        files.lock();
        try {
            for (IndexState.FrozenMemtable next; (next = index.state().oldest()) != null; ) {
                flush(next);
            }
        } finally {
            files.unlock();
        }
    }

    private synchronized void accountMemory() {
        if (accountedBytes >= 0) {
            long bytes = index.unflushedBytes();
            memory.count(bytes - accountedBytes, 0);
            accountedBytes = bytes;
        }
    }

    /**
     * Writes entries directly to a new SSTable, bypassing the memtable. The file becomes part of the index with
     * {@link #commitAhead}.
     */
    void writeAhead(List<FieldEntry> unsorted) throws IOException {
        FieldEntry[] entries = FieldEntry.sorted(unsorted);
        files.lock();
        try {
            prepare(unsorted.stream().mapToLong(FieldEntry::bytes).sum());
            uncommitted.addAll(writer.write(entries));
        } finally {
            files.unlock();
        }
    }

    /**
     * Adds the SSTables from {@link #writeAhead} to the manifest, and advances the watermark to {@code end}. Does
     * nothing if an erasure has deleted them.
     */
    void commitAhead(LedgerPoint end) throws IOException {
        files.lock();
        try {
            if (uncommittedLost) {
                return;
            }
            index.freeze(reached);
            flushFull();
            ledger.sync();
            IndexVersion next = version.afterFlush(uncommitted, ledger.ledgerId(), end);
            disk.write(next);
            uncommitted.clear();
            version = next;
            // Switch to a new memtable. Open cursors lack the new SSTables, and the switch stops them from recording
            // ranges of dead keys.
            index.adopt(next, new IndexState(index.state().tables()));
            reached = end;
            erased.forgetBelow(end.entries());
        } finally {
            files.unlock();
        }
    }

    /**
     * Deletes the SSTables that {@link #writeAhead} has written and {@link #commitAhead} has not added to the manifest.
     */
    void dropAhead() {
        files.lock();
        try {
            uncommitted.forEach(file -> obsolete.delete(file.fileNumber()));
            uncommitted.clear();
            uncommittedLost = false;
        } finally {
            files.unlock();
        }
    }

    /**
     * Returns a skipper that lets a search record and jump over runs of outdated entries. Call this before
     * {@link #cursor}.
     */
    public DeadKeySkipper deadRun(long visible, long timeMicros) {
        return new DeadKeySkipper(index, index.state().active(), visible, timeMicros, ENTRIES, true);
    }

    /** Returns the newest entry of a key with a sequence of at most {@code maxSequence}, or null if there is none. */
    public @Nullable IndexHit get(byte[] key, long maxSequence) throws IOException {
        return index.get(ENTRIES, key, maxSequence);
    }

    /** Decodes the value of a hit that {@link #get} has returned for a key. */
    public byte[] value(byte[] key, IndexHit hit) throws IOException {
        return index.decode(ENTRIES, key, hit).inlineValue();
    }

    /** Opens a cursor over all entries of the index. The caller closes it. */
    public EntryCursor cursor() throws IOException {
        return index.cursor(ENTRIES);
    }

    /** Decodes the value of a cursor's current entry. */
    public static byte[] value(EntryCursor at) throws CorruptionException {
        return IndexValue.decode(at).inlineValue();
    }

    /**
     * Reads all entries of the index for verification. The SSTables are read from disk, bypassing the caches.
     *
     * @param sink receives the keys and values in the form in which they were added
     */
    public void readAll(SstableSink sink) throws IOException {
        IndexState state = index.state();
        while (!state.tables().acquire()) {
            state = index.state();
        }
        try {
            disk.readAll(state, sink);
        } finally {
            state.tables().release();
        }
    }

    /**
     * Reads the manifest from disk, and checks that the SSTables which it lists exist. A writer may change them
     * concurrently.
     *
     * @return the reason why the next open will discard the files although none is corrupt, or null if there is none
     * @throws CorruptionException with the name of the corrupt or missing file
     */
    public @Nullable String checkManifest() throws IOException {
        return disk.checkManifest(ledger);
    }

    /** Returns the index's directory, relative to the data directory. */
    public String path() {
        return "index/" + root.getFileName();
    }

    /** Returns the total size of the index's SSTables. */
    public long bytes() {
        return index.state().tables().version().totalBytes();
    }

    /**
     * Returns the number of ledger entries that the index covers only in memory, and would have to read again after a
     * crash.
     */
    public long entriesInMemory() {
        files.lock();
        try {
            return reached.entries() - recordedEntries();
        } finally {
            files.unlock();
        }
    }

    /** Returns the total size of the index's memtables. */
    public long bytesInMemory() {
        return index.unflushedBytes();
    }

    /**
     * Returns whether the active memtable has reached its share of the memory budget. The share shrinks as other
     * secondary indexes are opened.
     */
    public boolean exceedsItsShare() {
        Memtable active = index.state().active();
        return active.entryCount() > 0 && active.memoryBytes() >= Math.min(memtableMax, memory.share());
    }

    /** Returns the number of frozen memtables that wait to be flushed. */
    public int fullMemtables() {
        return index.state().frozen().size();
    }

    /**
     * Returns whether the next maintenance step is a level-0 compaction that can wait for more files. Waiting rewrites
     * level 1 less often.
     */
    public boolean canPutOffCompaction() {
        IndexState now = index.state();
        IndexVersion current = now.tables().version();
        Compaction next = picker.pick(current);
        return now.frozen().isEmpty()
                && next != null
                && next.level() == 0
                && current.level(0).size() < BUSY_LEVEL_0_MAX;
    }

    /** Returns whether this index is read-only, and another process has replaced its manifest since it was opened. */
    public boolean isOvertaken() throws IOException {
        return readOnly && disk.stored().number() != storedAtOpen;
    }

    /** Flushes one frozen memtable or, if there is none, runs one compaction. Returns whether there was work to do. */
    public boolean maintain() throws IOException {
        files.lock();
        try {
            if (readOnly || stopping) {
                return false;
            }
            IndexState.FrozenMemtable oldest = index.state().oldest();
            if (oldest != null) {
                flush(oldest);
                return true;
            }
            Compaction compaction = picker.pick(version);
            // First rewrite the inputs that are marked as having erased entries. A compaction would move those entries
            // into outputs that are not marked.
            for (SstableInfo file; compaction != null && (file = erased.firstMarked(compaction.inputs())) != null; ) {
                rewrite(file);
                compaction = picker.pick(version);
            }
            return compaction != null && compact(compaction);
        } finally {
            files.unlock();
        }
    }

    @GuardedBy("files")
    private long recordedEntries() {
        LedgerPoint recorded = version.reached();
        return recorded == null ? 0 : recorded.entries();
    }

    @GuardedBy("files")
    private void flush(IndexState.FrozenMemtable frozen) throws IOException {
        prepare(frozen.memtable().memoryBytes());
        List<SstableInfo> written;
        try (EntryCursor entries = frozen.memtable().cursor(ENTRIES)) {
            written = writer.flush(entries);
        }
        ledger.sync();
        commit(version.afterFlush(written, ledger.ledgerId(), frozen.reached()), frozen);
        accountMemory();
    }

    /**
     * Prepares for writing new entries to an SSTable: checks the disk space, and creates the marker file if they may
     * include erasable data.
     */
    @GuardedBy("files")
    private void prepare(long bytes) throws IOException {
        writer.requireSpace(bytes);
        if (salted) {
            disk.markSalted();
        }
    }

    @GuardedBy("files")
    private boolean compact(Compaction compaction) throws IOException {
        if (compaction.isTrivialMove()) {
            commit(compaction.applyTo(version, compaction.moved()), null);
            return true;
        }
        try {
            commit(compaction.applyTo(version, writer.merge(compaction, index)), null);
            return true;
        } catch (CancellationException e) {
            return false; // The database is being closed.
        }
    }

    /**
     * Marks the SSTables that have data from a value that is being erased, so that they get rewritten. Also keeps that
     * data out of new files. After marking the last value of a round of erasures, call {@link #rewriteNextMarked} until
     * it returns false.
     *
     * @param sequence the sequence of the ledger entry whose value is erased
     * @param pairs the index entries that were derived from that value; null if they are unknown
     */
    public void markErased(long sequence, @Nullable List<IndexKeys.Pair> pairs) throws IOException {
        files.lock();
        try {
            requireOpen();
            if (uncommitted.stream().anyMatch(file -> FieldIndexErasures.spans(file, sequence))) {
                dropAhead();
                uncommittedLost = true;
            }
            erased.add(sequence, pairs, version, index);
        } finally {
            files.unlock();
        }
    }

    /**
     * Rewrites one SSTable that {@link #markErased} has marked, without the erased entries. Returns false if none is
     * left; no file of the index then has data from the erased values.
     */
    public boolean rewriteNextMarked() throws IOException {
        files.lock();
        try {
            requireOpen();
            SstableInfo file = erased.firstMarked(version.files());
            if (file != null) {
                rewrite(file);
                return true;
            }
            obsolete.awaitDeleted(erased::mayBeIn, Stream.concat(version.files().stream(), uncommitted.stream()));
            erased.finish();
            erased.forgetBelow(recordedEntries());
            return false;
        } finally {
            files.unlock();
        }
    }

    @GuardedBy("files")
    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException(path() + " was deleted or replaced meanwhile");
        }
    }

    /** Replaces an SSTable with a copy that lacks the erased entries. */
    @GuardedBy("files")
    private void rewrite(SstableInfo file) throws IOException {
        List<SstableInfo> left = writer.rewrite(file, index);
        // A file that was marked only by its range of sequences may not have had any erased entry.
        boolean same = !left.isEmpty() && left.get(0).entries() == file.entries();
        commit(same ? version.afterCompaction(List.of(file), left) : version.afterErasing(file, left), null);
    }

    @GuardedBy("files")
    private void commit(IndexVersion next, IndexState.@Nullable FrozenMemtable flushed) throws IOException {
        disk.write(next);
        obsolete.retire(version, next);
        version = next;
        index.install(next, flushed);
        erased.forgetBelow(recordedEntries());
    }

    private long newFileNumber() {
        files.lock();
        try {
            nextFileNumber = Math.max(nextFileNumber, version.nextFileNumber());
            obsolete.expectOrphans();
            return nextFileNumber++;
        } finally {
            files.unlock();
        }
    }

    /**
     * Flushes all memtables and records the watermark, so that the next open has nothing to index again. No update may
     * be running.
     */
    public void flushAll() throws IOException {
        files.lock();
        try {
            if (!readOnly) {
                index.freeze(reached);
                flushFull();
                if (reached.entries() > recordedEntries()) {
                    ledger.sync();
                    commit(version.afterFlush(List.of(), ledger.ledgerId(), reached), null);
                }
            }
        } finally {
            files.unlock();
        }
    }

    /** Cancels the running compaction, and prevents further background maintenance and updates. */
    public void stop() {
        stopping = true;
    }

    /**
     * Closes the index without flushing. Entries that are only in memory are derived from the ledger again after the
     * next open.
     */
    @Override
    public void close() {
        stop();
        files.lock();
        try {
            closed = true;
            index.close();
        } finally {
            files.unlock();
        }
        synchronized (this) {
            if (accountedBytes >= 0) {
                memory.count(-accountedBytes, -1);
                accountedBytes = -1;
            }
        }
    }
}
