package io.blockdb.db;

import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.erasure.ErasureOperations;
import io.blockdb.db.erasure.RevisionEraser;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One call erases all revisions of a key, or all but the newest: all that was asked for, or nothing. */
@Timeout(120)
class EraseRevisionsTest {
    private static final Path ROOT = Path.of("/data");
    private static final TableName PEOPLE = TableName.of("people");
    private static final byte[] ADA = bytes("ada");

    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private final MemoryFileSystem files = new MemoryFileSystem();
    private BlockDb db;

    private BlockDb open(MemoryFileSystem on) throws IOException {
        return BlockDb.open(
                ROOT,
                Options.defaults()
                        .withDiskReserve(0)
                        .withMemtableSizeLimit(64 << 10)
                        .withSstableSize(64 << 10)
                        .withEnvironment(new Environment(on, clock::get, new Random(1)::nextBytes)));
    }

    @BeforeEach
    void create() throws IOException {
        db = open(files);
        db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
        files.assertNoOpenFiles();
    }

    private List<Long> write(int revisions) throws IOException {
        List<Long> sequences = new ArrayList<>();
        for (int i = 0; i < revisions; i++) {
            sequences.add(db.put(PEOPLE, ADA, bytes("secret " + i)).sequence());
        }
        return sequences;
    }

    private ErasedRevisions erase(RevisionScope scope) throws IOException {
        return db.eraseRevisions(PEOPLE, ADA, scope, "asked", "dpo");
    }

    private static void assertCounts(long erased, long remaining, ErasedRevisions result) {
        assertEquals(List.of(erased, remaining), List.of(result.erased(), result.remaining()));
    }

    private static boolean anyFileHas(MemoryFileSystem on, String text) throws IOException {
        for (String path : on.snapshot().keySet()) {
            Path file = Path.of(path);
            if (!on.isDirectory(file) && new String(on.content(file), StandardCharsets.ISO_8859_1).contains(text)) {
                return true;
            }
        }
        return false;
    }

    private String refusal(Reason reason, TableName table, byte[] key, RevisionScope scope) {
        long before = db.snapshot().sequence();
        RefusedException refused =
                assertThrows(RefusedException.class, () -> db.eraseRevisions(table, key, scope, "asked", ""));
        assertEquals(reason, refused.reason(), refused::getMessage);
        assertEquals(before, db.snapshot().sequence());
        return String.valueOf(refused.getMessage());
    }

    @Test
    void scopeOlderKeepsTheNewestRevisionAndScopeAllErasesIt() throws IOException {
        db.put(PEOPLE, bytes("ad"), bytes("before"));
        db.put(PEOPLE, bytes("adam"), bytes("after"));
        List<Long> sequences = write(250);
        db.erase(PEOPLE, ADA, sequences.get(7), "earlier", "");
        db.write(new WriteBatch().delete(PEOPLE, ADA));
        db.put(PEOPLE, ADA, bytes("the newest"));
        assertTrue(anyFileHas(files, "secret"));

        assertCounts(249, 1, erase(RevisionScope.OLDER));
        new Quiet(db).await();
        assertFalse(anyFileHas(files, "secret"));
        assertArrayEquals(bytes("the newest"), db.get(PEOPLE, ADA));

        ErasedRevisions all = erase(RevisionScope.ALL);
        assertCounts(1, 0, all);
        assertEquals(0, db.engine().pendingErasures());
        assertThrows(ErasedException.class, () -> db.get(PEOPLE, ADA));
        assertArrayEquals(bytes("before"), db.get(PEOPLE, bytes("ad")));
        assertArrayEquals(bytes("after"), db.get(PEOPLE, bytes("adam")));

        long entries = db.snapshot().sequence();
        ErasedRevisions again = erase(RevisionScope.ALL);
        assertCounts(0, 0, again);
        assertEquals(EngineFixture.existing(Objects.requireNonNull(all.last())), again.last());
        assertEquals(entries, db.snapshot().sequence());
        List<String> recorded = new ArrayList<>();
        db.erasures(false, erasure -> recorded.add(erasure.author() + " " + erasure.reason()));
        assertEquals(250, recorded.stream().filter("dpo asked"::equals).count());
    }

    @Test
    void theNewestRevisionMayBeTheOnlyOneOrADelete() throws IOException {
        write(1);
        ErasedRevisions nothing = erase(RevisionScope.OLDER);
        assertCounts(0, 1, nothing);
        assertNull(nothing.last());
        db.write(new WriteBatch().delete(PEOPLE, ADA));
        assertCounts(1, 0, erase(RevisionScope.OLDER));
    }

    @Test
    void oneProtectedValueRefusesAll() throws IOException {
        db.retention().keep(PEOPLE, Duration.ofHours(1), "");
        write(250);
        clock.addAndGet(2 * 3_600_000_000L);
        write(1);
        assertTrue(refusal(Reason.RETAINED, PEOPLE, ADA, RevisionScope.ALL).matches("nothing was erased, because .*Z"));
        db.retention().placeHold("case", PEOPLE, bytes("a"), "court order", "");
        assertTrue(refusal(Reason.RETAINED, PEOPLE, ADA, RevisionScope.OLDER).endsWith("covers its key"));
        db.retention().releaseHold("case", "closed", "");

        write(1);
        refusal(Reason.RETAINED, PEOPLE, ADA, RevisionScope.OLDER);
        clock.addAndGet(2 * 3_600_000_000L);
        assertCounts(251, 1, erase(RevisionScope.OLDER));
    }

    @Test
    void badInputChangesNothing() throws IOException {
        TableName later = TableName.of("later");
        db.createTable(later, TablePolicy.VERSIONED, false);
        long plain = db.put(later, ADA, bytes("plain")).sequence();
        db.alterTable(later, true);
        for (int i = 0; i < 150; i++) {
            db.put(later, ADA, bytes("salted"));
        }
        assertTrue(refusal(Reason.NOT_ERASABLE, later, ADA, RevisionScope.ALL).contains("sequence " + plain + " "));
        refusal(Reason.KEY_ABSENT, PEOPLE, ADA, RevisionScope.ALL);
        refusal(Reason.NOT_ERASABLE, TableName.of("_tables"), bytes("people"), RevisionScope.ALL);
        write(2);
        assertThrows(
                IllegalArgumentException.class,
                () -> db.eraseRevisions(PEOPLE, ADA, RevisionScope.ALL, "x".repeat(5000), ""));
        assertFalse(db.engine().hasErasures());
    }

    private interface Step {
        void before(List<Long> batch) throws IOException;
    }

    /** Erases all, and does something else just before the third batch. */
    private ErasedRevisions interrupted(Step step) throws IOException {
        LedgerState state = db.engine().state();
        ErasureOperations operations = new ErasureOperations(state, DataDirectory.openBesideWriter(files, ROOT), files);
        AtomicLong batches = new AtomicLong();
        return new RevisionEraser(
                        state,
                        () -> new ReadView(state, state.entries(), clock.get(), null),
                        operations,
                        sequence -> sequence,
                        PEOPLE,
                        ADA)
                .erase(RevisionScope.ALL, batch -> {
                    if (batches.incrementAndGet() == 3) {
                        step.before(batch);
                    }
                    return db.shard().erase(batch, "asked", "");
                });
    }

    @Test
    void aWriteMeanwhileStaysAndIsCounted() throws IOException {
        write(250);
        assertCounts(250, 1, interrupted(batch -> db.put(PEOPLE, ADA, bytes("meanwhile"))));
        assertArrayEquals(bytes("meanwhile"), db.get(PEOPLE, ADA));
        assertCounts(1, 0, erase(RevisionScope.ALL));
    }

    @Test
    void aConcurrentErasureOfSomeRevisionsDoesNotFailTheCall() throws IOException {
        write(250);
        assertCounts(250, 0, interrupted(batch -> db.erase(PEOPLE, ADA, batch.get(5), "other", "")));
        write(250);
        assertCounts(250, 0, interrupted(batch -> db.shard().erase(batch.subList(0, 50), "other", "")));
    }

    @Test
    void aConcurrentLegalHoldStopsTheErasureAndReportsItsProgress() throws IOException {
        write(250);
        RefusedException refused = assertThrows(
                RefusedException.class,
                () -> interrupted(batch -> db.retention().placeHold("case", PEOPLE, ADA, "court order", "")));
        assertEquals(Reason.RETAINED, refused.reason());
        assertTrue(refused.getMessage().endsWith("after 100 of 250 values were erased"), refused::getMessage);
        db.retention().releaseHold("case", "closed", "");
        assertCounts(150, 0, erase(RevisionScope.ALL));
    }

    @Test
    @Tag("gate")
    void aRepetitionAfterACrashAtAnyFileOperationLeavesNoCopy() throws IOException {
        write(120);
        db.close();
        Random random = Seed.random();
        for (int operation = 1; ; operation++) {
            MemoryFileSystem disk = files.processCrashClone();
            try (BlockDb first = open(disk)) {
                disk.crashAt(operation);
                first.eraseRevisions(PEOPLE, ADA, RevisionScope.ALL, "asked", "");
                if (!disk.crashed()) {
                    assertTrue(operation > 5);
                    disk.clearFaults();
                    return;
                }
            } catch (IOException e) {
                assertTrue(disk.crashed(), e::toString);
            }
            MemoryFileSystem after = disk.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_RANDOM, random);
            try (BlockDb second = open(after)) {
                assertEquals(
                        0,
                        second.eraseRevisions(PEOPLE, ADA, RevisionScope.ALL, "asked", "")
                                .remaining());
                assertEquals(0, second.engine().pendingErasures());
            }
            assertFalse(anyFileHas(after, "secret"), "crash at operation " + operation);
        }
    }
}
