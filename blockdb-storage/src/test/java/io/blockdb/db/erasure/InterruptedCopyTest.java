package io.blockdb.db.erasure;

import static io.blockdb.db.fixtures.EngineFixture.ROOT;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member restarts after it has copied blocks without their erased values, and before the erasures have arrived. */
class InterruptedCopyTest {
    private static final TableName TABLE = TableName.of("s");
    private static final byte[] KEY = "k".getBytes(UTF_8);
    private static final Path MARKER = ROOT.resolve("index/COPYING");

    /** Blocks 2 and 3 lack a value each, which blocks 4 and 5 erase. */
    private List<LedgerBlock> blocks;

    private long first;
    private long second;

    @BeforeEach
    void writeAndErase() throws IOException {
        try (EngineFixture from = EngineFixture.founded()) {
            from.commits(new Ask().create("s", TablePolicy.WRITE_ONCE, true));
            first = from.commits(new Ask().putSalted("s", "k", "v", 3)).sequence();
            second = from.commits(new Ask().putSalted("s", "l", "w", 4)).sequence();
            from.commits(new Ask().erase(first));
            from.commits(new Ask().erase(second));
            blocks = from.blocksFrom(0);
        }
    }

    @Test
    void blocksStayInvisibleAcrossRestartsUntilAllErasuresHaveArrived() throws IOException {
        MemoryFileSystem files = interrupted();
        try (EngineFixture to = EngineFixture.reopened(files)) {
            assertEquals(2, to.engine.publishedBlocks());
            assertNull(to.db.get(TABLE, KEY));
            assertEquals(first, to.engine.finishCopy());
            copyUpTo(to.db, 5);
            assertEquals(second, to.engine.finishCopy());
            assertEquals(2, to.engine.publishedBlocks());
        }
        try (EngineFixture to = EngineFixture.reopened(files)) {
            assertEquals(2, to.engine.publishedBlocks());
            assertEquals(second, to.engine.finishCopy());
            finish(to.db);
        }
        try (EngineFixture to = EngineFixture.reopened(files)) {
            assertComplete(to.db);
        }
    }

    @Test
    @Tag("gate")
    void noCrashExposesAMissingValue() throws IOException {
        boolean crashed = true;
        for (int operation = 1; crashed; operation++) {
            MemoryFileSystem files = new MemoryFileSystem();
            try (EngineFixture to = EngineFixture.reopened(files)) {
                copyUpTo(to.db, 2);
            }
            files.crashAt(operation);
            try (EngineFixture to = EngineFixture.reopened(files)) {
                copyUpTo(to.db, 4);
                to.engine.sync();
                copyUpTo(to.db, 6);
                assertEquals(-1, to.engine.finishCopy());
            } catch (IOException | RuntimeException e) {
                assertTrue(files.crashed(), e::toString);
            }
            crashed = files.crashed();
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                try (EngineFixture to = EngineFixture.reopened(files.crashClone(policy, new Random(operation)))) {
                    long visible = to.engine.publishedBlocks();
                    assertTrue(visible == 2 || visible == 6, visible + " blocks after operation " + operation);
                    finish(to.db);
                }
            }
        }
    }

    @Test
    void scrubbingWaitsForTheErasures() throws IOException {
        Options options = EngineFixture.options(interrupted()).withScrubBytesPerSecond(1 << 30);
        try (BlockDb db = BlockDb.openMember(ROOT, options)) {
            await("scrubbing has run", () -> db.stats().scrub().rounds() > 0 || isScrubbingOnStandby(db));
            assertEquals(List.of(), db.stats().scrub().failures());
            finish(db);
            await("a round has ended", () -> db.stats().scrub().rounds() > 0);
            assertEquals(List.of(), db.stats().scrub().failures());
        }
    }

    private static boolean isScrubbingOnStandby(BlockDb db) {
        return db.duties().stream()
                .anyMatch(duty -> duty.name().equals("scrub") && duty.state() == DutyStatus.State.STANDBY);
    }

    @Test
    void theMarkerHidesNoCorruptionFromVerificationOrOutsideAMember() throws IOException {
        MemoryFileSystem files = interrupted();
        try (EngineFixture to = EngineFixture.reopened(files)) {
            assertFalse(isValid(to.db));
        }
        for (boolean readOnly : List.of(true, false)) {
            try (BlockDb db = BlockDb.open(ROOT, EngineFixture.options(files).withReadOnly(readOnly))) {
                assertThrows(CorruptionException.class, () -> db.get(TABLE, KEY));
                assertFalse(isValid(db));
            }
        }
    }

    @Test
    void aValueThatAnAbandonedCopyLacksIsCorrupt() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (EngineFixture to = EngineFixture.reopened(files)) {
            copyUpTo(to.db, 4);
            to.engine.abandonCopy();
            assertThrows(CorruptionException.class, () -> to.db.get(TABLE, KEY));
        }
        try (EngineFixture to = EngineFixture.reopened(files)) {
            assertThrows(CorruptionException.class, () -> to.db.get(TABLE, KEY));
        }
    }

    private MemoryFileSystem interrupted() throws IOException {
        try (EngineFixture to = EngineFixture.unborn()) {
            copyUpTo(to.db, 4);
            assertEquals(first, to.engine.finishCopy());
            assertTrue(to.files.exists(MARKER));
            return to.files;
        }
    }

    private void copyUpTo(BlockDb db, int end) throws IOException {
        var head = db.engine().head();
        for (LedgerBlock block : blocks.subList(head == null ? 0 : (int) head.blocks(), end)) {
            db.engine().appendCopied(block);
        }
    }

    private void finish(BlockDb db) throws IOException {
        copyUpTo(db, 6);
        assertEquals(-1, db.engine().finishCopy());
        assertComplete(db);
    }

    private static void assertComplete(BlockDb db) throws IOException {
        assertEquals(6, db.engine().publishedBlocks());
        assertThrows(ErasedException.class, () -> db.get(TABLE, KEY));
        assertTrue(isValid(db));
    }

    private static boolean isValid(BlockDb db) throws IOException {
        return db.verify((done, total, checked) -> {}).valid();
    }
}
