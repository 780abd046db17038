package io.blockdb.bench.engine;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Stats;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** BlockDB with its public API. Puts go to a versioned table, or to {@code default}, which is write-once. */
final class BlockDbEngine implements RangeEngine {
    private static final TableName VERSIONED = TableName.of("bench");
    private static final long POLL_NANOS = 10_000_000;
    /** Number of polls without a flush or compaction after which the database counts as idle. */
    private static final int CALM_POLLS = 10;

    private final Path directory;
    private final Options options;
    private final TableName table;
    private BlockDb db;

    BlockDbEngine(Path directory, EngineSettings settings) throws Exception {
        this(
                directory,
                Options.defaults()
                        .withWalSyncIntervalMillis(settings.synced() ? 0 : settings.syncMillis())
                        .withMemtableSizeLimit(settings.memtableBytes())
                        .withPageCacheSize(settings.cacheBytes()),
                settings.writeOnce());
    }

    BlockDbEngine(Path directory, Options options, boolean writeOnce) throws Exception {
        this.directory = directory;
        this.options = options;
        this.table = writeOnce ? TableName.DEFAULT : VERSIONED;
        this.db = BlockDb.open(directory, options);
        if (!writeOnce) {
            db.createTable(table, TablePolicy.VERSIONED, false);
        }
    }

    @Override
    public void put(byte[] key, byte[] value) throws Exception {
        db.put(table, key, value);
    }

    @Override
    public void putBatch(byte[][] keys, byte[][] values) throws Exception {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < keys.length; i++) {
            batch.put(table, keys[i], values[i]);
        }
        db.write(batch);
    }

    @Override
    public byte @Nullable [] get(byte[] key) throws Exception {
        return db.get(table, key);
    }

    @Override
    public int seek(byte[] key, int next) throws Exception {
        int found = 0;
        try (Cursor cursor = db.cursor(table, KeyRange.all())) {
            for (boolean there = cursor.seek(key); there; there = found <= next && cursor.next()) {
                Sink.take(cursor.key(), cursor.value());
                found++;
            }
        }
        return found;
    }

    @Override
    public List<Map.Entry<byte[], byte[]>> range(byte[] from, int count) throws Exception {
        List<Map.Entry<byte[], byte[]>> found = new ArrayList<>(count);
        try (Cursor cursor = db.cursor(table, KeyRange.all())) {
            for (boolean there = cursor.seek(from); there; there = found.size() < count && cursor.next()) {
                found.add(Map.entry(cursor.key(), cursor.value()));
            }
        }
        return found;
    }

    @Override
    public long scan() throws Exception {
        long found = 0;
        try (Cursor cursor = db.cursor(table, KeyRange.all())) {
            while (cursor.next()) {
                Sink.take(cursor.key(), cursor.value());
                found++;
            }
        }
        return found;
    }

    /** Closing the database is the only way to flush nearly all of the memtable. */
    @Override
    public void rest() throws Exception {
        awaitCalm();
        db.close();
        db = BlockDb.open(directory, options);
        awaitCalm();
    }

    private void awaitCalm() throws Exception {
        int calm = 0;
        long done = -1;
        while (calm < CALM_POLLS) {
            Stats stats = db.stats();
            long now = stats.flushes() + stats.compactions();
            calm = now == done && stats.compactionDebtBytes() == 0 ? calm + 1 : 0;
            done = now;
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    @Override
    public void compressLog() throws IOException {
        db.pack();
    }

    @Override
    public boolean isCompacting() throws Exception {
        return db.stats().compactionDebtBytes() > 0;
    }

    @Override
    public void close() throws IOException {
        db.close();
    }
}
