package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.errorprone.annotations.FormatMethod;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.server.http.fixtures.RunningServer;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Prints what a proved table costs. {@code -Dblockdb.proved.entries} sets its size. */
@Tag("soak")
class ProvedSpeedTest {
    private static final TableName PROVED = TableName.of("proved");
    private static final TableName PLAIN = TableName.of("plain");
    private static final long ENTRIES = Long.getLong("blockdb.proved.entries", 1_000_000);
    private static final long MILLIS = Long.getLong("blockdb.proved.millis", 2_000);
    private static final int WARM_ROUNDS = 2;
    private static final int ROUNDS = 11;
    private static final byte[] VALUE = new byte[100];

    private final AtomicLong fresh = new AtomicLong(ENTRIES);

    @TempDir
    private Path temp;

    private interface Work {
        void run() throws IOException;
    }

    /** 16 random hex digits. */
    private static byte[] key(long number) {
        return MerkleTree.leafHash(ByteBuffer.allocate(8).putLong(number).array())
                .toString()
                .substring(0, 16)
                .getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] anyKey() {
        return key(ThreadLocalRandom.current().nextLong(ENTRIES));
    }

    @FormatMethod
    private static void print(String format, Object... figures) {
        System.out.println(String.format(Locale.ROOT, format, figures));
    }

    private static long processorNanos() {
        return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                .getProcessCpuTime();
    }

    /** What this process has written; 0 if the system does not say. */
    private static long writtenBytes() throws IOException {
        Path io = Path.of("/proc/self/io");
        return !Files.exists(io)
                ? 0
                : Files.readAllLines(io).stream()
                        .filter(line -> line.startsWith("wchar: "))
                        .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
                        .sum();
    }

    private static double perSecond(int threads, Work work) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            long end = System.nanoTime() + MILLIS * 1_000_000;
            List<Callable<Long>> loops = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                loops.add(() -> {
                    long count = 0;
                    for (; System.nanoTime() - end < 0; count++) {
                        work.run();
                    }
                    return count;
                });
            }
            long sum = 0;
            for (Future<Long> count : pool.invokeAll(loops)) {
                sum += count.get();
            }
            return sum * 1000.0 / MILLIS;
        } finally {
            pool.shutdown();
        }
    }

    @Test
    void measure() throws Exception {
        Path large = temp.resolve("large");
        try (BlockDb db = BlockDb.open(large, Options.defaults().withWalSyncIntervalMillis(1000))) {
            db.createTable(PROVED, TablePolicy.VERSIONED, false);
            for (long i = 0; i < ENTRIES; ) {
                WriteBatch batch = new WriteBatch();
                for (long end = Math.min(ENTRIES, i + 100); i < end; i++) {
                    batch.put(PROVED, key(i), VALUE);
                }
                db.write(batch);
            }
        }
        try (BlockDb db = BlockDb.open(large, Options.defaults())) {
            build(db);
            prove(db);
        }
        overHttp(large);
        puts();
    }

    private static void build(BlockDb db) throws IOException {
        long nanos = processorNanos();
        long bytes = writtenBytes();
        db.provedTables().set(PROVED, true, "");
        db.provedTables().build(PROVED, (done, total) -> {});
        print(
                "%,d entries: %.1f microseconds of the whole process and %d bytes written for each",
                ENTRIES, (processorNanos() - nanos) / 1000.0 / ENTRIES, (writtenBytes() - bytes) / ENTRIES);
    }

    private void prove(BlockDb db) throws Exception {
        StateProof proof = db.provedTables().prove(StateQuestion.key(PROVED, anyKey()), 1);
        assertEquals(1, proof.entries().size());
        print(
                "a key's proof: %,d bytes of JSON, %.3f ms",
                proof.toJson().length(),
                1000 / perSecond(1, () -> db.provedTables().prove(StateQuestion.key(PROVED, anyKey()), 1)));
        long longest = 0;
        for (int i = 0; i < 3; i++) {
            byte[] key = key(fresh.incrementAndGet());
            db.put(PROVED, key, VALUE);
            long begin = System.nanoTime();
            assertEquals(
                    1,
                    db.provedTables()
                            .prove(StateQuestion.key(PROVED, key), 1)
                            .entries()
                            .size());
            longest = Math.max(longest, System.nanoTime() - begin);
        }
        print("a proof of a new write: at most %d ms", longest / 1_000_000);
    }

    private static void overHttp(Path directory) throws Exception {
        try (RunningServer server = new RunningServer(directory, Map.of())) {
            double[] rates = new double[2];
            // The first round only warms up.
            for (int i = 0; i < 4; i++) {
                String route = i % 2 == 0 ? "get/%s?receipt=true&" : "state/key/%s?";
                rates[i % 2] = perSecond(4, () -> {
                    String path = route.formatted(new String(anyKey(), StandardCharsets.US_ASCII)) + "table=proved";
                    try (InputStream in = URI.create("http://127.0.0.1:" + server.port() + "/api/v1/" + path)
                            .toURL()
                            .openStream()) {
                        in.readAllBytes();
                    }
                });
            }
            print(
                    "HTTP: %,.0f gets with a receipt a second, %,.0f proved gets: %.2f",
                    rates[0], rates[1], rates[1] / rates[0]);
        }
    }

    /** Three databases of the same size take turns. The ratios are taken within a round. */
    private void puts() throws Exception {
        try (BlockDb without = BlockDb.open(temp.resolve("without"), Options.defaults());
                BlockDb beside = withProvedTable("beside");
                BlockDb into = withProvedTable("into")) {
            double[][] figures = new double[3][ROUNDS];
            for (int round = -WARM_ROUNDS; round < ROUNDS; round++) {
                double plain = puts(without, PLAIN);
                figures[0][Math.max(0, round)] = plain;
                figures[1][Math.max(0, round)] = puts(beside, PLAIN) / plain;
                figures[2][Math.max(0, round)] = puts(into, PROVED) / plain;
            }
            print("synced puts of 64 threads a second: %s", spread("%,.0f", figures[0]));
            print("beside an idle proved table: %s", spread("%.2f", figures[1]));
            print("into a proved table: %s", spread("%.2f", figures[2]));
        }
    }

    private BlockDb withProvedTable(String name) throws IOException {
        BlockDb db = BlockDb.open(temp.resolve(name), Options.defaults());
        db.createTable(PROVED, TablePolicy.WRITE_ONCE, false);
        db.provedTables().set(PROVED, true, "");
        return db;
    }

    /** The background work that is left must not slow the next turn. */
    private double puts(BlockDb db, TableName table) throws Exception {
        double rate = perSecond(64, () -> db.put(table, key(fresh.incrementAndGet()), VALUE));
        if (db.provedTables().isProved(PROVED)) {
            db.provedTables().build(PROVED, (done, total) -> {});
        }
        return rate;
    }

    /** Lowest, median and highest. */
    private static String spread(String format, double[] figures) {
        Arrays.sort(figures);
        return DoubleStream.of(figures[0], figures[figures.length / 2], figures[figures.length - 1])
                .mapToObj(figure -> String.format(Locale.ROOT, format, figure))
                .collect(Collectors.joining(" to "));
    }
}
