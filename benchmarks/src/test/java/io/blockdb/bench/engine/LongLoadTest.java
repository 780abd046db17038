package io.blockdb.bench.engine;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bench.run.Directories;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the systems of the long load do what their names in the manual say. */
class LongLoadTest {
    private static final int RECORDS = 20 * AuditTable.BATCH;
    private static final EngineSettings SMALL_MEMTABLES =
            new EngineSettings(false, false, false, AuditRecords.VALUE_BYTES_MAX, 256 << 10, 8 << 20, 1);

    @TempDir
    private Path directory;

    private static void load(Engine engine) throws Exception {
        AuditTable table = new AuditTable(RECORDS);
        for (long done = 0; done < RECORDS; ) {
            done += table.loadBatch(engine);
        }
    }

    @Test
    void theWriteOnceRocksDbRejectsAnOverwrite() throws Exception {
        try (Engine engine = new RocksDbEngine(directory, SMALL_MEMTABLES, RocksDbEngine.Variant.WRITE_ONCE)) {
            load(engine);
            byte[][] keys = {AuditRecords.key(RECORDS), AuditRecords.key(0)};
            assertThrows(IllegalStateException.class, () -> engine.putBatch(keys, keys));
            assertThrows(IllegalStateException.class, () -> engine.put(keys[1], keys[1]));
            engine.put(keys[0], keys[0]);
        }
    }

    @Test
    void zstdTakesLessSpaceThanLz4() throws Exception {
        long lz4 = size(RocksDbEngine.Variant.LZ4);
        long zstd = size(RocksDbEngine.Variant.ZSTD);
        assertTrue(zstd < 0.85 * lz4, zstd + " against " + lz4);
    }

    private long size(RocksDbEngine.Variant variant) throws Exception {
        Path data = Files.createDirectory(directory.resolve(variant.name()));
        try (Engine engine = new RocksDbEngine(data, SMALL_MEMTABLES, variant)) {
            load(engine);
            engine.rest();
        }
        return Directories.diskBytes(data);
    }

    @Test
    void compressingTheLedgerShrinksTheDirectory() throws Exception {
        Options options = Options.defaults().withSegmentSize(256 << 10).withPacking(Packing.OFF);
        try (RangeEngine engine = new BlockDbEngine(directory, options, true)) {
            load(engine);
            long before = Directories.diskBytes(directory);
            engine.compressLog();
            long after = Directories.diskBytes(directory);
            assertTrue(after < 0.75 * before, after + " against " + before);
        }
    }
}
