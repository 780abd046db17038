package io.blockdb.db.commit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Restore;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.Break.Kind;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.SystemTables;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How breaks wait, become entries, and keep the background erasure waiting. */
class BreaksTest {
    private static final Path ROOT = Workload.ROOT;
    private static final Path FILE = ROOT.resolve(BreaksFile.NAME);
    private static final TableName TABLE = TableName.of("t");
    private static final byte[] KEY = "k".getBytes(UTF_8);

    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private MemoryFileSystem disk = new MemoryFileSystem();
    private BlockDb db;

    private Options options() {
        return Options.defaults()
                .withEnvironment(new Environment(disk, time::incrementAndGet, new Random(1)::nextBytes))
                .withDiskReserve(0)
                .withSegmentSize(1 << 20)
                .withBackgroundErasure(false);
    }

    @BeforeEach
    void create() throws IOException {
        db = BlockDb.open(ROOT, options());
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
        db.put(TABLE, KEY, KEY);
    }

    @AfterEach
    void verify() throws IOException {
        VerifyReport report = db.verify((done, total, blocks) -> {});
        db.close();
        assertEquals(List.of(), report.failures());
    }

    /** Opens the database again, two days after a restore. */
    private Break restore(Options options) throws IOException {
        Break restored = Break.after(Kind.RESTORED, db.engine().head(), time.get());
        db.close();
        BreaksFile.add(disk, ROOT, restored);
        time.addAndGet(2 * EngineFixture.DAY);
        db = BlockDb.open(ROOT, options);
        return restored;
    }

    private List<Kind> kinds() throws IOException {
        return db.shard().breaks().all().stream().map(Break::kind).toList();
    }

    private DutyStatus retention() {
        return db.duties().stream()
                .filter(duty -> duty.name().equals("retention"))
                .findAny()
                .orElseThrow();
    }

    private boolean isErased() throws IOException {
        return db.find(TABLE, KEY).state() == Revision.State.ERASED;
    }

    @Test
    void aPendingRecordingGapIsWrittenBeforeTheNextWriteEvenOnTheFastPath() throws IOException {
        Break restored = restore(options().withWalSyncIntervalMillis(1000));
        assertEquals(restored.blocks(), db.checkpoint().treeSize());
        assertEquals(List.of(restored), db.shard().breaks().waiting());

        try (BlockDb reader = BlockDb.open(ROOT, options().withReadOnly(true))) {
            Commit put = db.put(KEY, KEY);

            assertEquals(restored.blocks() + 1, put.height());
            assertEquals(
                    put.sequence() - 1,
                    db.find(SystemTables.BREAKS, restored.keyBytes()).sequence());
            assertFalse(disk.exists(FILE));
            assertEquals(List.of(restored), db.shard().breaks().all());
            assertEquals(List.of(restored), reader.shard().breaks().all());
            reader.refresh();
            assertEquals(List.of(), reader.shard().breaks().waiting());
        }
    }

    @Test
    void aWriteThatRaisesTheLevelItselfSucceeds() throws IOException {
        restore(options());
        db.retention().placeHold("h", TABLE, new byte[0], "court", "");
        assertEquals(10, db.shard().level());
        assertEquals(1, db.retention().holds().size());
    }

    @Test
    void abortingAReadOnlyTransactionWritesNoGapAndKeepsTheFeatureVersion() throws IOException {
        Break restored = restore(options());
        db.transactions().abort("only-read", "idle");
        assertEquals(List.of(restored), db.shard().breaks().waiting());
        assertEquals(2, db.shard().level());
    }

    @Test
    @Tag("gate")
    void aCrashAtAnyStepLeavesTheBreakExactlyOnce() throws IOException {
        Break restored = restore(options());
        db.close();
        MemoryFileSystem before = disk;
        Random random = new Random(1);
        for (int step = 1; ; step++) {
            disk = before.processCrashClone();
            db = BlockDb.open(ROOT, options().withWalSyncIntervalMillis(1000));
            disk.crashAt(step);
            boolean done = false;
            try (BlockDb crashing = db) {
                crashing.put(KEY, KEY);
                done = !disk.crashed();
            } catch (IOException e) {
                assertTrue(disk.crashed(), e::toString);
            }
            MemoryFileSystem crashed = disk;
            for (MemoryFileSystem.UnsyncedPolicy policy : MemoryFileSystem.UnsyncedPolicy.values()) {
                db.close();
                disk = crashed.crashClone(policy, random);
                db = BlockDb.open(ROOT, options());
                assertEquals(List.of(restored), db.shard().breaks().all());
                db.put(TABLE, KEY, KEY);
                assertEquals(
                        1, db.history(SystemTables.BREAKS, restored.keyBytes()).size());
                assertFalse(disk.exists(FILE));
            }
            if (done) {
                return;
            }
            db.close();
        }
    }

    @Test
    void aDamagedFileIsNotTakenForAnEmptyOne() throws IOException {
        restore(options());
        disk.corrupt(FILE, 20, 1);
        IOException refusal = assertThrows(
                IOException.class, () -> BlockDb.open(ROOT, options().withReadOnly(true)));
        assertTrue(refusal.getMessage().contains("BREAKS is damaged: checksum mismatch in line 1"), refusal::toString);
        assertEquals(1, db.verify((done, total, blocks) -> {}).failures().size());
        disk.corrupt(FILE, 20, 1);
    }

    @Test
    @Tag("gate")
    void theBackgroundErasureWaitsForAnAdminAfterEachRestore() throws Exception {
        db.retention().eraseAfter(TABLE, Duration.ofDays(1), "");
        for (int round = 0; round < 2; round++) {
            db.put(TABLE, KEY, KEY);
            restore(options().withBackgroundErasure(true));
            assertTrue(retention().problem().contains("erase --resume"));
            db.put(KEY, KEY);
            assertEquals(1, db.retention().waitsFor().size());
            assertFalse(isErased());

            assertEquals(db.retention().waitsFor(), db.retention().resume("ada"));
            assertNull(retention().problem());
            assertEquals(List.of(), db.retention().resume("ada"));
            Await.await("the value is erased", this::isErased);
        }
        assertEquals(List.of(Kind.RESTORED, Kind.RESTORED, Kind.RESUMED, Kind.RESUMED), kinds());
        assertEquals("ada", db.shard().breaks().all().get(3).author());
    }

    @Test
    @Tag("gate")
    void aPauseKeepsDueValuesUntilItsReasonEnds() throws Exception {
        db.retention().eraseAfter(TABLE, Duration.ofDays(1), "");
        db.close();
        db = BlockDb.open(ROOT, options().withBackgroundErasure(true));
        AtomicReference<@Nullable String> reason = new AtomicReference<>("a shard is away");
        AtomicLong asked = new AtomicLong();
        db.retention().pauseWhile(() -> {
            asked.incrementAndGet();
            return reason.get();
        });
        time.addAndGet(2 * EngineFixture.DAY);
        Await.await("a round has ended", () -> asked.get() >= 2);
        assertFalse(isErased());
        assertTrue(retention().problem().contains("a shard is away"));

        reason.set(null);
        Await.await("the value is erased", this::isErased);
    }

    @Test
    void aRestorePausesRetentionOnlyOnceARetentionRuleExists() throws IOException {
        restore(options().withBackgroundErasure(true));
        assertNull(retention().problem());
        assertEquals(0, db.retention().eraseDue());
        db.retention().eraseAfter(TABLE, Duration.ofDays(1), "");
        assertEquals(DutyStatus.State.PAUSED, retention().state());
    }

    @Test
    void aJobThatErasesDueValuesWaitsForAnAdmin() throws IOException {
        restore(options().withBackgroundErasure(false));
        db.retention().eraseAfter(TABLE, Duration.ofDays(1), "");
        assertThrows(RefusedException.class, db.retention()::eraseDue);
        assertFalse(isErased());

        db.retention().resume("ann");
        assertEquals(1, db.retention().eraseDue());
    }

    @Test
    void resumingDoesNotForkTheLedgerOfACluster() throws IOException {
        disk.setContent(ROOT.resolve("MEMBERS"), "id\nlocalhost:1\n".getBytes(UTF_8));
        Break restored = restore(options());
        db.retention().resume("");
        assertEquals(List.of(), db.retention().waitsFor());
        assertEquals(restored.blocks(), db.engine().head().blocks());
    }

    @Test
    void aCopyKeepsTheBreaksThatWait() throws IOException {
        Break first = restore(options());
        db.backup(Path.of("/copy"), BackupOptions.DEFAULT, (done, total) -> {});
        Restore.restore(Path.of("/copy"), Path.of("/again"), options(), null, (done, total) -> {});
        List<Break> waiting = BreaksFile.read(disk, Path.of("/again"));
        assertEquals(2, waiting.size());
        assertEquals(first, waiting.get(0));
    }
}
