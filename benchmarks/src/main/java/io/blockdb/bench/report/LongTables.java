package io.blockdb.bench.report;

import static io.blockdb.bench.engine.LongPart.ROCKSDB;
import static io.blockdb.bench.engine.LongPart.VERSIONED;
import static io.blockdb.bench.servers.LongClusterPart.BLOCKDB;
import static io.blockdb.bench.servers.ServersPart.ETCD;

import io.blockdb.bench.engine.LongPart;
import io.blockdb.bench.engine.Mix;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import io.blockdb.bench.servers.LongClusterPart;
import io.blockdb.bench.servers.ServersPart;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The tables and the plots of the long run. The choice of rows is fixed, so a run cannot drop a loss. */
record LongTables(Results load, Results engine, Results cluster) {
    private record Line(Measured row, Figure figure) {}

    /** The tables, by the names in their markers. */
    Map<String, String> tables() {
        List<Line> loading = List.of(
                new Line(loadRow(LongPart.LOAD), Figure.PER_SECOND),
                new Line(loadRow(LongPart.EARLY_LOAD), Figure.PER_SECOND),
                new Line(loadRow(LongPart.LONGEST_BATCH), Figure.MICROS),
                new Line(loadRow(LongPart.OWED), Figure.MICROS),
                new Line(loadRow(LongPart.SPACE), Figure.BYTES));
        List<Line> versioned = List.of(
                new Line(row(LongPart.LOAD), Figure.PER_SECOND),
                new Line(row(LongPart.EARLY_LOAD), Figure.PER_SECOND),
                new Line(row(LongPart.LONGEST_BATCH), Figure.MICROS),
                new Line(row(LongPart.FIRST_GETS), Figure.PER_SECOND),
                new Line(row(LongPart.LATER_GETS), Figure.PER_SECOND));
        Map<String, String> tables = new HashMap<>();
        tables.put("long-load-run", Tables.run(load));
        tables.put(
                "long-load",
                compare(
                        loading,
                        LongPart.WRITE_ONCE,
                        List.of(ROCKSDB, LongPart.ROCKSDB_LOOKUPS, LongPart.ROCKSDB_ZSTD)));
        tables.put("long-engine-run", Tables.run(engine));
        tables.put("long-versioned", compare(versioned, VERSIONED, List.of(ROCKSDB)));
        tables.put(
                "long-mixes",
                latencies(mixes().toList(), List.of(VERSIONED, ROCKSDB)).text());
        tables.put("long-cluster-run", Tables.run(cluster));
        tables.put("long-cluster", withCosts(ServersPart.BESIDE_ETCD));
        tables.put(
                "long-cluster-rates",
                latencies(Measured.rows(cluster, LongClusterPart.RATES), clusters())
                        .text());
        tables.put("long-cluster-warm-up", withCosts(ServersPart.WARM_UP));
        tables.put(
                "long-cluster-restart",
                puts(LongClusterPart.RESTART, clusters())
                        .column("until all are ready", calls -> calls.time(Figure.MICROS))
                        .text());
        tables.put("long-cluster-ratios", clusterRatios());
        for (String part : List.of("long-engine", "long-cluster")) {
            tables.put(
                    part + "-plot",
                    plots().containsKey(part) ? "![Rate and latency over time](" + part + ".svg)\n" : Table.EMPTY);
        }
        return tables;
    }

    /** The plot of each part that has results. */
    Map<String, String> plots() {
        Map<String, String> plots = new HashMap<>();
        if (!engine.samples().isEmpty()) {
            plots.put(
                    "long-engine",
                    Plot.of(
                            Stream.concat(Stream.of(row(LongPart.LOAD)), mixes())
                                    .toList(),
                            List.of(VERSIONED, ROCKSDB)));
        }
        if (!cluster.samples().isEmpty()) {
            plots.put("long-cluster", Plot.of(Measured.rows(cluster, ServersPart.BESIDE_ETCD), List.of(BLOCKDB, ETCD)));
        }
        return plots;
    }

    private Measured row(String title) {
        return new Measured(engine, LongPart.GROUP, title);
    }

    private Stream<Measured> mixes() {
        return Stream.of(Mix.values()).map(mix -> row(mix.title()));
    }

    private Measured loadRow(String title) {
        return new Measured(load, LongPart.GROUP, title);
    }

    /** A column for BlockDB, and for each rival one with its figure and one with the ratio. */
    private static String compare(List<Line> lines, String own, List<String> rivals) {
        boolean measured = lines.stream().anyMatch(line -> !line.row.systems().isEmpty());
        Table<Line> table = new Table<>(measured ? lines : List.of(), line -> line.row.title());
        table.column("BlockDB", line -> line.row.text(own, line.figure));
        for (String rival : rivals) {
            table.column(rival, line -> line.row.text(rival, line.figure))
                    .column(
                            "ratio",
                            line -> line.row.gain(own, rival, line.figure).text(Figures::ratio));
        }
        return table.text();
    }

    private Measured phase(String group) {
        return new Measured(cluster, group, LongClusterPart.PUTS);
    }

    /** BlockDB, etcd, and any other system of the results. */
    private List<String> clusters() {
        return Stream.concat(
                        Stream.of(BLOCKDB, ETCD), cluster.samples().stream().map(Sample::system))
                .distinct()
                .toList();
    }

    private Table<Calls> puts(String group, List<String> systems) {
        return latencies(List.of(phase(group)), systems)
                .column(
                        "failed",
                        calls -> Figures.number(
                                calls.row.of(calls.system, Figure.FAILED).max()));
    }

    private String withCosts(String group) {
        return puts(group, clusters())
                .column("processor time for a put", calls -> calls.time(Figure.MEMBERS_CPU_MICROS))
                .column(
                        "the compilers' share",
                        calls -> Figures.percent(calls.row.median(calls.system, Figure.COMPILER_SHARE)))
                .text();
    }

    /** The times of each other system, divided by those of BlockDB. */
    private String clusterRatios() {
        record Time(String title, String group, Figure figure) {}
        List<Time> times = List.of(
                new Time("median", ServersPart.BESIDE_ETCD, Figure.P50_MICROS),
                new Time("p99", ServersPart.BESIDE_ETCD, Figure.P99_MICROS),
                new Time("processor time for a put", ServersPart.BESIDE_ETCD, Figure.MEMBERS_CPU_MICROS),
                new Time("p99 after the start", ServersPart.WARM_UP, Figure.P99_MICROS),
                new Time("p99 during a rolling restart", LongClusterPart.RESTART, Figure.P99_MICROS));
        Table<Time> table = new Table<>(cluster.samples().isEmpty() ? List.of() : times, Time::title);
        clusters()
                .forEach(system -> table.column(
                        system, time -> Figures.time(phase(time.group).median(system, time.figure))));
        clusters().stream()
                .skip(1)
                .forEach(rival -> table.column(
                        "to " + rival,
                        time -> phase(time.group)
                                .gain(BLOCKDB, rival, time.figure)
                                .text(Figures::ratio)));
        return table.text();
    }

    private record Calls(Measured row, String system) {
        String time(Figure figure) {
            return Figures.time(row.median(system, figure));
        }
    }

    private static Table<Calls> latencies(List<Measured> rows, List<String> systems) {
        List<Calls> lines = rows.stream()
                .filter(row -> !row.systems().isEmpty())
                .flatMap(row -> systems.stream().map(system -> new Calls(row, system)))
                .toList();
        return new Table<>(lines, calls -> (rows.size() > 1 ? calls.row.title() + ": " : "") + calls.system)
                .column("calls a second", calls -> Figures.number(calls.row.median(calls.system, Figure.PER_SECOND)))
                .column("median", calls -> calls.time(Figure.P50_MICROS))
                .column("p99", calls -> calls.time(Figure.P99_MICROS))
                .column("p99.9", calls -> calls.time(Figure.P999_MICROS))
                .column("maximum", calls -> calls.time(Figure.MAX_MICROS));
    }
}
