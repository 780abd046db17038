package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.index.IndexValue;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.Memtable;
import io.blockdb.sstable.Sstable;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableSink;
import io.blockdb.sstable.SstableSummary;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reads the whole index, the SSTables from the disk, and sums up its content for a comparison with the ledger. The
 * index must contain exactly the entries of the ledger. Uses a constant amount of memory.
 *
 * <p>Threading: one thread at a time. The threads of the {@link AuditPool} read the SSTables.
 */
final class IndexComparison {
    private final PinnedSstables tables;
    private final Path root;
    private final IndexContent content;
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
            VerifyScope scope,
            byte[] hashKey,
            long begin,
            ReadThrottle progress,
            ReadThrottle throttle) {
        this.tables = tables;
        this.root = root;
        this.content = content;
        this.scope = scope;
        this.hashKey = hashKey;
        this.begin = begin;
        this.progress = progress;
        this.throttle = throttle;
        this.sums = new EntrySums(content.end());
    }

    /** The name of an SSTable in reports. */
    static String name(SstableInfo file) {
        return "index/" + SstableFormat.fileName(file.fileNumber());
    }

    /** The result for a file. */
    private record FileResult(SstableInfo file, @Nullable Failure failure) {}

    /** Reads the whole index. Returns whether that succeeded. */
    boolean read(AuditPool pool, DamageCollector damages) throws IOException {
        List<Callable<FileResult>> tasks = new ArrayList<>();
        for (SstableInfo file : content.files()) {
            if (mayHold(file)) {
                tasks.add(() -> new FileResult(file, read(file)));
            }
        }
        pool.all(tasks, result -> {
            Failure failure = result.failure();
            if (failure != null) {
                damages.add(failure);
                whole = false;
            }
            progress.read(result.file().fileSize());
        });
        for (Memtable memtable : content.memtables()) {
            read(memtable, sums, new EntryHash(hashKey));
        }
        sides.forEach(side -> sums.add(side.sums));
        return whole;
    }

    private boolean mayHold(SstableInfo file) {
        byte[] first = scope.firstIndexKey();
        byte[] last = scope.lastIndexKey();
        return first == null || last == null || file.overlaps(first, last);
    }

    private @Nullable Failure read(SstableInfo file) throws IOException {
        ExpiryIndex expiries = content.version().expiries();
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
                } else if (sequence >= begin && scope.covers(key)) {
                    side.hash.ofIndex(key, 0, key.length, sequence, page, offset, length);
                    side.sums.add(sequence, side.hash);
                    long expiresAt = IndexValue.expiresAt(page, offset, length);
                    if (expiresAt != 0
                            && expiries != null
                            && !expiries.contains(TableName.ofIndexKey(key, 0, key.length), sequence, expiresAt)) {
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

    private void read(Memtable memtable, EntrySums to, EntryHash hash) throws IOException {
        forEach(memtable, (table, cursor) -> {
            long sequence = cursor.sequence();
            if (sequence >= begin
                    && sequence < content.end()
                    && scope.covers(table, cursor.keyArray(), cursor.keyOffset(), cursor.keyLength())) {
                byte[] key = table.indexKey(cursor.keyArray(), cursor.keyOffset(), cursor.keyLength());
                hash.ofIndex(
                        key, 0, key.length, sequence, cursor.valueArray(), cursor.valueOffset(), cursor.valueLength());
                to.add(sequence, hash);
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
