package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a search costs, with long queries, long values, arrays and a long history. */
public class SearchCostTest {
    private static final TableName TABLE = TableName.of("t");
    private static final Query ALL = Query.of(TABLE);

    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private BlockDb db;

    @BeforeEach
    void open() throws IOException {
        Options options = Options.defaults()
                .withEnvironment(new Environment(new MemoryFileSystem(), clock::get, new Random(1)::nextBytes))
                .withMemtableSizeLimit(1 << 20)
                .withInlineValueLimit(128)
                .withDiskReserve(0);
        db = BlockDb.open(Workload.ROOT, options);
        db.createTable(TABLE, TablePolicy.VERSIONED, false);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private void put(String prefix, int keys, IntFunction<String> value) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < keys; i++) {
            batch.put(TABLE, Ask.bytes(prefix + i), Ask.bytes(value.apply(i)));
        }
        db.write(batch);
    }

    private void index(String fields) throws IOException {
        db.createIndex(TABLE, "i", fields, "");
        db.buildIndexes((done, total) -> {});
    }

    /** Writes revisions of 100 keys, whose field {@code n} counts up. */
    private void update(int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            String value = "{\"n\":" + round + "}";
            put("k", 100, i -> value);
        }
    }

    public static String numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).collect(Collectors.joining(",", "[", "]"));
    }

    private static List<String> keys(Hits hits) {
        return hits.hits().stream().map(hit -> new String(hit.key(), UTF_8)).toList();
    }

    private static List<String> pages(Snapshot snapshot, Query query) throws IOException {
        List<String> found = new ArrayList<>();
        for (Hits page = snapshot.search(query); ; ) {
            found.addAll(keys(page));
            if (page.complete()) {
                return found;
            }
            page = snapshot.search(
                    query.after(page.hits().get(page.hits().size() - 1).position()));
        }
    }

    /** How often a search asks whether it goes on. It does so after equal amounts of work. */
    private int calls(Query query, String first) throws IOException {
        AtomicInteger calls = new AtomicInteger();
        Hits hits = db.snapshot().search(query, calls::incrementAndGet);
        assertEquals(List.of(first), keys(hits));
        assertEquals("i", hits.index());
        return calls.get();
    }

    @Test
    void aSmallTableIsReadInsteadOfItsLongHistory() throws IOException {
        update(150);
        index("n");
        Hits hits = db.snapshot().search(ALL.order("n").limit(1).scanMax(100));
        assertEquals(List.of("k0"), keys(hits));
        assertNull(hits.index());
    }

    @Test
    @Tag("gate")
    void oldRevisionsArePassedOnlyOnce() throws IOException {
        put("other", 4000, i -> "{}");
        update(250);
        index("n");
        Snapshot early = db.snapshotAtSequence(db.snapshot().sequence() - 10_050);
        Query oldest = ALL.order("n").limit(1).scanMax(5);
        assertTrue(calls(oldest, "k0") > 2);
        assertEquals(1, calls(oldest, "k0"));
        assertEquals(100, early.search(ALL.where("n < 200").counting()).count());
        put("new", 1, i -> "{\"n\":70}");
        assertEquals(1, calls(oldest, "new0"));
    }

    /** Whatever was remembered about old revisions, now and in the past, and whether entries come in memory or in files. */
    @Test
    @Tag("gate")
    void rememberedRangesHideNothing() throws IOException {
        Random random = Seed.random();
        index("n");
        List<Snapshot> snapshots = new ArrayList<>();
        for (int round = 0; round < 40; round++) {
            int now = round;
            int elements = random.nextInt(8) == 0 ? 15 : 1;
            WriteBatch batch = new WriteBatch();
            for (int i = random.nextInt(3); i < 150; i++) {
                int first = 100 * (random.nextInt(100) == 0 ? random.nextInt(now + 1) : now);
                long expiresAt = random.nextInt(4) == 0 ? clock.get() + 1 + random.nextInt(2000) : 0;
                batch.put(
                        TABLE,
                        Ask.bytes("k" + i),
                        Ask.bytes("{\"n\":" + numbers(first, first + elements) + "}"),
                        expiresAt);
            }
            db.write(batch);
            snapshots.add(db.snapshot());
            clock.addAndGet(1000);
            Snapshot past = snapshots.get(random.nextInt(snapshots.size()));
            for (Snapshot snapshot : List.of(db.snapshot(), past, db.snapshot().withExpired())) {
                Query query = ALL.where("n >= " + random.nextInt(100 * now + 1)).order("n");
                assertEquals(matching(snapshot, query), pages(snapshot, query.limit(60)), query.where());
            }
        }
    }

    private static List<String> matching(Snapshot snapshot, Query query) throws IOException {
        List<Hits.Hit> hits = new ArrayList<>();
        try (Cursor cursor = snapshot.cursor(TABLE, KeyRange.all())) {
            while (cursor.next()) {
                Hits.Hit hit = query.match(cursor.revision());
                if (hit != null) {
                    hits.add(hit);
                }
            }
        }
        hits.sort((a, b) -> Arrays.compareUnsigned(a.position(), b.position()));
        return keys(new Hits(hits, hits.size(), true, 0, null));
    }

    @Test
    void aRangeReadsEachArrayOnce() throws IOException {
        put("k", 5, i -> "{\"a\":" + numbers(0, 30) + ",\"b\":" + numbers(0, 30) + "}");
        index("a, b");
        Query range = ALL.where("a >= 3").scanMax(5);
        for (Query query : List.of(
                range, range.counting(), range.where("a >= 3 and b > 20").order("a, b"))) {
            AtomicInteger reads = new AtomicInteger();
            Hits hits =
                    db.snapshot().announcing(length -> reads.incrementAndGet()).search(query);
            assertEquals(5, hits.count());
            assertEquals("i", hits.index());
            assertTrue(reads.get() <= 10, () -> reads + " values were read");
        }
    }

    @Test
    @Tag("gate")
    void theTableContinuesInTheOrderOfTheIndex() throws IOException {
        put("k", 20, i -> "{\"a\":" + numbers(i == 0 ? 5000 : 30 - i, i == 0 ? 5001 : 930) + "}");
        index("a");
        Query query = ALL.where("a >= 0").limit(7);
        List<String> expected =
                IntStream.range(0, 20).mapToObj(i -> "k" + (19 - i)).toList();
        assertEquals(expected, pages(db.snapshot(), query));
        byte[] position = db.snapshot().search(query.limit(15)).hits().get(14).position();
        assertNull(db.snapshot().search(query.after(position)).index());
    }

    @Test
    void theLimitOfAnIndexDoesNotEndASearchThatTheTableAnswers() throws IOException {
        put("k", 50, i -> "{\"a\":" + -i + ",\"b\":" + i + "}");
        index("a");
        assertEquals(
                List.of("k0"),
                keys(db.snapshot().search(ALL.where("a <= 0 and b < 2").limit(1).scanMax(5))));
    }

    @Test
    void aFieldCountsOnceInAnOrder() throws IOException {
        put("k", 3, i -> "{\"a\":" + i + "}");
        Hits once = db.snapshot().search(ALL.order("a"));
        Hits often = db.snapshot().search(ALL.order("a" + ", a:desc".repeat(2000)));
        assertEquals(keys(once), keys(often));
        assertEquals(once.hits().get(0).position().length, often.hits().get(0).position().length);
    }

    @Test
    void longQueriesAreRefused() {
        assertEquals(
                "expected at most 2048 names of fields and values of lists, found more at character 4097",
                assertThrows(IllegalArgumentException.class, () -> ALL.order("a,".repeat(30_000) + "a"))
                        .getMessage());
        assertThrows(IllegalArgumentException.class, () -> ALL.where("a.".repeat(30_000) + "a = 1"));
        assertThrows(IllegalArgumentException.class, () -> ALL.where("a = 1 and ".repeat(30_000) + "a = 1"));
        assertThrows(IllegalArgumentException.class, () -> ALL.where("a = " + "7".repeat(200_000)));
    }

    @Test
    @Tag("gate")
    void pagesOfLongKeysAndFieldsAreShorter() throws IOException {
        String prefix = "k".repeat(50_000);
        put(prefix, 50, i -> "{\"a\":\"" + "x".repeat(i % 7 * 20_000) + "\"}");
        for (Query query : List.of(ALL, ALL.order("a:desc"))) {
            assertFalse(db.snapshot().search(query).complete());
            List<String> found = pages(db.snapshot(), query);
            assertTrue(matching(db.snapshot(), query).equals(found));
        }
    }

    @Test
    void theCallerEndsASearchInsideOneValue() throws IOException {
        put("k", 1, i -> "{\"a\":" + numbers(0, 50_000) + "}");
        for (int round = 0; round < 2; round++) {
            AtomicInteger calls = new AtomicInteger();
            CancellationException stop = new CancellationException();
            Runnable goingOn = () -> {
                if (calls.incrementAndGet() == 4) {
                    throw stop;
                }
            };
            assertSame(
                    stop,
                    assertThrows(
                            CancellationException.class, () -> db.snapshot().search(ALL.where("a < 0"), goingOn)));
            index("a");
        }
    }
}
