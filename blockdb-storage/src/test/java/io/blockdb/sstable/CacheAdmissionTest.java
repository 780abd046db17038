package io.blockdb.sstable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads of a file that is much larger than the cache, which is full. */
final class CacheAdmissionTest {
    private static final Path FILE = Path.of("/1.sst");
    private static final int KEYS = 20_000;
    /** Keys that are this far apart are in different pages. */
    private static final int STRIDE = 20;

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final PageCache pages = new PageCache(600_000);
    private Sstable table;

    @BeforeEach
    void fillTheCache() throws IOException {
        try (SstableWriter writer = new SstableWriter(files, FILE, 1, SstableOptions.DEFAULT)) {
            for (int i = 0; i < KEYS; i++) {
                byte[] value = value(i).getBytes(UTF_8);
                writer.add(key(i), 0, key(i).length, i, value, 0, value.length);
            }
            writer.finish();
        }
        table = Sstable.open(files, FILE, 1, pages);
        read(0, KEYS / 4);
    }

    @AfterEach
    void close() {
        table.close();
    }

    @Test
    void aPageThatIsReadOftenEntersAndOutlastsManyThatAreReadOnce() throws IOException {
        for (int i = 0; i < 1000; i++) {
            read(KEYS - 1, KEYS);
        }
        read(KEYS / 4, KEYS - STRIDE);
        long misses = pages.misses();
        read(KEYS - 1, KEYS);
        assertEquals(misses, pages.misses());
    }

    @Test
    void laterReadsChangeNoValueThatWasReturned() throws IOException {
        List<IndexHit> hits = read(0, KEYS);
        try (EntryCursor cursor = table.cursor(TableName.DEFAULT)) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                hits.add(new IndexHit(
                        cursor.sequence(), cursor.valueArray(), cursor.valueOffset(), cursor.valueLength()));
            }
        }
        assertEquals(KEYS / STRIDE + KEYS, hits.size());
        for (IndexHit hit : hits) {
            assertEquals(value(hit.sequence()), new String(hit.array(), hit.offset(), hit.length(), UTF_8));
        }
    }

    @Test
    @Tag("gate")
    void aFilterThatIsNotCachedHidesNoKey() throws IOException {
        int[] numbers = IntStream.range(0, 2 * KEYS).toArray();
        long[] hashes =
                IntStream.of(numbers).mapToLong(i -> Sstable.filterHash(key(i))).toArray();
        boolean[] possible = new boolean[numbers.length];
        try (Sstable uncached = Sstable.open(files, FILE, 1, new PageCache(0))) {
            uncached.markPossible(hashes, numbers, possible);
        }
        assertTrue(IntStream.range(0, KEYS).allMatch(i -> possible[i]));
        assertTrue(IntStream.range(KEYS, 2 * KEYS).filter(i -> possible[i]).count() < KEYS / 100);
    }

    private List<IndexHit> read(int from, int to) throws IOException {
        List<IndexHit> hits = new ArrayList<>();
        for (int i = from; i < to; i += STRIDE) {
            hits.add(table.get(key(i), Long.MAX_VALUE));
        }
        return hits;
    }

    private static byte[] key(int number) {
        return TableName.DEFAULT.indexKey(Integer.toString(100_000 + number).getBytes(UTF_8));
    }

    private static String value(long number) {
        return number + "x".repeat(250);
    }
}
