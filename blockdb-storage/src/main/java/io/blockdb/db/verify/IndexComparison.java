package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.index.IndexValue;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.Memtable;
import io.blockdb.sstable.Sstable;
import io.blockdb.sstable.SstableEntries;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableSink;
import io.blockdb.sstable.SstableSummary;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the whole index, with its SSTables from disk, and sums the hashes of its entries for comparison with the
 * ledger. The index must contain exactly the ledger's entries. Memory use is constant.
 *
 * <p>Background verification reads one key range at a time. A compaction replaces files, but never changes an entry's
 * key. So after a restart, it can resume after the last range with whichever files then exist.
 *
 * <p>Threading: one thread at a time. The threads of the {@link AuditPool} read the SSTables.
 */
final class IndexComparison {
    /**
     * Limits how much is read twice because an SSTable spans two key ranges. A range may end only where the files that
     * it completes are at least this many times as large as the data that the next range must read again.
     */
    private static final int REREAD_SHARE = 4;

    private final PinnedSstables tables;
    private final AuditState state;
    private final Path root;
    private final IndexContent content;
    private final SpansCheck spans;
    private final VerifyScope scope;
    private final ReadThrottle progress;
    private final ReadThrottle throttle;
    private final byte[] hashKey;
    private final long begin;
    private final EntrySums sums;
    private final ConcurrentLinkedQueue<ThreadSums> idle = new ConcurrentLinkedQueue<>();
    private final List<ThreadSums> threadSums = new ArrayList<>();
    private boolean direct = true;
    private boolean whole = true;

    /**
     * A snapshot of the index.
     *
     * @param version its SSTables
     * @param memtables its memtables
     * @param end the index contains all entries below this sequence
     * @param mayHoldMore whether it may also contain later entries, because of concurrent writes
     */
    record IndexContent(IndexVersion version, List<Memtable> memtables, long end, boolean mayHoldMore) {
        List<SstableInfo> files() {
            return version.files();
        }
    }

    /** The hash sums and hasher of one worker thread. */
    private static final class ThreadSums {
        final EntrySums sums;
        final EntryHash hash;

        ThreadSums(EntrySums sums, EntryHash hash) {
            this.sums = sums;
            this.hash = hash;
        }
    }

    /**
     * Creates the comparison, which accumulates its sums in {@code state}.
     *
     * @param tables opens the SSTables
     * @param begin entries with a lower sequence are ignored
     */
    IndexComparison(
            PinnedSstables tables,
            Path root,
            IndexContent content,
            SpansCheck spans,
            VerifyScope scope,
            AuditState state,
            long begin,
            ReadThrottle progress,
            ReadThrottle throttle) {
        this.tables = tables;
        this.root = root;
        this.content = content;
        this.spans = spans;
        this.scope = scope;
        this.state = state;
        this.hashKey = state.hashKey;
        this.begin = begin;
        this.progress = progress;
        this.throttle = throttle;
        this.sums = state.indexSums;
    }

    /** Returns an SSTable's path relative to the data directory, for reports. */
    static String name(SstableInfo file) {
        return "index/" + SstableFormat.fileName(file.fileNumber());
    }

    /** The result of reading one SSTable; {@code failure} is null if it is intact. */
    private record FileResult(SstableInfo file, @Nullable Failure failure) {}

    /** A range of index keys from {@code after} (exclusive) to {@code last} (inclusive). Null means unbounded. */
    @SuppressWarnings("ArrayRecordComponent") // The arrays are never modified, and ranges are never compared.
    private record KeyRange(byte @Nullable [] after, byte @Nullable [] last) {
        boolean has(byte[] key) {
            return !beginsAfter(key) && reaches(key);
        }

        boolean beginsAfter(byte[] key) {
            return after != null && Arrays.compareUnsigned(key, after) <= 0;
        }

        boolean reaches(byte[] key) {
            return last == null || Arrays.compareUnsigned(key, last) <= 0;
        }
    }

    /**
     * Sums the index entries after {@link AuditState#indexKey}. Returns false if an SSTable could not be read.
     *
     * @param pause runs between key ranges; null to read everything as one range
     */
    boolean read(AuditPool pool, CorruptionCollector findings, @Nullable Pause pause) throws IOException {
        KeyRange rest = new KeyRange(state.indexKey, null);
        List<SstableInfo> left = new ArrayList<>(content.files());
        left.removeIf(file -> !mayHold(file) || rest.beginsAfter(file.largestKey()));
        for (byte[] last; pause != null && (last = rangeEnd(left)) != null; ) {
            read(left, new KeyRange(state.indexKey, last), pool, findings);
            state.indexKey = last;
            if (pause.isDue()) {
                pause.run();
            }
        }
        read(left, new KeyRange(state.indexKey, null), pool, findings);
        return whole;
    }

    /** Returns the last key of the next range to read, or null if that range covers all remaining files. */
    private byte @Nullable [] rangeEnd(List<SstableInfo> files) {
        List<SstableInfo> byFirst = new ArrayList<>(files);
        byFirst.sort(Comparator.comparing(SstableInfo::smallestKey, Arrays::compareUnsigned));
        List<SstableInfo> byLast = new ArrayList<>(files);
        byLast.sort(Comparator.comparing(SstableInfo::largestKey, Arrays::compareUnsigned));
        long read =
                content.memtables().stream().mapToLong(Memtable::memoryBytes).sum();
        long finished = 0;
        for (int ended = 0, begun = 0; ended < files.size() - 1; ended++) {
            byte[] last = byLast.get(ended).largestKey();
            while (begun < files.size()
                    && Arrays.compareUnsigned(byFirst.get(begun).smallestKey(), last) <= 0) {
                read += byFirst.get(begun++).fileSize();
            }
            finished += byLast.get(ended).fileSize();
            if (finished >= REREAD_SHARE * (read - finished)) {
                return last;
            }
        }
        return null;
    }

    /**
     * Adds the entries of a key range to the sums. Removes the files that are finished or corrupt from {@code left}.
     */
    private void read(List<SstableInfo> left, KeyRange range, AuditPool pool, CorruptionCollector findings)
            throws IOException {
        List<Callable<FileResult>> tasks = new ArrayList<>();
        for (SstableInfo file : left) {
            if (range.reaches(file.smallestKey())) {
                tasks.add(() -> new FileResult(file, read(file, range)));
            }
        }
        Set<SstableInfo> done = new HashSet<>();
        pool.all(tasks, result -> {
            Failure failure = result.failure();
            if (failure != null) {
                findings.add(failure);
                whole = false;
            }
            if (failure != null || range.reaches(result.file().largestKey())) {
                done.add(result.file());
                progress.read(result.file().fileSize());
            }
        });
        left.removeAll(done);
        for (Memtable memtable : content.memtables()) {
            read(memtable, range, new EntryHash(hashKey));
        }
        threadSums.forEach(own -> own.sums.moveTo(sums));
    }

    private boolean mayHold(SstableInfo file) {
        byte[] first = scope.firstIndexKey();
        byte[] last = scope.lastIndexKey();
        return first == null || last == null || file.overlaps(first, last);
    }

    private @Nullable Failure read(SstableInfo file, KeyRange range) throws IOException {
        ExpiryIndex expiries = content.version().expiries();
        ObjLongConsumer<byte[]> spansChecker = spans.newChecker();
        ThreadSums polled = idle.poll();
        ThreadSums own = polled != null ? polled : newThreadSums();
        Failure failure = readFile(file, new Sink(file) {
            @Override
            void take(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length)
                    throws CorruptionException {
                if (sequence >= content.end()) {
                    if (!content.mayHoldMore()) {
                        throw new CorruptionException(
                                name(file),
                                pageOffset,
                                0,
                                "an entry of sequence " + sequence
                                        + ", but the manifest says that the index contains only" + " those below "
                                        + content.end());
                    }
                } else if (sequence >= begin && scope.covers(key) && range.has(key)) {
                    own.hash.ofIndex(key, 0, key.length, sequence, page, offset, length);
                    own.sums.add(sequence, own.hash);
                    spansChecker.accept(key, sequence);
                    long expiresAt = expiresAt(file, pageOffset, page, offset, length);
                    if (expiresAt != 0
                            && expiries != null
                            && !expiries.contains(
                                    SstableEntries.table(key, name(file), pageOffset), sequence, expiresAt)) {
                        throw new CorruptionException(
                                name(file),
                                pageOffset,
                                0,
                                "the entry of sequence " + sequence + " has an expiry that the manifest does not list");
                    }
                }
            }
        });
        idle.add(own);
        return failure;
    }

    private static long expiresAt(SstableInfo file, long pageOffset, byte[] page, int offset, int length)
            throws CorruptionException {
        try {
            return IndexValue.expiresAt(page, offset, length);
        } catch (CorruptionException e) {
            throw new CorruptionException(name(file), pageOffset, 0, e.reason(), e);
        }
    }

    private ThreadSums newThreadSums() {
        ThreadSums own = new ThreadSums(new EntrySums(content.end()), new EntryHash(hashKey));
        synchronized (threadSums) {
            threadSums.add(own);
        }
        return own;
    }

    /**
     * Reads an SSTable from disk into the sink, and compares its metadata with the manifest. Returns the failure, or
     * null.
     */
    @Nullable
    Failure readFile(SstableInfo file, SstableSink sink) throws IOException {
        try {
            long number = file.fileNumber();
            SstableSummary summary =
                    Sstable.verify(tables.open(number), SstableFormat.path(root, number), number, sink);
            SstableInfo found = new SstableInfo(
                    summary.fileNumber(),
                    file.level(),
                    summary.fileSize(),
                    summary.entries(),
                    summary.smallestKey(),
                    summary.largestKey(),
                    summary.smallestSequence(),
                    summary.largestSequence());
            return found.equals(file)
                    ? null
                    : new Failure(
                            name(file), 0, -1, "does not match the manifest: expected " + file + ", found " + found);
        } catch (CorruptionException e) {
            return new Failure(name(file), e.offset(), -1, e.reason());
        } catch (UnsupportedFormatException e) {
            return new Failure(name(file), 0, -1, String.valueOf(e.getMessage()));
        } catch (NoSuchFileException e) {
            return new Failure(name(file), 0, -1, "the SSTable is missing, but the manifest names it");
        }
    }

    /** Receives the entries of one SSTable, and throttles the reading. */
    abstract class Sink implements SstableSink {
        final SstableInfo file;
        private long throttledOffset;

        Sink(SstableInfo file) {
            this.file = file;
        }

        @Override
        public void opened(boolean isDirect) {
            if (!isDirect) {
                synchronized (threadSums) {
                    direct = false;
                }
            }
        }

        @Override
        public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int valueOffset, int valueLength)
                throws IOException {
            if (pageOffset > throttledOffset) {
                throttle.read(pageOffset - throttledOffset);
                throttledOffset = pageOffset;
            }
            take(pageOffset, key, sequence, page, valueOffset, valueLength);
        }

        abstract void take(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length)
                throws IOException;
    }

    private void read(Memtable memtable, KeyRange range, EntryHash hash) throws IOException {
        forEach(memtable, (table, cursor) -> {
            long sequence = cursor.sequence();
            if (sequence >= begin
                    && sequence < content.end()
                    && scope.covers(table, cursor.keyArray(), cursor.keyOffset(), cursor.keyLength())) {
                byte[] key = table.indexKey(cursor.keyArray(), cursor.keyOffset(), cursor.keyLength());
                if (range.has(key)) {
                    hash.ofIndex(
                            key,
                            0,
                            key.length,
                            sequence,
                            cursor.valueArray(),
                            cursor.valueOffset(),
                            cursor.valueLength());
                    sums.add(sequence, hash);
                }
            }
        });
    }

    /** Receives the entries of a memtable. */
    interface MemtableSink {
        void entry(TableName table, EntryCursor at) throws IOException;
    }

    static void forEach(Memtable memtable, MemtableSink sink) throws IOException {
        for (TableName table : memtable.tables()) {
            try (EntryCursor cursor = memtable.cursor(table)) {
                for (boolean valid = cursor.first(); valid; valid = cursor.next()) {
                    sink.entry(table, cursor);
                }
            }
        }
    }

    IndexContent content() {
        return content;
    }

    long begin() {
        return begin;
    }

    /** Returns whether all files were read with direct I/O, bypassing the page cache. */
    boolean isDirect() {
        return direct;
    }

    /** Returns the hash sums of the index entries read so far. */
    EntrySums sums() {
        return sums;
    }
}
