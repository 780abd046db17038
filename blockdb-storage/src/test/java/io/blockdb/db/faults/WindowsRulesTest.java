package io.blockdb.db.faults;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.MappedFile;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the engine does when Windows refuses to delete, cut or replace a file. */
@Timeout(300)
class WindowsRulesTest {
    private static final Path ROOT = Path.of("/db");
    private static final Path SEGMENT = ROOT.resolve("ledger/0000000001.seg");
    private static final TableName PEOPLE = TableName.of("people");
    private static final byte[] KEY = {'k'};
    private static final String SECRET = "Qz7vKx2wJp";
    private static final CopyProgress QUIET = (done, total) -> {};

    private final Random random = Seed.random();
    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final MemoryFileSystem files = MemoryFileSystem.windows();
    private final Options options = Options.defaults()
            .withPacking(Packing.OFF)
            .withEnvironment(new Environment(files, time::incrementAndGet, random::nextBytes))
            .withBackgroundErasure(false);

    @AfterEach
    void nothingStaysOpen() {
        files.assertNoOpenFiles();
    }

    @Test
    void theFileSystemHasTheRules() throws IOException {
        Path other = SEGMENT.resolveSibling("other");
        files.setContent(SEGMENT, new byte[2]);
        files.setContent(other, new byte[1]);
        try (ReadableFile open = files.openForReading(SEGMENT)) {
            assertThrows(AccessDeniedException.class, () -> files.delete(SEGMENT));
            assertThrows(AccessDeniedException.class, () -> files.rename(other, SEGMENT));
            assertThrows(AccessDeniedException.class, () -> files.rename(SEGMENT, other));
            assertThrows(AccessDeniedException.class, () -> files.rename(ROOT, Path.of("/moved")));
            assertEquals(2, open.size());
        }
        try (MappedFile map = files.map(SEGMENT);
                WritableFile out = files.openForWriting(SEGMENT)) {
            assertThrows(AccessDeniedException.class, () -> out.truncate(map.size() - 1));
        }
        files.rename(other, SEGMENT);
        files.delete(SEGMENT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"in use", "dropped", "half written"})
    void anErasureWaitsForAFileOfAnIndexThatAnotherProgramHolds(String index) throws Exception {
        try (BlockDb db = BlockDb.open(ROOT, options)) {
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            db.createIndex(PEOPLE, "by_name", "name", "");
            Commit put = db.put(PEOPLE, KEY, ("{\"name\":\"" + SECRET + "\"}").getBytes(ISO_8859_1));
            if (index.equals("half written")) {
                refuseForSstables(Operation.OPEN_WRITE, Operation.DELETE, Operation.SYNC);
                assertThrows(IOException.class, () -> db.buildIndexes(QUIET));
            } else {
                db.buildIndexes(QUIET);
                refuseForSstables(Operation.OPEN_WRITE, Operation.DELETE);
            }
            if (index.equals("dropped")) {
                db.deleteIndex(PEOPLE, "by_name", "");
            }

            Commit erasure = db.erase(PEOPLE, KEY, put.sequence(), "asked", "");
            IOException refused = assertThrows(IOException.class, () -> db.awaitErased(erasure));
            assertTrue(refused.getMessage().contains(".sst"), refused.getMessage());
            assertTrue(filesWithSecret().stream().anyMatch(name -> name.endsWith(".sst")));
            assertEquals(1, db.engine().pendingErasures());

            files.clearFaults();
            while (db.engine().pendingErasures() > 0) {
                Thread.sleep(10);
            }
            assertWhole(db);
        }
        assertEquals(List.of(), filesWithSecret());
    }

    private void refuseForSstables(Operation... refused) {
        files.failWhen((operation, path, number) ->
                List.of(refused).contains(operation) && path.toString().endsWith(".sst"));
    }

    private List<String> filesWithSecret() throws IOException {
        MemoryFileSystem now = files.processCrashClone();
        List<String> found = new ArrayList<>();
        for (Map.Entry<String, String> file : now.snapshot().entrySet()) {
            if (!file.getValue().equals("directory")
                    && new String(now.content(Path.of(file.getKey())), ISO_8859_1).contains(SECRET)) {
                found.add(file.getKey());
            }
        }
        return found;
    }

    @Test
    void aReaderDelaysTheFreeingOfSpaceButNotTheErasure() throws IOException {
        byte[] large = new byte[200_000];
        byte[] kept = new byte[2_000];
        random.nextBytes(large);
        random.nextBytes(kept);
        System.arraycopy(SECRET.getBytes(ISO_8859_1), 0, large, 100, SECRET.length());
        try (BlockDb db = BlockDb.open(ROOT, options)) {
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            db.retention().eraseAfter(PEOPLE, Duration.ofHours(1), "");
            db.put(KEY, kept);
            db.put(PEOPLE, KEY, large);
            time.addAndGet(EngineFixture.DAY);
            try (BlockDb reader = BlockDb.open(ROOT, options.withReadOnly(true))) {
                // Elsewhere so many reads map the segment, which sealing then cuts.
                for (int i = 0; i < 300; i++) {
                    assertArrayEquals(kept, reader.get(KEY));
                }
                assertEquals(List.of(SEGMENT.toString()), filesWithSecret());
                assertEquals(1, db.retention().eraseDue());
                assertEquals(List.of(), filesWithSecret());
                assertTrue(files.size(SEGMENT) > large.length);
                assertArrayEquals(kept, reader.get(KEY));
            }
            db.retention().eraseDue();
            assertTrue(files.size(SEGMENT) < large.length);
            assertArrayEquals(kept, db.get(KEY));
            assertWhole(db);
        }
    }

    @Test
    @Tag("gate")
    void aShortReadMakesTheFreeingOfSpaceRetryAndNotPause() throws Exception {
        byte[] large = new byte[200_000];
        random.nextBytes(large);
        try (BlockDb db = BlockDb.open(ROOT, options)) {
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            Commit put = db.put(PEOPLE, KEY, large);
            try (ReadableFile reader = files.openForReading(SEGMENT)) {
                db.awaitErased(db.erase(PEOPLE, KEY, put.sequence(), "asked", ""));
                while (thinning(db).error() == null) {
                    Thread.sleep(10);
                }
                DutyStatus refused = thinning(db);
                assertTrue(String.valueOf(refused.error()).startsWith("Windows refuses to replace " + SEGMENT));
                assertNotEquals(DutyStatus.State.PAUSED, refused.state());
                assertTrue(reader.size() > large.length);
            }
            while (files.size(SEGMENT) > large.length) {
                Thread.sleep(10);
            }
            assertWhole(db);
        }
    }

    private static DutyStatus thinning(BlockDb db) {
        return db.duties().stream()
                .filter(duty -> duty.name().equals("thinning"))
                .findAny()
                .orElseThrow();
    }

    private static void assertWhole(BlockDb db) throws IOException {
        assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
    }
}
