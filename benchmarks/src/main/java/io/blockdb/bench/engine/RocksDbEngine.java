package io.blockdb.bench.engine;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.FlushOptions;
import org.rocksdb.HyperClockCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * RocksDB with its Java binding, with the write-ahead log on. It uses the calls that measured fastest: those that fill
 * the caller's arrays, direct buffers for batches, and one iterator that is refreshed for each seek.
 */
final class RocksDbEngine implements RangeEngine {
    private static final long POLL_NANOS = 10_000_000;
    private static final String[] BUSY = {
        "rocksdb.mem-table-flush-pending",
        "rocksdb.num-running-flushes",
        "rocksdb.compaction-pending",
        "rocksdb.num-running-compactions"
    };

    static {
        RocksDB.loadLibrary();
    }

    /** The configurations that are measured. */
    enum Variant {
        /** LZ4 in all levels. The log is synced only if each put must be. */
        LZ4,
        /** Like {@link #LZ4}, but with zstd in the last level, which holds most of the data. */
        ZSTD,
        /**
         * Like {@link #LZ4}, but does two more things that BlockDB's default table does: it looks up each key to reject
         * an overwrite, and syncs its log in the background.
         */
        WRITE_ONCE
    }

    /** All objects to close, the last opened first. */
    private final Deque<AbstractNativeReference> opened = new ArrayDeque<>();

    private final WriteOptions writing;
    private final ReadOptions reading;
    private final RocksDB db;

    private final WriteBatch batch;
    private final ByteBuffer batchKey = ByteBuffer.allocateDirect(Math.max(Dataset.KEY_SIZE, AuditRecords.KEY_BYTES));
    private final ByteBuffer batchValue;
    private final int valueSize;

    /** Each thread's array for the next value. A get of an absent key or a shorter value does not use it up. */
    private final ThreadLocal<byte[]> spare;

    private @Nullable RocksIterator seeking;

    private final boolean writeOnce;
    private final CountDownLatch closing = new CountDownLatch(1);

    /** The thread that syncs the log in the background, if there is one. Its result reports a failed sync. */
    private final @Nullable FutureTask<?> syncer;

    RocksDbEngine(Path directory, EngineSettings settings) throws RocksDBException {
        this(directory, settings, Variant.LZ4);
    }

    RocksDbEngine(Path directory, EngineSettings settings, Variant variant) throws RocksDBException {
        Options options = toClose(new Options())
                .setCreateIfMissing(true)
                .setWriteBufferSize(settings.memtableBytes())
                .setMaxBackgroundJobs(2)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(toClose(new HyperClockCache(settings.cacheBytes(), 0, -1, false)))
                        .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
                        .setFilterPolicy(toClose(new BloomFilter(10, false))));
        if (variant == Variant.ZSTD) {
            options.setBottommostCompressionType(CompressionType.ZSTD_COMPRESSION);
        }
        this.valueSize = settings.valueSize();
        this.spare = ThreadLocal.withInitial(() -> new byte[settings.valueSize()]);
        this.batch = toClose(new WriteBatch());
        this.batchValue = ByteBuffer.allocateDirect(valueSize);
        this.writing = toClose(new WriteOptions()).setSync(settings.synced());
        this.reading = toClose(new ReadOptions());
        this.db = toClose(RocksDB.open(options, directory.toString()));
        this.writeOnce = variant == Variant.WRITE_ONCE;
        this.syncer = writeOnce ? startSyncer(settings.syncMillis()) : null;
    }

    private FutureTask<?> startSyncer(long intervalMillis) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            while (!closing.await(intervalMillis, TimeUnit.MILLISECONDS)) {
                db.syncWal();
            }
            return true;
        });
        new Thread(task, "rocksdb-sync").start();
        return task;
    }

    private void rejectOverwrites(byte[]... keys) throws RocksDBException {
        if (db.multiGetAsList(reading, Arrays.asList(keys)).stream().anyMatch(Objects::nonNull)) {
            throw new IllegalStateException("a key of a write-once table already has a value");
        }
    }

    private <T extends AbstractNativeReference> T toClose(T object) {
        opened.push(object);
        return object;
    }

    @Override
    public void put(byte[] key, byte[] value) throws RocksDBException {
        if (writeOnce) {
            rejectOverwrites(key);
        }
        db.put(writing, key, value);
    }

    @Override
    public void putBatch(byte[][] keys, byte[][] values) throws RocksDBException {
        if (writeOnce) {
            rejectOverwrites(keys);
        }
        batch.clear();
        for (int i = 0; i < keys.length; i++) {
            batch.put(
                    batchKey.clear().put(keys[i]).flip(),
                    batchValue.clear().put(values[i]).flip());
        }
        db.write(writing, batch);
    }

    @Override
    public byte @Nullable [] get(byte[] key) throws RocksDBException {
        byte[] value = spare.get();
        int length = db.get(reading, key, value);
        if (length != valueSize) {
            return length == RocksDB.NOT_FOUND ? null : Arrays.copyOf(value, length);
        }
        spare.set(new byte[valueSize]);
        return value;
    }

    private RocksIterator refreshed() throws RocksDBException {
        RocksIterator entries = seeking;
        if (entries == null) {
            entries = db.newIterator(reading);
            seeking = entries;
        }
        entries.refresh();
        return entries;
    }

    @Override
    public List<Map.Entry<byte[], byte[]>> range(byte[] from, int count) throws RocksDBException {
        RocksIterator entries = refreshed();
        List<Map.Entry<byte[], byte[]>> found = new ArrayList<>(count);
        byte[] buffer = spare.get();
        for (entries.seek(from); entries.isValid(); entries.next()) {
            byte[] key = Arrays.copyOf(buffer, entries.key(buffer));
            found.add(Map.entry(key, Arrays.copyOf(buffer, entries.value(buffer))));
            if (found.size() == count) {
                break;
            }
        }
        return found;
    }

    @Override
    public int seek(byte[] key, int next) throws RocksDBException {
        RocksIterator entries = refreshed();
        int found = 0;
        for (entries.seek(key); entries.isValid(); entries.next()) {
            take(entries);
            if (++found > next) {
                break;
            }
        }
        return found;
    }

    private void take(RocksIterator entries) {
        byte[] key = new byte[Dataset.KEY_SIZE];
        byte[] value = new byte[valueSize];
        entries.key(key);
        entries.value(value);
        Sink.take(key, value);
    }

    /** An open iterator keeps old files alive. */
    private void endSeeking() {
        if (seeking != null) {
            seeking.close();
            seeking = null;
        }
    }

    @Override
    public long scan() throws RocksDBException {
        long found = 0;
        try (RocksIterator entries = db.newIterator(reading)) {
            for (entries.seekToFirst(); entries.isValid(); entries.next()) {
                take(entries);
                found++;
            }
            entries.status();
        }
        return found;
    }

    @Override
    public void rest() throws RocksDBException {
        endSeeking();
        try (FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
            db.flush(flush);
        }
        while (isBusy()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private boolean isBusy() throws RocksDBException {
        for (String property : BUSY) {
            if (db.getLongProperty(property) != 0) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean isCompacting() throws RocksDBException {
        return db.getLongProperty("rocksdb.num-running-compactions") > 0;
    }

    @Override
    public void close() throws IOException {
        endSeeking();
        closing.countDown();
        try {
            if (syncer != null) {
                syncer.get();
            }
        } catch (ExecutionException | InterruptedException e) {
            throw new IOException("the background syncs of RocksDB's log did not end normally", e);
        } finally {
            while (!opened.isEmpty()) {
                opened.pop().close();
            }
        }
    }
}
