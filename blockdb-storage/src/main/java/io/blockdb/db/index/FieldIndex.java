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
 * An index that users have declared: memtables and SSTables of its own, in a directory of its own. Its manifest says
 * which part of the ledger it contains, so it continues there after a crash. It can be deleted at any time.
 *
 * <p>Its entries are never changed. They stand for entries of the ledger, with the same sequence. Whoever reads them
 * checks whether that entry is still the newest of its key.
 *
 * <p>Threading: one {@link FieldIndexUpdate} at a time adds entries; everything else from any thread.
 */
public final class FieldIndex implements AutoCloseable {
    /** An index gets no memtable larger than this. */
    private static final long MEMTABLE_MAX = 16 << 20;

    /** Under heavy load, level 0 collects this many files. */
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

    /** The number of the manifest that was on disk at the open. */
    private final long storedAtOpen;

    /** Held while files are written. It is fair, so that a flush gets its turn between two files of an erasure. */
    private final Lock files = new ReentrantLock(true);

    /** Used with {@link #files} held, also by the {@link #writer}. */
    private final FieldIndexErasures erased = new FieldIndexErasures();

    @GuardedBy("files")
    private IndexVersion version;

    @GuardedBy("files")
    private long nextFileNumber;

    @GuardedBy("files")
    private boolean closed;

    /** The files that the current step has written. The manifest does not name them yet. */
    @GuardedBy("files")
    private final List<SstableInfo> ahead = new ArrayList<>();

    /** Whether an erasure has deleted these files, so that the step must be repeated. */
    @GuardedBy("files")
    private boolean aheadLost;

    /** The bytes that {@link #memory} has counted for the memtables; -1 after the close. */
    @GuardedBy("this")
    private long counted;

    /** Whether the index got parts of values that can be erased. */
    private volatile boolean salted;

    /** The entries below this sequence were inserted. Only a reader gets ahead of {@link #reached} in this way. */
    private volatile long inserted;

    private volatile LedgerPoint reached;
    private volatile boolean stopping;

    private FieldIndex(
            Path root, Options options, LsmIndex keys, Ledger ledger, IndexVersion version, long storedAtOpen)
            throws IOException {
        FileSystem fileSystem = options.environment().fileSystem();
        this.root = root;
        this.disk = new FieldIndexFiles(fileSystem, root);
        this.readOnly = options.readOnly();
        this.obsolete = new ObsoleteSstables(root, disk, readOnly);
        this.memtableMax = Math.min(MEMTABLE_MAX, options.memtableSizeLimit());
        this.memory = keys.fieldMemory();
        this.ledger = ledger;
        this.version = version;
        this.index = new LsmIndex(
                options,
                keys.cache().forAnotherIndex(root, options.openSstablesMax()),
                null,
                version,
                null,
                obsolete::delete);
        // A compaction keeps a hash of each key of the file that it writes, and these keys are short.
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
     * Opens the index in a directory. If its files are missing, damaged or of another history, it begins again.
     *
     * @param root the directory; need not exist
     * @param keys the index of all keys, whose memory this one shares
     * @param besideWriter whether another process writes. Its index may have more blocks than this ledger shows
     * @param hasTimes whether a field is read as a time
     */
    public static FieldIndex open(
            Path root, Options options, LsmIndex keys, Ledger ledger, boolean besideWriter, boolean hasTimes)
            throws IOException {
        FieldIndexFiles disk = new FieldIndexFiles(options.environment().fileSystem(), root, hasTimes);
        IndexVersion stored = disk.stored();
        IndexVersion found = disk.usable(stored, ledger, besideWriter);
        if (!options.readOnly()) {
            found = disk.begin(found);
        }
        return new FieldIndex(root, options, keys, ledger, found, stored.number());
    }

    /** Deletes the files of an index that nobody has open. */
    public static void delete(FileSystem fileSystem, Path root) throws IOException {
        new FieldIndexFiles(fileSystem, root).deleteAll();
    }

    /** The end of the part of the ledger that the index contains. */
    public LedgerPoint reached() {
        return reached;
    }

    FieldIndexMemory memory() {
        return memory;
    }

    boolean isReadOnly() {
        return readOnly;
    }

    /** False if the index is being closed, or if a reader has no more memory. */
    public boolean takesMore() {
        return !stopping && !(readOnly && memory.isFull());
    }

    /** Called before the index gets a part of a value that can be erased. */
    void getsErasable() {
        salted = true;
    }

    long inserted() {
        return inserted;
    }

    /** Adds entries to the memtable: all that it lacks below a sequence. */
    void insert(List<FieldEntry> entries, long end) {
        // A memtable takes neighbouring keys many times faster.
        for (FieldEntry entry : FieldEntry.sorted(entries)) {
            byte[] key = entry.key();
            index.insert(ENTRIES, key, 0, key.length, entry.sequence(), EntryLeaf.KIND_PUT, 0, entry.value(), null);
        }
        if (index.deadRanges().inUse()) {
            entries.forEach(entry -> index.deadRanges().inserted(ENTRIES, entry.key()));
        }
        inserted = end;
        count();
    }

    /** Records that the index has all entries up to a point. Flushes if the background work does not keep up. */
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

    /** Whether the memtables would take too much memory if entries were added now. */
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

    private synchronized void count() {
        if (counted >= 0) {
            long bytes = index.unflushedBytes();
            memory.count(bytes - counted, 0);
            counted = bytes;
        }
    }

    /** Writes entries to a file that joins the index with {@link #commitAhead}. */
    void writeAhead(List<FieldEntry> unsorted) throws IOException {
        FieldEntry[] entries = FieldEntry.sorted(unsorted);
        files.lock();
        try {
            prepare(unsorted.stream().mapToLong(FieldEntry::bytes).sum());
            ahead.addAll(writer.write(entries));
        } finally {
            files.unlock();
        }
    }

    /** Adds the files of {@link #writeAhead}, which have all entries up to a point. */
    void commitAhead(LedgerPoint end) throws IOException {
        files.lock();
        try {
            if (aheadLost) {
                return;
            }
            index.freeze(reached);
            flushFull();
            ledger.sync();
            IndexVersion next = version.afterFlush(ahead, ledger.ledgerId(), end);
            disk.write(next);
            ahead.clear();
            version = next;
            // The new memtable tells cursors that they lack entries, and must not remember ranges.
            index.adopt(next, new IndexState(index.state().tables()));
            reached = end;
            erased.forgetBelow(end.entries());
        } finally {
            files.unlock();
        }
    }

    /** Deletes the files of {@link #writeAhead} that were not committed. */
    void dropAhead() {
        files.lock();
        try {
            ahead.forEach(file -> obsolete.delete(file.fileNumber()));
            ahead.clear();
            aheadLost = false;
        } finally {
            files.unlock();
        }
    }

    /** Remembers the outdated entries that a cursor passes. Call this before {@link #cursor}. */
    public DeadKeySkipper deadRun(long visible, long timeMicros) {
        return new DeadKeySkipper(index, index.state().active(), visible, timeMicros, ENTRIES, true);
    }

    /** The newest entry of a key with a sequence of at most {@code maxSequence}, or null. */
    public @Nullable IndexHit get(byte[] key, long maxSequence) throws IOException {
        return index.get(ENTRIES, key, maxSequence);
    }

    /** The value of a hit that {@link #get} has returned for a key. */
    public byte[] value(byte[] key, IndexHit hit) throws IOException {
        return index.decode(ENTRIES, key, hit).inlineValue();
    }

    /** A cursor over all entries. The caller closes it. */
    public EntryCursor cursor() throws IOException {
        return index.cursor(ENTRIES);
    }

    /** The value of the entry at which a cursor is. */
    public static byte[] value(EntryCursor at) throws CorruptionException {
        return IndexValue.decode(at).inlineValue();
    }

    /**
     * Reads all entries, the files from the disk.
     *
     * @param sink receives their keys and values as they were added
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
     * Reads the manifest from the disk, and checks that the SSTables which it names exist. A writer may be changing
     * them.
     *
     * @return why the next open discards the files although none is corrupt, or null if it does not
     * @throws CorruptionException with the name of the corrupt or missing file
     */
    public @Nullable String checkManifest() throws IOException {
        return disk.checkManifest(ledger);
    }

    /** The directory, relative to the data directory. */
    public String path() {
        return "index/" + root.getFileName();
    }

    /** Bytes on disk. */
    public long bytes() {
        return index.state().tables().version().totalBytes();
    }

    /** How many entries of the ledger are not in the files yet. */
    public long entriesInMemory() {
        files.lock();
        try {
            return reached.entries() - recordedEntries();
        } finally {
            files.unlock();
        }
    }

    /** Bytes of the memtables. */
    public long bytesInMemory() {
        return index.unflushedBytes();
    }

    /**
     * Whether the active memtable has reached its share of the memory. The share shrinks as other indexes are opened.
     */
    public boolean exceedsItsShare() {
        Memtable active = index.state().active();
        return active.entryCount() > 0 && active.memoryBytes() >= Math.min(memtableMax, memory.share());
    }

    /** How many full memtables wait to be flushed. */
    public int fullMemtables() {
        return index.state().frozen().size();
    }

    /**
     * Whether the next work is a compaction of level 0 that can wait for more files, and so rewrite level 1 less often.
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

    /** Whether another process has changed the files since they were opened. */
    public boolean isOvertaken() throws IOException {
        return readOnly && disk.stored().number() != storedAtOpen;
    }

    /** Flushes a full memtable, or compacts some files. Returns whether there was something to do. */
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
            // The outputs would have the erased values, and no mark.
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
        count();
    }

    /** Called before new entries are written to a file. */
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
     * Marks the files that have an entry whose value is being erased. No new file gets the entry. After the last value
     * of a step, call {@link #rewriteNextMarked} until it returns false.
     *
     * @param pairs what the index has for the entry; null if that is unknown
     */
    public void markErased(long sequence, @Nullable List<IndexKeys.Pair> pairs) throws IOException {
        files.lock();
        try {
            requireOpen();
            if (ahead.stream().anyMatch(file -> FieldIndexErasures.spans(file, sequence))) {
                dropAhead();
                aheadLost = true;
            }
            erased.add(sequence, pairs, version, index);
        } finally {
            files.unlock();
        }
    }

    /**
     * Rewrites one file that {@link #markErased} has marked. Returns false if none is left. Then no file of the index
     * has one of the values.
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
            obsolete.awaitDeleted(erased::mayBeIn, Stream.concat(version.files().stream(), ahead.stream()));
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

    /** Replaces a file by one without the erased entries. */
    @GuardedBy("files")
    private void rewrite(SstableInfo file) throws IOException {
        List<SstableInfo> left = writer.rewrite(file, index);
        // A file that was marked without the keys of a value may not have had it.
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

    /** Flushes everything, so that the next open has nothing to repeat. Nobody may be adding entries. */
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

    /** Ends a compaction that is running. Nothing is compacted after it. */
    public void stop() {
        stopping = true;
    }

    /** Closes the files. What is only in memory is lost, and is read from the ledger again. */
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
            if (counted >= 0) {
                memory.count(-counted, -1);
                counted = -1;
            }
        }
    }
}
