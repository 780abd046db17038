package io.blockdb.db.erasure;

import static io.blockdb.db.fixtures.Ask.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasedException;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints how retention keeps up with 2,000 durable writes a second, in a table with a million live records and two
 * indexes of random fields. Then the clock leaps ahead, and it prints how fast a backlog is erased, with and without the writes.
 */
@Tag("soak")
class ErasureSpeedTest {
    private static final TableName VISITS = TableName.of("visits");
    private static final int LIVE = 1_000_000;
    private static final int WARM_UP_SECONDS = 15;
    private static final int SECONDS = 60;
    private static final int RATE = 2000;
    private static final long NANOS_BETWEEN_WRITES = TimeUnit.SECONDS.toNanos(1) / RATE;
    private static final Duration PERIOD = Duration.ofSeconds(LIVE / RATE);

    /** Only Linux has it. */
    private static final Path PROCESS_IO = Path.of("/proc/self/io");

    private final Random random = Seed.random();

    @TempDir
    private Path temp;

    /** The time of the database, which passes only as records are written. */
    private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

    private long written;

    /** What the process has done so far. */
    private record Reading(long nanos, long processorNanos, long bytes, long written, long overwritten) {}

    @Test
    void measure() throws IOException {
        Options options = Options.defaults().withClock(() -> now);
        try (BlockDb db = BlockDb.open(temp, options.withWalSyncIntervalMillis(1000))) {
            db.createTable(VISITS, TablePolicy.WRITE_ONCE, true);
            db.createIndex(VISITS, "by_user", "user", "");
            db.createIndex(VISITS, "by_page", "page", "");
            while (written < LIVE) {
                db.write(nextVisit()); // A block for each record is the most work for an erasure.
            }
            db.buildIndexes((done, total) -> {});
        }
        try (BlockDb db = BlockDb.open(temp, options)) {
            db.retention().eraseAfter(VISITS, PERIOD, "");
            System.out.printf(
                    Locale.ROOT,
                    "%d live records, indexes of %.0f MB, heap of %d MB%n",
                    LIVE,
                    db.indexes().stream().mapToLong(IndexInfo::bytes).sum() / 1e6,
                    Runtime.getRuntime().maxMemory() >> 20);
            Reading begin = read(db);
            for (int second = 0; second < WARM_UP_SECONDS; second++) {
                writeForASecond(db, begin);
            }
            begin = read(db);
            long behindMax = 0;
            for (int second = 0; second < SECONDS; second++) {
                writeForASecond(db, begin);
                behindMax = Math.max(behindMax, written - LIVE - overwritten(db));
            }
            print("steady", begin, read(db));
            System.out.printf(Locale.ROOT, "a due value stayed for at most %.1f s%n", (double) behindMax / RATE);

            int backlog = LIVE / 4;
            long target = written - LIVE + backlog;
            begin = read(db);
            now = now.plusSeconds(backlog / RATE);
            for (int second = 0; overwritten(db) < target; second++) {
                assertTrue(second < 3600, "the backlog is not erased");
                writeForASecond(db, begin);
            }
            print("backlog of " + backlog, begin, read(db));

            now = now.plus(PERIOD);
            begin = read(db);
            db.retention().eraseDue();
            await("all values are overwritten", () -> overwritten(db) == written);
            print("the rest, without writes", begin, read(db));
            assertEquals(0, db.indexes().stream().mapToLong(IndexInfo::bytes).sum());
        }
    }

    private WriteBatch nextVisit() {
        now = now.plusNanos(NANOS_BETWEEN_WRITES);
        String value = "{\"user\":\"u" + Long.toHexString(random.nextLong()) + "\",\"page\":\"/p/"
                + random.nextInt(100_000) + "\",\"agent\":\"" + "browser ".repeat(16) + "\"}";
        return new WriteBatch().put(VISITS, key(written++), bytes(value));
    }

    private static byte[] key(long number) {
        return bytes("visit-" + (1_000_000_000 + number));
    }

    /** Sends each write at its time, as independent clients do. So writes that were held up are made up for. */
    private void writeForASecond(BlockDb db, Reading begin) throws IOException {
        List<CompletableFuture<Commit>> writes = new ArrayList<>();
        for (int i = 0; i < RATE; i++) {
            LockSupport.parkNanos(begin.nanos + (written - begin.written) * NANOS_BETWEEN_WRITES - System.nanoTime());
            writes.add(db.writeAsync(nextVisit()));
        }
        writes.forEach(CompletableFuture::join);
    }

    /** How many values are gone from the disk, at least. Values are erased in the order of their keys. */
    private long overwritten(BlockDb db) throws IOException {
        long low = 0;
        for (long high = written; low < high; ) {
            long middle = (low + high) / 2;
            try {
                db.get(VISITS, key(middle));
                high = middle;
            } catch (ErasedException e) {
                low = middle + 1;
            }
        }
        return low - db.engine().pendingErasures();
    }

    private Reading read(BlockDb db) throws IOException {
        long bytes = Files.exists(PROCESS_IO)
                ? Long.parseLong(Files.readAllLines(PROCESS_IO).get(1).replace("wchar: ", ""))
                : 0;
        Duration processor = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
        return new Reading(System.nanoTime(), processor.toNanos(), bytes, written, overwritten(db));
    }

    private static void print(String phase, Reading begin, Reading end) {
        double seconds = (end.nanos - begin.nanos) / 1e9;
        System.out.printf(
                Locale.ROOT,
                "%s: %.0f s, %.0f writes and %.0f erasures a second, %.2f processors, %.1f MB written a second%n",
                phase,
                seconds,
                (end.written - begin.written) / seconds,
                (end.overwritten - begin.overwritten) / seconds,
                (end.processorNanos - begin.processorNanos) / 1e9 / seconds,
                (end.bytes - begin.bytes) / 1e6 / seconds);
    }
}
