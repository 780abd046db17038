package io.blockdb.db.diff;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.LocalStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A page of activity costs about the same in a ledger of any length. */
class ActivityCostTest {
    private static final Instant START = Instant.parse("2025-01-01T00:00:00Z");
    private static final int DAYS = 100;
    private static final DiffQuery ALL = DiffQuery.of(TableName.DEFAULT).limit(100);

    @TempDir
    Path directory;

    @Test
    @Tag("full")
    void aRareAuthorIsFoundPageByPage() throws IOException {
        measure(300_000);
    }

    @Test
    @Tag("soak")
    void tenMillionEntries() throws IOException {
        measure(10_000_000);
    }

    /** Each key is written twice. A tenth of the entries have blocks of their own, and the others come 100 at a time. */
    private void fill(int entries) throws IOException {
        AtomicReference<Instant> clock = new AtomicReference<>(START);
        try (BlockDb db = BlockDb.open(
                directory, Options.defaults().withWalSyncIntervalMillis(60_000).withClock(clock::get))) {
            List<TableName> tables = Stream.of("a", "b").map(TableName::of).toList();
            for (TableName table : tables) {
                db.createTable(table, TablePolicy.VERSIONED, false);
            }
            for (int i = 0; i < entries; ) {
                clock.set(START.plusSeconds(86_400L * DAYS * i / entries));
                WriteBatch batch = new WriteBatch().onBehalfOf(i == 0 ? "rare" : "user" + i % 7, null);
                for (int end = i + (i % 1000 < 100 ? 1 : 100); i < end; i++) {
                    batch.put(
                            tables.get(i % 2),
                            ("k" + i % (entries / 2)).getBytes(UTF_8),
                            ("{\"amount\":" + i + "}").getBytes(UTF_8));
                }
                db.write(batch);
            }
        }
    }

    private static ReadPoint day(int number) {
        return ReadPoint.NOW.time((START.getEpochSecond() + 86_400L * number) * 1_000_000 - 1);
    }

    /** Counts the entries that the first page of a day reads, directly after an open, and prints the times. */
    private void measure(int entries) throws IOException {
        fill(entries);
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            StoreSnapshot now = new LocalStore(() -> db).moment(ReadPoint.NOW);
            long begin = System.nanoTime();
            ActivityPage first = now.activity(
                            new ActivityRequest(day(70), day(71), ActivityQuery.of(null, ALL), null), id -> true)
                    .page();
            long paged = System.nanoTime();
            assertEquals(100, first.rows().size());
            assertEquals(100, first.examined());
            assertEquals(entries / DAYS - 100, first.remaining());

            List<Integer> found = new ArrayList<>();
            String cursor = null;
            do {
                ActivityResult result = now.activity(
                        new ActivityRequest(null, ReadPoint.NOW, ActivityQuery.of(null, ALL.by("rare")), cursor),
                        id -> true);
                found.add(result.page().rows().size());
                cursor = result.cursor();
            } while (cursor != null);
            assertEquals(0, found.get(0));
            assertEquals(1, found.stream().mapToInt(Integer::intValue).sum());
            long millis = (paged - begin) / 1_000_000;
            System.out.printf(
                    "%,d entries: first page %d ms, rare author %d ms in %d pages%n",
                    entries, millis, (System.nanoTime() - paged) / 1_000_000, found.size());
        }
    }
}
