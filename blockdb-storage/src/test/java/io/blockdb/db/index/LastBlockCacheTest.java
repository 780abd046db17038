package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reading ahead saves reads, and changes no answer. */
@Tag("gate")
class LastBlockCacheTest {
    private static final TableName TABLE = TableName.of("t");

    private final Random random = Seed.random();

    /** On Windows no segment is mapped, so all reads are counted. */
    private final MemoryFileSystem files = MemoryFileSystem.windows();

    private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

    private BlockDb open(int segmentSize) throws IOException {
        BlockDb db = BlockDb.open(
                Workload.ROOT,
                Workload.options(files, 1)
                        .withSegmentSize(segmentSize)
                        .withMemtableSizeLimit(8 << 20)
                        .withBackgroundErasure(false)
                        .withClock(() -> now));
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
        return db;
    }

    @Test
    void everySequenceGetsItsBlock() throws IOException {
        try (BlockDb db = open(32 << 10)) {
            for (int i = 0; i < 500; i++) {
                WriteBatch batch = new WriteBatch();
                for (int j = random.nextInt(10) == 0 ? random.nextInt(200) : 0; j >= 0; j--) {
                    batch.put(random.nextBoolean() ? TABLE : TableName.DEFAULT, bytes(i + "-" + j), bytes("v"));
                }
                db.write(batch);
            }
            Ledger ledger = stateOf(db.engine()).ledger();
            long entries = db.snapshot().sequence();
            LastBlockCache cache = new LastBlockCache(ledger);
            for (long sequence = 0; sequence < entries; ) {
                assertEquals(
                        ledger.bodyOfSequence(sequence).hash(),
                        cache.of(sequence).hash(),
                        "sequence " + sequence);
                sequence = Math.max(0, sequence + (random.nextInt(20) == 0 ? random.nextInt(-50, 50) : 1));
            }
            assertThrows(IllegalArgumentException.class, () -> cache.of(entries));
            long newer = db.put(TABLE, bytes("newer"), bytes("v")).sequence();
            assertTrue(cache.of(newer).holds(newer));
        }
    }

    @Test
    void aDamagedBlockFailsOnlyThoseWhoAskForIt() throws IOException {
        try (BlockDb db = open(1 << 20)) {
            long first = db.snapshot().sequence();
            for (int i = 0; i < 20; i++) {
                db.put(TABLE, bytes("k" + i), bytes("v"));
            }
            Ledger ledger = stateOf(db.engine()).ledger();
            LedgerBlock damaged = ledger.bodyOfSequence(first + 10);
            Path file = ledger.fileStats().path(damaged.place().segment());
            for (int at = 0; at < damaged.array().length; at += 5) {
                files.corrupt(file, damaged.place().offset() + at, 1);
                LastBlockCache cache = new LastBlockCache(ledger);
                for (long sequence = first; sequence < first + 10; sequence++) {
                    assertTrue(cache.of(sequence).holds(sequence));
                }
                assertThrows(CorruptionException.class, () -> cache.of(first + 10), "offset " + at);
                files.corrupt(file, damaged.place().offset() + at, 1);
            }
        }
    }

    /** Retention visits each block several times: to find, propose, decide, unindex and overwrite its value. */
    @Test
    void retentionDoesNotSearchForEachSmallBlock() throws IOException {
        try (BlockDb db = open(64 << 20)) {
            db.createIndex(TABLE, "i", "a", "");
            db.retention().eraseAfter(TABLE, Duration.ofHours(1), "");
            for (int i = 0; i < 2000; i++) {
                db.put(TABLE, bytes("k" + i), bytes("{\"a\":" + i + "}"));
            }
            db.buildIndexes((done, total) -> {});
            now = now.plus(Duration.ofHours(2));
            long before = files.bytesRead.get();
            assertEquals(2000, db.retention().eraseDue());
            long forEach = (files.bytesRead.get() - before) / 2000;
            assertTrue(forEach < 8000, "an erasure read " + forEach + " bytes");
        }
    }
}
