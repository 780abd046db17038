package io.blockdb.db.commit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The shorter way of a single put cannot be told from the way of a batch. */
@Timeout(120)
class LonePutsTest {

    private static final TableName USERS = Workload.USERS;
    private static final List<TableName> TABLES =
            List.of(TableName.DEFAULT, USERS, Workload.VAULT, TableName.of("_tables"));

    private final Random random = Seed.random();
    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private final MemoryFileSystem disk = new MemoryFileSystem();

    private BlockDb open(MemoryFileSystem files) throws IOException {
        Environment environment = new Environment(files, clock::get, new Random(1)::nextBytes);
        BlockDb db = BlockDb.open(
                Workload.ROOT,
                Workload.options(files, 1)
                        .withEnvironment(environment)
                        .withMemtableSizeLimit(64 << 10)
                        .withWalSyncIntervalMillis(3_600_000));
        db.createTable(USERS, TablePolicy.VERSIONED, false);
        db.createTable(Workload.VAULT, TablePolicy.VERSIONED, true);
        return db;
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    private static Object answer(Callable<Commit> write) throws Exception {
        try {
            return write.call();
        } catch (RefusedException | IllegalArgumentException e) {
            return e.toString();
        }
    }

    @Test
    @Tag("gate")
    void givesTheSameAnswersAndBlocksAsABatch() throws Exception {
        try (BlockDb lone = open(disk);
                BlockDb batched = open(new MemoryFileSystem())) {
            for (int i = 0; i < 2000; i++) {
                clock.addAndGet(random.nextInt(100) - 30);
                TableName table = TABLES.get(random.nextInt(TABLES.size()));
                byte[] key = i % 100 == 0 ? new byte[0] : key(random.nextInt(300));
                byte[] value = new byte[new int[] {0, 10, 700}[random.nextInt(3)]];
                assertEquals(
                        answer(() -> batched.write(new WriteBatch().put(table, key, value))),
                        answer(() -> lone.put(table, key, value)));
                if (key.length > 0) {
                    assertArrayEquals(batched.get(table, key), lone.get(table, key));
                }
            }
            VerifyReport report = lone.verify((done, total, blocks) -> {});
            assertTrue(report.valid(), report::toString);
        }
    }

    @Test
    void obeysUniqueIndexes() throws IOException {
        byte[] value = "{\"mail\":\"a\"}".getBytes(UTF_8);
        try (BlockDb db = open(disk)) {
            db.provedTables().set(TableName.DEFAULT, true, ""); // a high level, but no index yet
            db.put(key(0), key(0));
            db.createUniqueIndex(USERS, "mail", "mail", "");
            db.put(USERS, key(1), value);
            assertThrows(RefusedException.class, () -> db.put(USERS, key(2), value));
        }
    }

    @Test
    void cursorsFindAKeyAmongDeletedOnes() throws IOException {
        try (BlockDb db = open(disk)) {
            for (int i = 0; i < 300; i++) {
                db.put(USERS, key(i), key(i));
                db.delete(USERS, key(i));
            }
            try (Cursor cursor = db.cursor(USERS, KeyRange.all())) {
                assertFalse(cursor.next());
            }
            db.put(USERS, key(200), key(0));
            try (Cursor cursor = db.cursor(USERS, KeyRange.all())) {
                assertTrue(cursor.next());
            }
        }
    }

    @Test
    void oneOfManyThreadsGetsEachWriteOnceKey() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        int written = 0;
        try (BlockDb db = open(disk)) {
            List<Callable<Integer>> writers = new ArrayList<>();
            for (int thread = 0; thread < 4; thread++) {
                byte[] value = key(thread);
                writers.add(() -> {
                    int won = 0;
                    for (int i = 0; i < 2000; i++) {
                        byte[] key = key(i);
                        won += answer(() -> db.put(key, value)) instanceof Commit ? 1 : 0;
                    }
                    return won;
                });
            }
            for (Future<Integer> writer : threads.invokeAll(writers)) {
                written += writer.get();
            }
        } finally {
            threads.shutdown();
        }
        assertEquals(2000, written);
    }

    @Test
    void answeredPutsSurviveAKillAndAFailedWriteStopsTheOthers() throws IOException {
        try (BlockDb db = open(disk)) {
            db.put(key(1), key(1));
            try (BlockDb killed = open(disk.processCrashClone())) {
                assertArrayEquals(key(1), killed.get(key(1)));
            }

            disk.failWhen((operation, path, number) -> path.toString().endsWith(".seg"));
            assertThrows(OutcomeUnknownException.class, () -> db.put(key(2), key(2)));
            disk.clearFaults();
            assertThrows(ReadOnlyException.class, () -> db.put(key(3), key(3)));
            assertNull(db.get(key(2)));
        }
    }
}
