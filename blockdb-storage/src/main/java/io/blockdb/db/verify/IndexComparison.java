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
 * Reads the whole index, the SSTables from the disk, and sums up its content for a comparison with the ledger. The
 * index must contain exactly the entries of the ledger. Uses a constant amount of memory.
 *
 * <p>In the background it reads one range of keys after another. A compaction replaces files, but moves no entry to
 * another key. So a later process can continue after the last range, with the files that it has.
 *
 * <p>Threading: one thread at a time. The threads of the {@link AuditPool} read the SSTables.
 */
final class IndexComparison {
    /** A range of keys is so large that at most one byte in this many is read again for the next range. */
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
    private final List<ThreadSums> sides = new ArrayList<>();
    private boolean direct = true;
    private boolean whole = true;

    /**
     * The content of the index.
     *
     * @param version its SSTables
     * @param memtables its memtables
     * @param end the index contains all entries with a lower sequence
     * @param mayHoldMore whether it may also contain later entries, because others write to it
     */
    record IndexContent(IndexVersion version, List<Memtable> memtables, long end, boolean mayHoldMore) {
        List<SstableInfo> files() {
            return version.files();
        }
    }

    /** The sums of one thread. */
    private static final class ThreadSums {
        final EntrySums sums;
        final EntryHash hash;

        ThreadSums(EntrySums sums, EntryHash hash) {
            this.sums = sums;
            this.hash = hash;
        }
    }

    /**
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

    /** The name of an SSTable in reports. */
    static String name(SstableInfo file) {
        return "index/" + SstableFormat.fileName(file.fileNumber());
    }

    /** The result for a file. */
    private record FileResult(SstableInfo file, @Nullable Failure failure) {}

    /** The index keys after one key, and up to another one. Null stands for no bound. */
    @SuppressWarnings("ArrayRecordComponent") // Nobody changes the keys, or compares two ranges.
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
     * Reads the index from the key of the state on. Returns whether that succeeded.
     *
     * @param pause comes between ranges of keys; null to read all at once
     */
    boolean read(AuditPool pool, CorruptionCollector damages, @Nullable Pause pause) throws IOException {
        KeyRange rest = new KeyRange(state.indexKey, null);
        List<SstableInfo> left = new ArrayList<>(content.files());
        left.removeIf(file -> !mayHold(file) || rest.beginsAfter(file.largestKey()));
        for (byte[] last; pause != null && (last = rangeEnd(left)) != null; ) {
            read(left, new KeyRange(state.indexKey, last), pool, damages);
            state.indexKey = last;
            if (pause.isDue()) {
                pause.run();
            }
        }
        read(left, new KeyRange(state.indexKey, null), pool, damages);
        return whole;
    }

    /** The last key of the next range, or null if that takes all the rest. */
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

    /** Adds a range to the sums. Takes the files from the list that are finished or damaged. */
    private void read(List<SstableInfo> left, KeyRange range, AuditPool pool, CorruptionCollector damages)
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
                damages.add(failure);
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
        sides.forEach(side -> side.sums.moveTo(sums));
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
        ThreadSums side = polled != null ? polled : newSide();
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
                    side.hash.ofIndex(key, 0, key.length, sequence, page, offset, length);
                    side.sums.add(sequence, side.hash);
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
        idle.add(side);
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

    private ThreadSums newSide() {
        ThreadSums side = new ThreadSums(new EntrySums(content.end()), new EntryHash(hashKey));
        synchronized (sides) {
            sides.add(side);
        }
        return side;
    }

    /** Reads a file from the disk. Returns what is wrong with it, or null. */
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

    /** Receives the entries of a file. */
    abstract class Sink implements SstableSink {
        final SstableInfo file;
        private long paced;

        Sink(SstableInfo file) {
            this.file = file;
        }

        @Override
        public void opened(boolean isDirect) {
            if (!isDirect) {
                synchronized (sides) {
                    direct = false;
                }
            }
        }

        @Override
        public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int valueOffset, int valueLength)
                throws IOException {
            if (pageOffset > paced) {
                throttle.read(pageOffset - paced);
                paced = pageOffset;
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
                for (boolean there = cursor.first(); there; there = cursor.next()) {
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

    /** Whether all files were read from the disk. */
    boolean isDirect() {
        return direct;
    }

    /** The sums of the index. */
    EntrySums sums() {
        return sums;
    }
}
