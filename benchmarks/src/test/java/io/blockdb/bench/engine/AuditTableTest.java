package io.blockdb.bench.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuditTableTest {
    private static final int CALLS = 2_000;

    private final AuditTable table = new AuditTable(AuditTable.BATCH);
    private final Map<String, Integer> calls = new HashMap<>();
    private boolean losesPuts;

    @TempDir
    private Path directory;

    /** A loaded engine whose calls are counted. */
    private RangeEngine open(EngineKind kind) throws Exception {
        Engine real = kind.open(directory, EngineSettings.of(AuditRecords.VALUE_BYTES_MAX, 8 << 20));
        table.loadBatch(real);
        return (RangeEngine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RangeEngine.class}, (proxy, method, arguments) -> {
                    calls.merge(method.getName(), 1, Integer::sum);
                    return losesPuts && method.getName().equals("put") ? null : method.invoke(real, arguments);
                });
    }

    private void run(RangeEngine engine, Mix mix) throws Exception {
        for (int i = 0; i < CALLS; i++) {
            table.next(engine, mix);
        }
    }

    @ParameterizedTest
    @CsvSource({"BLOCKDB,A,get,0.5", "ROCKSDB,B,get,0.95", "BLOCKDB,E,range,0.95", "ROCKSDB,E,range,0.95"})
    void aMixHasItsProportions(EngineKind kind, Mix mix, String read, double share) throws Exception {
        try (RangeEngine engine = open(kind)) {
            run(engine, mix);
        }
        assertEquals(share, calls.get(read) / (double) CALLS, 0.03);
        assertEquals(CALLS, calls.get(read) + calls.get("put"));
    }

    @Test
    void getsAndScansNoticeALostUpdate() throws Exception {
        try (RangeEngine engine = open(EngineKind.BLOCKDB)) {
            losesPuts = true;
            String get = assertThrows(IllegalStateException.class, () -> run(engine, Mix.A))
                    .getMessage();
            assertTrue(get.startsWith("the value of a get is wrong"), get);
            losesPuts = false;
            String scan = assertThrows(IllegalStateException.class, () -> run(engine, Mix.E))
                    .getMessage();
            assertTrue(scan.startsWith("a value of a scan is wrong"), scan);
        }
    }

    @Test
    void aRecordHasTheSizeThatTheManualNames() {
        IntStream sizes =
                IntStream.range(0, 1000).map(i -> AuditRecords.key(i).length + AuditRecords.value(i, (byte) 0).length);
        assertEquals(257, sizes.average().orElseThrow(), 1);
    }

    @Test
    void eachRankIsDrawnAsOftenAsZipfsLawSays() {
        int draws = 200_000;
        int[] drawn = new int[100];
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < draws; i++) {
            drawn[(int) new Zipfian(drawn.length).next(random)]++;
        }
        double sum = IntStream.rangeClosed(1, drawn.length)
                .mapToDouble(x -> Math.pow(x, -0.99))
                .sum();
        for (int rank = 0; rank < drawn.length; rank++) {
            double expected = draws * Math.pow(rank + 1, -0.99) / sum;
            assertEquals(expected, drawn[rank], 4 * Math.sqrt(expected), "rank " + rank);
        }
    }
}
