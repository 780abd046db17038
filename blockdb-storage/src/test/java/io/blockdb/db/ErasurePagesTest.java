package io.blockdb.db;

import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.sstable.PageCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The list of erasures comes in pages, and a page costs the same at any age. */
@Timeout(120)
class ErasurePagesTest {
    private static final long NEVER = Long.MAX_VALUE;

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

    /** Writes and erases so many values. Returns their sequences. */
    private List<Long> erase(int values, String reason) throws IOException {
        List<Long> all = new ArrayList<>();
        while (all.size() < values) {
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 100; i++) {
                batch.put(PEOPLE, bytes("k" + i), bytes("value"));
            }
            long first = db.write(batch).sequence();
            List<Long> sequences = LongStream.range(first, first + 100).boxed().toList();
            db.awaitErased(db.shard().erase(sequences, reason, ""));
            all.addAll(sequences);
        }
        return all;
    }

    private List<Long> inPages(boolean pendingOnly, long pendingFrom, int countMax) throws IOException {
        List<Long> listed = new ArrayList<>();
        for (long from = 0; from >= 0; ) {
            ErasurePage page = db.erasurePage(pendingOnly, pendingFrom, from, countMax);
            assertTrue(page.erasures().size() <= countMax);
            for (Erasure erasure : page.erasures()) {
                assertEquals(erasure.sequence() >= pendingFrom, erasure.pending());
                listed.add(erasure.erasedSequence());
            }
            from = page.next();
        }
        return listed;
    }

    @Test
    void thePagesHaveEachErasureOnceInOrder() throws IOException {
        long old = db.put(PEOPLE, ADA, bytes("value")).sequence();
        List<Long> all = new ArrayList<>(erase(1_200, "asked"));
        long recent = db.snapshot().sequence();
        List<Long> pending = new ArrayList<>(erase(100, "asked"));
        db.awaitErased(db.erase(PEOPLE, ADA, old, "late", ""));
        all.addAll(pending);
        all.add(0, old);
        pending.add(0, old);

        for (int countMax : new int[] {7, 1_301}) {
            assertEquals(all, inPages(false, recent, countMax));
            assertEquals(pending, inPages(true, recent, countMax));
            assertEquals(List.of(), inPages(true, NEVER, countMax));
        }
        assertEquals(-1, db.erasurePage(false, NEVER, 0, 1_301).next());
        List<Long> visited = new ArrayList<>();
        db.erasures(false, erasure -> visited.add(erasure.erasedSequence()));
        assertEquals(all, visited);
    }

    @Test
    void longReasonsEndAPageEarly() throws IOException {
        List<Long> all = erase(400, "x".repeat(4_000));
        assertTrue(db.erasurePage(false, NEVER, 0, 1_000).erasures().size() < 300);
        assertEquals(all, inPages(false, NEVER, 1_000));
    }

    @Test
    @Tag("gate")
    void aPageReadsNoMoreAtTenTimesTheAge() throws IOException {
        long young = indexPagesRead(erase(2_000, "asked"));
        long old = indexPagesRead(erase(18_000, "asked"));
        assertTrue(old <= 2 * young + 30, "pages of the index: " + young + " and " + old);
    }

    /** For the first page, one near the end, and the list of pending erasures. */
    private long indexPagesRead(List<Long> erased) throws IOException {
        new Quiet(db).await();
        PageCache pages = db.engine().state().index().pages();
        long before = pages.hits() + pages.misses();
        assertEquals(10, db.erasurePage(false, NEVER, 0, 10).erasures().size());
        assertEquals(
                10,
                db.erasurePage(false, NEVER, erased.get(erased.size() - 500), 10)
                        .erasures()
                        .size());
        assertEquals(
                1,
                db.erasurePage(true, db.snapshot().sequence() - 1, 0, 10)
                        .erasures()
                        .size());
        return pages.hits() + pages.misses() - before;
    }
}
