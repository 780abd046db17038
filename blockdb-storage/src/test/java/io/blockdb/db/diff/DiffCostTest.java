package io.blockdb.db.diff;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a list of changes reads and holds. */
class DiffCostTest {
    private static final TableName TABLE = TableName.of("payments");
    private static final long DAY = 86_400_000_000L;

    private final AtomicLong clock = new AtomicLong(20_000 * DAY);

    @TempDir
    Path directory;

    private BlockDb open() throws IOException {
        BlockDb db = BlockDb.open(directory, options());
        db.createTable(TABLE, TablePolicy.VERSIONED, false);
        return db;
    }

    private Options options() {
        Environment real = Environment.system();
        return Options.defaults()
                .withWalSyncIntervalMillis(60_000)
                .withEnvironment(new Environment(real.fileSystem(), clock::get, real.randomness()));
    }

    private static byte[] key(int number) {
        return Integer.toString(100_000_000 + number).getBytes(UTF_8);
    }

    private static void write(BlockDb db, int count, IntFunction<byte[]> keys) throws IOException {
        for (int first = 0; first < count; first += 100) {
            WriteBatch batch = new WriteBatch();
            for (int i = first; i < Math.min(count, first + 100); i++) {
                batch.put(TABLE, keys.apply(i), ("{\"total\":" + i + ",\"currency\":\"EUR\"}").getBytes(UTF_8));
            }
            db.write(batch);
        }
    }

    private record Cost(long records, long examined, int pages) {}

    private static Cost diff(BlockDb db, long height, DiffQuery query) throws IOException {
        long begun = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        Cost cost = new Cost(0, 0, 0);
        byte[] next = null;
        do {
            DiffPage page = db.snapshot().diff(db.snapshotAt(height), query.after(next));
            long records = page.changes().size() + page.totals().count(RecordChange.Kind.CHANGED);
            cost = new Cost(cost.records + records, cost.examined + page.examined(), cost.pages + 1);
            next = page.next();
        } while (next != null);
        System.out.println(
                cost + ": " + (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - begun) / 1_000_000
                        + " ms of processor time");
        return cost;
    }

    @Test
    @Tag("gate")
    void theCostFollowsThePeriodOrTheRange() throws IOException {
        int entries = Sample.size("blockdb.diff.entries", 30_000, 100_000);
        int daily = entries / 365;
        long yesterday;
        try (BlockDb db = open()) {
            db.write(new WriteBatch().put(TABLE, key(entries), new byte[1], clock.get() + DAY / 2));
            write(db, entries, DiffCostTest::key);
            yesterday = db.snapshot().height();
            clock.addAndGet(DAY);
            write(db, daily, i -> key(i * 365));
        }
        try (BlockDb db = open()) {
            DiffQuery all = DiffQuery.of(TABLE).limit(Query.LIMIT_MAX);
            Cost first = diff(db, yesterday, all);
            Cost range = diff(db, 0, all.range(KeyRange.between(key(400), key(450))));
            Cost written = diff(db, yesterday, all.only(RecordChange.Kind.CHANGED));
            Cost second = diff(db, yesterday, all);
            Cost summed = diff(db, yesterday, all.totals("total"));

            assertEquals(new Cost(50, 50, 1), range);
            assertEquals(
                    List.of(daily, daily + 1, daily + 1, daily),
                    Stream.of(written, first, second, summed)
                            .map(cost -> (int) cost.records)
                            .toList());
            for (Cost cost : List.of(written, first, second, summed)) {
                assertTrue(cost.examined < 5L * daily * cost.pages, cost::toString);
            }
        }
    }

    @Test
    void aWriterAddsTheExpiriesToAnOlderManifest() throws IOException {
        long yesterday;
        try (BlockDb db = BlockDb.open(directory, options().withMemtableSizeLimit(16 << 10))) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            db.write(new WriteBatch().put(TABLE, key(1_000), new byte[1], clock.get() + DAY / 2));
            write(db, 1_000, DiffCostTest::key);
            yesterday = db.snapshot().height();
        }
        clock.addAndGet(DAY);
        FileSystem files = Environment.system().fileSystem();
        Path index = directory.resolve("index");
        IndexVersion version = Manifest.read(files, index);
        Manifest.write(files, index, version.afterFlush(List.of(), version.ledgerId(), version.reached()));

        try (BlockDb reader = BlockDb.open(directory, options().withReadOnly(true))) {
            assertEquals(new Cost(1, 1_001, 1), diff(reader, yesterday, DiffQuery.of(TABLE)));
        }
        try (BlockDb writer = open()) {
            await(
                    "an expiring entry",
                    () -> stateOf(writer.engine()).index().state().expiring(TABLE, 0, 0) != null);
        }
        try (BlockDb reader = BlockDb.open(directory, options().withReadOnly(true))) {
            Cost cost = diff(reader, yesterday, DiffQuery.of(TABLE));
            assertTrue(cost.records == 1 && cost.examined < 10, cost::toString);
        }
    }

    @Test
    void longKeysAndLargeValuesMakeMorePages() throws IOException {
        try (BlockDb db = open()) {
            write(db, 1_000, DiffCostTest::key);
            write(db, 50, i -> Arrays.copyOf(key(2_000 + i), 60_000));
            long height = db.snapshot().height();
            write(db, 50, i -> Arrays.copyOf(key(2_000 + i), 60_000));
            Cost counted = diff(db, height, DiffQuery.of(TABLE).totals(""));
            assertEquals(List.of(50L, 2), List.of(counted.records, counted.pages));

            for (int i = 0; i < 3; i++) {
                db.put(TABLE, key(i), new byte[1 << 20]);
            }
            Cost large = diff(db, height + 1, DiffQuery.of(TABLE));
            assertEquals(List.of(3L, 3), List.of(large.records, large.pages));
        }
    }
}
