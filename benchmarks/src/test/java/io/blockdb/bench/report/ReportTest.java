package io.blockdb.bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bench.engine.EnginePart;
import io.blockdb.bench.engine.LongEnginePart;
import io.blockdb.bench.engine.Workload;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import io.blockdb.bench.run.Timeline.Point;
import io.blockdb.bench.servers.LongClusterPart;
import io.blockdb.bench.servers.ServersPart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
            "performance.md",
            "performance/long.md",
            "performance/engine.md",
            "performance/disk.md",
            "performance/server.md",
            "performance/cluster.md",
            "performance/proofs.md",
            "performance/verified.md");

    private final Results engine = Results.empty();

    @TempDir
    private Path directory;

    @BeforeEach
    void copyPages() throws IOException {
        Files.createDirectory(directory.resolve("performance"));
        for (String page : PAGES) {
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
    void ratiosAreTakenWithinARoundAndAShorterTimeIsAGain() throws IOException {
        add(Workload.READRANDOM, "BlockDB", Figure.PER_SECOND, 1000, 2000, 9000, 5000);
        add(Workload.READRANDOM, "RocksDB", Figure.PER_SECOND, 4000, 4000, 3000);
        add(Workload.OPENCRASHED, "BlockDB", Figure.MICROS, 500_000);
        add(Workload.OPENCRASHED, "RocksDB", Figure.MICROS, 2_000_000);
        engine.facts().put("commit", "abc");
        engine.gaps().add("the scan: $1\nfailed");

        String pages = report();

        assertTrue(pages.contains("| gets | 3,500 | 4,000 | 0.25–0.50–3.00 |\n"), pages);
        assertTrue(pages.contains("| open after kill -9 | 500 ms | 2 s | 4.00 |\n"), pages);
        assertTrue(pages.contains("Not measured: `the scan: $1 failed`"), pages);
        String chart = Files.readString(directory.resolve("performance/summary.svg"));
        assertTrue(chart.contains("<rect class='loss'") && !chart.contains("<rect class='gain'"), chart);
        assertEquals(pages, report(), "a second report changes nothing");
    }

    @Test
    void theDefaultTableIsComparedWithThatOfTheBaseline() throws IOException {
        save(
                "long-engine",
                "new",
                load("BlockDB", 600),
                load("RocksDB", 150),
                load("baseline 1", 500),
                load("BlockDB, default table", 300),
                load("baseline 1, default table", 200));

        String pages = report();

        assertTrue(pages.contains("| puts in batches of 1,000 | 300 | 150 | 200 | 2.00 | 1.50 |\n"), pages);
        assertTrue(pages.contains("| puts in batches of 1,000 | 600 | 150 | 300 | 500 | 4.00 | 1.20 |\n"), pages);
    }

    private static Sample load(String system, double rate) {
        return new Sample(LongEnginePart.GROUP, LongEnginePart.LOAD, system, 1, Map.of(Figure.PER_SECOND, rate));
    }

    @Test
    void theLongRunFillsTheReadmeAndThePlots() throws IOException {
        List<Point> stall = List.of(new Point(600, 1000), new Point(0, 0), new Point(300, 1_000_000));
        String group = LongEnginePart.GROUP;
        save(
                "long-engine",
                "new",
                new Sample(group, LongEnginePart.LOAD, "BlockDB", 1, Map.of(Figure.PER_SECOND, 300.0), stall),
                new Sample(group, LongEnginePart.LOAD, "RocksDB", 1, Map.of(Figure.PER_SECOND, 150.0)),
                new Sample(group, LongEnginePart.LOAD, "baseline 1", 1, Map.of(Figure.PER_SECOND, 100.0)),
                new Sample(group, LongEnginePart.SPACE, "BlockDB", 1, Map.of(Figure.BYTES, 200.0)),
                new Sample(group, LongEnginePart.SPACE, "RocksDB", 1, Map.of(Figure.BYTES, 100.0)));
        save(
                "long-cluster",
                "new",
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

        assertTrue(report().contains("| puts in batches of 1,000 | 300 | 150 | – | 100 | 2.00 | 3.00 |\n"));

        String readme = Files.readString(directory.resolve("README.md"));
        assertTrue(readme.contains("| puts in batches of 1,000 | 300 | 150 | 2.00 |\n"), readme);
        assertTrue(readme.contains("| bytes on disk for a record | 200 | 100 | 0.50 |\n"), readme);
        assertTrue(readme.contains("| etcd | – | – | 1 ms | 2 ms | 3 ms | 4 |\n\nMeasured at commit new"), readme);
        String plot = Files.readString(directory.resolve("performance/long-engine.svg"));
        assertTrue(plot.contains("'186.7,90.0 298.3,220.0 410.0,155.0'"), "the rate falls to 0: " + plot);
        assertTrue(plot.contains("'606.7,220.0 830.0,122.5'"), "an empty second has no latency: " + plot);
    }

    @Test
    void aTableNamesTheRunOfEachOfItsParts() throws IOException {
        save("verified", "a");
        save("server", "b");
        save("cluster", "c");

        String pages = report();

        assertTrue(pages.contains("majority | – | – |\n\nMeasured at commit a on host a, JDK 17.\n"), pages);
        assertTrue(
                pages.contains("to etcd | – | – | – |\n\nMeasured at commit b on host b, JDK 17 (one server),"
                        + " and at commit c on host c, JDK 17 (three members).\n"),
                pages);
    }

    private void save(String part, String commit, Sample... samples) throws IOException {
        new Results(Map.of("commit", commit, "machine", "host " + commit, "JDK", "17"), List.of(), List.of(samples))
                .write(directory.resolve(part + ".json"));
    }

    @Test
    void everyTableHasItsPlaceOnAPage() throws IOException {
        Map<String, String> tables = Tables.of(engine, engine, engine, engine, engine);
        tables.putAll(new DiskTables(engine).tables());
        tables.putAll(new LongTables(engine, engine).tables());
        assertEquals(
                tables.keySet(),
                Pattern.compile("<!-- table (\\S+) -->\n\n[^<]+\n<!-- end -->")
                        .matcher(report())
                        .results()
                        .map(marked -> marked.group(1))
                        .collect(Collectors.toSet()));
    }
}
