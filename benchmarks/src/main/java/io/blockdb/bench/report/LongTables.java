package io.blockdb.bench.report;

import static io.blockdb.bench.engine.LongEnginePart.ROCKSDB;
import static io.blockdb.bench.engine.LongEnginePart.VERSIONED;
import static io.blockdb.bench.servers.LongClusterPart.BLOCKDB;
import static io.blockdb.bench.servers.ServersPart.ETCD;

import io.blockdb.bench.engine.LongEnginePart;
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
record LongTables(Results engine, Results cluster) {
    private record Line(Measured row, Figure figure) {}

    /** The tables, by the names in their markers. */
    Map<String, String> tables() {
        List<Line> load = List.of(
                new Line(row(LongEnginePart.LOAD), Figure.PER_SECOND),
                new Line(row(LongEnginePart.EARLY_LOAD), Figure.PER_SECOND),
                new Line(row(LongEnginePart.OWED), Figure.MICROS),
                new Line(row(LongEnginePart.LONGEST_BATCH), Figure.MICROS),
                new Line(row(LongEnginePart.FIRST_GETS), Figure.PER_SECOND),
                new Line(row(LongEnginePart.LATER_GETS), Figure.PER_SECOND),
                new Line(row(LongEnginePart.SPACE), Figure.BYTES));
        Map<String, String> tables = new HashMap<>();
        tables.put("long-engine-run", Tables.run(engine));
        tables.put("long-load", compare(load, engines()));
        tables.put("long-default-table", compare(load.subList(0, 4), defaultTables()));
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

    /** The plot of each part that has results. A baseline is left out, since its lines would hide those of this build. */
    Map<String, String> plots() {
        Map<String, String> plots = new HashMap<>();
        if (!engine.samples().isEmpty()) {
            plots.put(
                    "long-engine",
                    Plot.of(
                            Stream.concat(Stream.of(row(LongEnginePart.LOAD)), mixes())
                                    .toList(),
                            List.of(VERSIONED, ROCKSDB, LongEnginePart.WRITE_ONCE)));
        }
        if (!cluster.samples().isEmpty()) {
            plots.put("long-cluster", Plot.of(Measured.rows(cluster, ServersPart.BESIDE_ETCD), List.of(BLOCKDB, ETCD)));
        }
        return plots;
    }

    private Measured row(String title) {
        return new Measured(engine, LongEnginePart.GROUP, title);
    }

    private Stream<Measured> mixes() {
        return Stream.of(Mix.values()).map(mix -> row(mix.title()));
    }

    /** The default table, RocksDB, and the baseline's default table if there is one. */
    private List<String> defaultTables() {
        return Stream.concat(
                        Stream.of(LongEnginePart.WRITE_ONCE, ROCKSDB),
                        row(LongEnginePart.LOAD).systems().stream().filter(LongTables::isDefaultTable))
                .distinct()
                .toList();
    }

    private static boolean isDefaultTable(String system) {
        return system.endsWith(LongEnginePart.DEFAULT_TABLE);
    }

    /** The usual systems, and the baseline's versioned table if there is one. */
    private List<String> engines() {
        return Stream.concat(
                        Stream.of(VERSIONED, ROCKSDB, LongEnginePart.WRITE_ONCE),
                        row(LongEnginePart.LOAD).systems().stream().filter(system -> !isDefaultTable(system)))
                .distinct()
                .toList();
    }

    /** The ratios compare the first system with the others that are not this build. */
    private String compare(List<Line> lines, List<String> systems) {
        Table<Line> table = new Table<>(engine.samples().isEmpty() ? List.of() : lines, line -> line.row.title());
        systems.forEach(system -> table.column(system, line -> line.row.text(system, line.figure)));
        systems.stream()
                .filter(system -> !system.equals(VERSIONED) && !system.equals(LongEnginePart.WRITE_ONCE))
                .forEach(rival -> table.column(
                        "to " + rival,
                        line -> line.row
                                .gain(systems.get(0), rival, line.figure)
                                .text(Figures::ratio)));
        return table.text();
    }

    private Measured phase(String group) {
        return new Measured(cluster, group, LongClusterPart.PUTS);
    }

    /** BlockDB, etcd, and the baseline if there is one. */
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

    /** How many times as long BlockDB takes as each other system. */
    private String clusterRatios() {
        record Time(String title, String group, Figure figure) {}
        List<Time> times = List.of(
                new Time("median", ServersPart.BESIDE_ETCD, Figure.P50_MICROS),
                new Time("p99", ServersPart.BESIDE_ETCD, Figure.P99_MICROS),
                new Time("processor time for a put", ServersPart.BESIDE_ETCD, Figure.MEMBERS_CPU_MICROS),
                new Time("p99 after the start", ServersPart.WARM_UP, Figure.P99_MICROS),
                new Time("p99 during a rolling restart", LongClusterPart.RESTART, Figure.P99_MICROS));
        Table<Time> table = new Table<>(cluster.samples().isEmpty() ? List.of() : times, Time::title);
        clusters().stream()
                .skip(1)
                .forEach(rival -> table.column(
                        "times as long as " + rival,
                        time -> phase(time.group)
                                .ratio(BLOCKDB, rival, time.figure)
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
