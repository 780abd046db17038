package io.blockdb.bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bench.engine.EnginePart;
import io.blockdb.bench.engine.LongPart;
import io.blockdb.bench.engine.Workload;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import io.blockdb.bench.run.Timeline.Point;
import io.blockdb.bench.servers.ForwardingPart;
import io.blockdb.bench.servers.LongClusterPart;
import io.blockdb.bench.servers.ServersPart;
import io.blockdb.bench.servers.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Fills copies of the real pages. */
class ReportTest {
    private static final List<String> PAGES = List.of(
            "README.md",
            "internals/performance.md",
            "operate/shards.md",
            "internals/performance/long.md",
            "internals/performance/engine.md",
            "internals/performance/disk.md",
            "internals/performance/server.md",
            "internals/performance/cluster.md",
            "internals/performance/proofs.md",
            "internals/performance/verified.md");

    private final Results engine = Results.empty();

    @TempDir
    private Path directory;

    @BeforeEach
    void copyPages() throws IOException {
        for (String page : PAGES) {
            Files.createDirectories(directory.resolve(page).getParent());
            Files.copy(Path.of(page.equals("README.md") ? ".." : "../docs", page), directory.resolve(page));
        }
    }

    private void add(Workload workload, String system, Figure figure, double... rounds) {
        for (int i = 0; i < rounds.length; i++) {
            engine.samples()
                    .add(new Sample(
                            EnginePart.SMALL_VALUES, workload.title(), system, i + 1, Map.of(figure, rounds[i])));
        }
    }

    /** Returns all pages. */
    private String report() throws IOException {
        engine.write(directory.resolve("engine.json"));
        assertEquals(
                0,
                new CommandLine(new Report())
                        .execute(
                                "--results=" + directory,
                                "--docs=" + directory,
                                "--readme=" + directory.resolve("README.md")));
        StringBuilder all = new StringBuilder();
        for (String page : PAGES) {
            all.append(Files.readString(directory.resolve(page)));
        }
        return all.toString();
    }

    @Test
    void aRatioIsTheQuotientOfItsRowAndAShorterTimeIsAGain() throws IOException {
        add(Workload.READRANDOM, "BlockDB", Figure.PER_SECOND, 1000, 2000, 9000, 5000);
        add(Workload.READRANDOM, "RocksDB", Figure.PER_SECOND, 4000, 4000, 3000);
        add(Workload.OPENCRASHED, "BlockDB", Figure.MICROS, 500_000);
        add(Workload.OPENCRASHED, "RocksDB", Figure.MICROS, 2_000_000);
        engine.facts().put("commit", "abc");
        engine.gaps().add("the scan: $1\nfailed");

        String pages = report();

        assertTrue(pages.contains("| gets | 3,500 | 4,000 | 0.88 (0.25–3.00) |\n"), pages);
        assertTrue(pages.contains("| open after kill -9 | 500 ms | 2 s | 4.00 |\n"), pages);
        assertTrue(pages.contains("Not measured: `the scan: $1 failed`"), pages);
        String chart = Files.readString(directory.resolve("internals/performance/summary.svg"));
        assertTrue(chart.contains("<rect class='loss'") && !chart.contains("<rect class='gain'"), chart);
        assertEquals(pages, report(), "a second report changes nothing");
    }

    @Test
    void theDefaultTableIsComparedWithEachConfigurationOfRocksDb() throws IOException {
        save(
                "long-load",
                "new",
                load(LongPart.ROCKSDB_ZSTD, 100),
                load(LongPart.ROCKSDB, 600),
                load(LongPart.ROCKSDB_LOOKUPS, 200),
                load(LongPart.WRITE_ONCE, 300));

        String pages = report();

        assertTrue(
                pages.contains("| puts in batches of 1,000 | 300 | 600 | 0.50 | 200 | 1.50 | 100 | 3.00 |\n"), pages);
    }

    @Test
    void eachMainFigureIsComparedWithItsOwnVariantOfTheBaseline() throws IOException {
        save(
                "long-load",
                "new",
                load("baseline 1", 500),
                load("BlockDB, default table", 300),
                load("baseline 1, default table", 200));
        save(
                "cluster",
                "new",
                puts("baseline 1, HTTP", 100),
                puts("baseline 1, GRPC", 800),
                puts(ServersPart.GRPC, 400));
        save(
                "long-cluster",
                "new",
                fixedRate(ServersPart.BESIDE_ETCD, "BlockDB", 2e3, Figure.FAILED, 0),
                fixedRate(ServersPart.BESIDE_ETCD, "baseline 1", 8e3, Figure.FAILED, 0));

        report();

        String compared = Files.readString(directory.resolve("baseline.md"));
        for (String line : List.of(
                "into the default table | 300 | 200 | 1.50 |",
                "| three members: puts a second | 400 | 800 | 0.50 |",
                "| three members: latency of a put, p99 | 2 ms | 8 ms | 4.00 |")) {
            assertTrue(compared.contains(line + "\n"), line);
        }

        for (String part : List.of("long-load", "cluster", "long-cluster")) {
            save(part, "without a baseline");
        }
        report();
        assertFalse(Files.exists(directory.resolve("baseline.md")));
    }

    private static Sample puts(String system, double rate) {
        return new Sample(ServersPart.BESIDE_ETCD, Step.PUT_64.title(), system, 1, Map.of(Figure.PER_SECOND, rate));
    }

    private static Sample load(String system, double rate) {
        return new Sample(LongPart.GROUP, LongPart.LOAD, system, 1, Map.of(Figure.PER_SECOND, rate));
    }

    @Test
    void theLongRunFillsTheReadmeAndThePlots() throws IOException {
        List<Point> stall = List.of(new Point(600, 1000), new Point(0, 0), new Point(300, 1_000_000));
        String group = LongPart.GROUP;
        save(
                "long-engine",
                "new",
                new Sample(group, LongPart.LOAD, "BlockDB", 1, Map.of(Figure.PER_SECOND, 300.0), stall),
                new Sample(group, LongPart.LOAD, "RocksDB", 1, Map.of(Figure.PER_SECOND, 150.0)),
                new Sample(group, LongPart.LOAD, "baseline 1", 1, Map.of(Figure.PER_SECOND, 100.0)));
        save(
                "long-load",
                "new",
                load("BlockDB, default table", 225),
                load("RocksDB", 150),
                new Sample(group, LongPart.SPACE, "BlockDB, default table", 1, Map.of(Figure.BYTES, 200.0)),
                new Sample(group, LongPart.SPACE, "RocksDB", 1, Map.of(Figure.BYTES, 100.0)));
        save(
                "long-cluster",
                "new",
                fixedRate(ServersPart.BESIDE_ETCD, "BlockDB", 4e3, Figure.FAILED, 0),
                new Sample(
                        ServersPart.BESIDE_ETCD,
                        LongClusterPart.PUTS,
                        "etcd",
                        1,
                        Map.of(
                                Figure.P99_MICROS,
                                1e3,
                                Figure.P999_MICROS,
                                2e3,
                                Figure.MAX_MICROS,
                                3e3,
                                Figure.FAILED,
                                4.0)));

        assertTrue(report().contains("| puts in batches of 1,000 | 300 | 150 | 2.00 |\n"));

        String readme = Files.readString(directory.resolve("README.md"));
        assertTrue(readme.contains("unsynced batches | 225 | RocksDB with LZ4: 150 | 1.50 |\n"), readme);
        assertTrue(readme.contains("after compression | 200 | RocksDB with LZ4: 100 | 0.50 |\n"), readme);
        assertTrue(readme.contains("with TLS | 4 ms | etcd: 1 ms | 0.25 |\n\nMeasured at commit new"), readme);
        String plot = Files.readString(directory.resolve("internals/performance/long-engine.svg"));
        assertTrue(plot.contains("'186.7,90.0 298.3,220.0 410.0,155.0'"), "the rate falls to 0: " + plot);
        assertTrue(plot.contains("'606.7,220.0 830.0,122.5'"), "an empty second has no latency: " + plot);
    }

    @Test
    void theReadmeGivesTheRangeOfTheClustersPutsAsQuotientsOfItsColumns() throws IOException {
        List<Sample> samples = new ArrayList<>();
        Map<Step, Double> factors = Map.of(Step.PUT_ALONE, 1.0, Step.PUT_16, 0.5, Step.PUT_64, 2.0, Step.PUT_256, 3.0);
        // The medians are equal at a factor of 1, but the median of the rounds' ratios is 2.
        double[] own = {100, 200, 400};
        double[] etcd = {400, 100, 200};
        factors.forEach((step, factor) -> {
            for (int i = 0; i < own.length; i++) {
                samples.add(puts(step, ServersPart.GRPC, i + 1, factor * own[i]));
                samples.add(puts(step, ServersPart.ETCD, i + 1, etcd[i]));
            }
        });
        save("cluster", "new", samples.toArray(Sample[]::new));

        report();

        String readme = Files.readString(directory.resolve("README.md"));
        assertTrue(readme.contains("worst of four loads (puts, 16 connections) | 100 | etcd: 200 | 0.50 |"), readme);
        assertTrue(readme.contains("best of them (puts, 256 connections) | 600 | etcd: 200 | 3.00 |"), readme);
    }

    private static Sample puts(Step step, String system, int round, double rate) {
        return new Sample(ServersPart.BESIDE_ETCD, step.title(), system, round, Map.of(Figure.PER_SECOND, rate));
    }

    private static Sample fixedRate(String group, String system, double p99, Figure other, double value) {
        return new Sample(group, LongClusterPart.PUTS, system, 1, Map.of(Figure.P99_MICROS, p99, other, value));
    }

    @Test
    void aBaselineIsInTheRawTablesButOnNoPage() throws IOException {
        save(
                "long-cluster",
                "new",
                fixedRate(ServersPart.WARM_UP, "BlockDB", 1e5, Figure.COMPILER_SHARE, 0.4),
                fixedRate(ServersPart.BESIDE_ETCD, "BlockDB", 2e3, Figure.MEMBERS_CPU_MICROS, 900),
                fixedRate(ServersPart.BESIDE_ETCD, "etcd", 1e3, Figure.MEMBERS_CPU_MICROS, 600),
                fixedRate(ServersPart.BESIDE_ETCD, "baseline 1", 8e3, Figure.MEMBERS_CPU_MICROS, 1800),
                fixedRate(LongClusterPart.RESTART, "BlockDB", 5e5, Figure.MICROS, 2e7),
                fixedRate(LongClusterPart.RESTART, "baseline 1", 1e6, Figure.FAILED, 7));
        save(
                "cluster",
                "new",
                new Sample(
                        ServersPart.WARM_UP,
                        "three members of the baseline",
                        "BlockDB",
                        1,
                        Map.of(Figure.MICROS, 1.0)));

        String pages = report();

        for (String line : List.of(
                "| BlockDB | – | – | 100 ms | – | – | – | – | 40 % |",
                "| BlockDB | – | – | 500 ms | – | – | – | 20 s |",
                "| p99 | 2 ms | 1 ms | 0.50 |",
                "| processor time for a put | 900 µs | 600 µs | 0.67 |",
                "| p99 during a rolling restart | 500 ms | – | – |")) {
            assertTrue(pages.contains(line + "\n"), line);
        }
        assertFalse(pages.contains("baseline 1") || pages.contains("members of the baseline"), pages);
        assertTrue(Files.readString(directory.resolve("long-cluster.md")).contains("baseline 1"));
    }

    private static Sample spread(String row, String system, double leader, double follower) {
        return new Sample(
                ForwardingPart.SPREAD,
                row,
                system,
                1,
                Map.of(
                        Figure.CPU_MICROS, leader,
                        Figure.FOLLOWER_CPU_MICROS, follower,
                        Figure.MEMBERS_CPU_MICROS, leader + 2 * follower));
    }

    @Test
    void shardsAddSpeedOnceEachMachineHasLessWorkThanTheBusiestMemberOfOneLedger() throws IOException {
        save("cluster", "old");
        save(
                "forwarding",
                "new",
                spread(ForwardingPart.PUTS, ServersPart.GRPC, 100, 50),
                spread(ForwardingPart.PUTS, ForwardingPart.FOUR_SHARDS, 200, 150),
                spread(ForwardingPart.TRANSACTIONS, ServersPart.GRPC, 40, 80),
                spread(ForwardingPart.TRANSACTIONS, ForwardingPart.FOUR_SHARDS, 300, 300));

        String pages = report();

        assertTrue(pages.contains("| puts | 2.50 | 100 µs | 6 |\n| transactions | 4.50 | 80 µs | 12 |\n"), pages);
        assertTrue(pages.contains("at least 6 machines for puts, and at least 12 for transactions"), pages);
        assertTrue(pages.contains("commit new on host new, JDK 17 (spread puts), and at commit old"), pages);
    }

    @Test
    void aTableNamesTheRunOfEachOfItsParts() throws IOException {
        save("verified", "a");
        save("server", "b");
        save("cluster", "c");

        String pages = report();

        assertTrue(
                pages.contains(
                        "TLS | – | etcd: – | – |\n\nMeasured at commit b on host b, JDK 17 (one server), and at commit a on host a,"
                                + " JDK 17 (proofs), and at commit c on host c, JDK 17 (puts to three members).\n"),
                pages);
        assertTrue(
                pages.contains("\nMeasured at commit b on host b, JDK 17 (one server),"
                        + " and at commit c on host c, JDK 17 (three members).\n"),
                pages);
    }

    private void save(String part, String commit, Sample... samples) throws IOException {
        new Results(Map.of("commit", commit, "machine", "host " + commit, "JDK", "17"), List.of(), List.of(samples))
                .write(directory.resolve(part + ".json"));
    }

    @Test
    void everyTableHasItsPlaceOnAPage() throws IOException {
        Map<String, String> tables = Tables.of(engine, engine, engine, engine, engine, engine);
        tables.putAll(new ForwardingTables(engine).tables());
        tables.putAll(Tables.ofCompressed(engine));
        tables.putAll(new DiskTables(engine).tables());
        tables.putAll(new LongTables(engine, engine, engine).tables());
        ReadmeTable main = new ReadmeTable(engine, engine, engine, engine, engine, engine);
        tables.put(ReadmeTable.NAME, main.text());
        assertEquals(
                tables.keySet(),
                Pattern.compile("<!-- table (\\S+) -->\n\n[^<]+\n<!-- end -->")
                        .matcher(report())
                        .results()
                        .map(marked -> marked.group(1))
                        .collect(Collectors.toSet()));
    }
}
