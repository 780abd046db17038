package io.blockdb.bench.report;

import static io.blockdb.bench.run.Figure.BYTES;
import static io.blockdb.bench.run.Figure.BYTES_PER_SECOND;
import static io.blockdb.bench.run.Figure.CACHE_BYTES;
import static io.blockdb.bench.run.Figure.CLIENT_CPU_MICROS;
import static io.blockdb.bench.run.Figure.COMPILER_SHARE;
import static io.blockdb.bench.run.Figure.CPU_MICROS;
import static io.blockdb.bench.run.Figure.FOLLOWER_CPU_MICROS;
import static io.blockdb.bench.run.Figure.MAX_MICROS;
import static io.blockdb.bench.run.Figure.MICROS;
import static io.blockdb.bench.run.Figure.P50_MICROS;
import static io.blockdb.bench.run.Figure.P99_MICROS;
import static io.blockdb.bench.run.Figure.SPACE;
import static io.blockdb.bench.run.Figure.START_MICROS;
import static io.blockdb.bench.run.Figure.WRITES_BEFORE_PER_SECOND;
import static io.blockdb.bench.run.Figure.WRITES_PER_SECOND;
import static io.blockdb.bench.servers.ServersPart.BESIDE_ETCD;
import static io.blockdb.bench.servers.ServersPart.ETCD;
import static io.blockdb.bench.servers.ServersPart.GRPC;
import static io.blockdb.bench.servers.ServersPart.HTTP;

import io.blockdb.bench.engine.EngineKind;
import io.blockdb.bench.engine.EnginePart;
import io.blockdb.bench.engine.Workload;
import io.blockdb.bench.proofs.CompressedPart;
import io.blockdb.bench.proofs.ProofsPart;
import io.blockdb.bench.proofs.ProvedImport;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import io.blockdb.bench.servers.ClusterPart;
import io.blockdb.bench.servers.ServerPart;
import io.blockdb.bench.servers.ServersPart;
import io.blockdb.bench.servers.Step;
import io.blockdb.bench.servers.VerifiedPart;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The tables of the pages, by the names in their markers. */
final class Tables {
    private static final String BLOCKDB = EngineKind.BLOCKDB.title();

    private final Map<String, String> all = new HashMap<>();

    private Tables() {}

    static Map<String, String> of(
            Results engine, Results server, Results cluster, Results proofs, Results verified, Results forwarding) {
        Tables tables = new Tables();
        tables.engine(engine);
        tables.server(server);
        tables.cluster(cluster);
        tables.proofs(proofs);
        tables.verified(verified);
        tables.chartOrigin(engine, server, cluster, forwarding);
        return tables.all;
    }

    private void put(String name, Table<?> table) {
        all.put(name, table.text());
    }

    private static Function<Measured, String> median(String system, Figure figure, DoubleFunction<String> format) {
        return row -> format.apply(row.median(system, figure));
    }

    private static Function<Measured, String> speed(String own, String rival) {
        return row -> row.speed(own, rival).text(Figures::ratio);
    }

    private static List<String> systems(List<Measured> rows) {
        return rows.stream().flatMap(row -> row.systems().stream()).distinct().toList();
    }

    /** What a part ran on, and what it did not measure. */
    static String run(Results results) {
        if (results.facts().isEmpty()) {
            return Table.EMPTY;
        }
        return results.facts().entrySet().stream()
                        .map(fact -> fact.getKey() + ": " + fact.getValue())
                        .collect(Collectors.joining("; ", "Rounds: " + rounds(results) + "; ", ".\n"))
                + results.gaps().stream()
                        .map(gap -> "\nNot measured: `" + gap.replaceAll("[`\\s]+", " ") + "`\n")
                        .collect(Collectors.joining());
    }

    private static int rounds(Results results) {
        return results.samples().stream()
                .filter(sample -> !sample.group().equals(ClusterPart.KILL))
                .mapToInt(Sample::round)
                .max()
                .orElse(0);
    }

    /** The line below a table that says where its parts were measured. It names them if they differ in that. */
    static String origin(Map<String, Results> parts) {
        Map<String, List<String>> runs = new LinkedHashMap<>();
        new TreeMap<>(parts).forEach((part, results) -> {
            Map<String, String> facts = results.facts();
            if (!facts.isEmpty()) {
                String run = "commit %s on %s, JDK %s"
                        .formatted(facts.get("commit"), facts.get("machine"), facts.get("JDK"));
                runs.computeIfAbsent(run, unused -> new ArrayList<>()).add(part);
            }
        });
        return runs.isEmpty()
                ? ""
                : runs.entrySet().stream()
                        .map(run ->
                                run.getKey() + (runs.size() > 1 ? " (" + String.join(", ", run.getValue()) + ")" : ""))
                        .collect(Collectors.joining(", and at ", "\nMeasured at ", ".\n"));
    }

    private void chartOrigin(Results engine, Results server, Results cluster, Results forwarding) {
        String line = origin(
                Map.of("embedded", engine, "one server", server, "three members", cluster, "spread puts", forwarding));
        all.put("run", line.isEmpty() ? Table.EMPTY : line.stripLeading());
    }

    private static Table<Measured> durations(List<Measured> rows, String base, String other) {
        return Table.of(rows)
                .column(base, row -> row.result(base))
                .column(other, row -> row.result(other))
                .column("times as long", row -> row.ratio(other, base, MICROS).text(Figures::ratio));
    }

    private void engine(Results results) {
        all.put("engine-run", run(results));
        put("engine-small", engines(Measured.rows(results, EnginePart.SMALL_VALUES)));
        put("engine-large", engines(Measured.rows(results, EnginePart.LARGE_VALUES)));
        put("engine-beyond", engines(Measured.rows(results, EnginePart.BEYOND_CACHE)));

        record Cost(String title, Measured row, Figure figure, DoubleFunction<String> format) {}
        List<Cost> costs = new ArrayList<>();
        for (String group : List.of(EnginePart.SMALL_VALUES, EnginePart.LARGE_VALUES)) {
            Measured puts = new Measured(results, group, Workload.FILLRANDOM.title());
            Measured batches = new Measured(results, group, Workload.FILLBATCH.title());
            Measured beside = new Measured(results, group, Workload.READWHILEWRITING.title());
            costs.add(new Cost("space after random puts, " + group, puts, SPACE, Figures::ratio));
            costs.add(new Cost("space after batches, " + group, batches, SPACE, Figures::ratio));
            costs.add(new Cost("the longest random put, " + group, puts, MAX_MICROS, Figures::time));
            costs.add(new Cost("puts a second beside the gets, " + group, beside, WRITES_PER_SECOND, Figures::number));
        }
        Measured loaded = new Measured(results, EnginePart.LOADED, Workload.LOAD.title());
        Measured gets = new Measured(results, EnginePart.BEYOND_CACHE, Workload.READRANDOM.title());
        List<Cost> sizes = List.of(
                new Cost("data on disk", loaded, BYTES, Figures::bytes),
                new Cost("page cache", gets, CACHE_BYTES, Figures::bytes));
        Map.of("engine-costs", costs, "engine-beyond-sizes", sizes).forEach((name, rows) -> {
            List<String> systems = systems(rows.stream().map(Cost::row).toList());
            Table<Cost> table = new Table<>(systems.isEmpty() ? List.of() : rows, Cost::title);
            for (String system : systems) {
                table.column(system, cost -> cost.format.apply(cost.row.median(system, cost.figure)));
            }
            put(name, table);
        });
    }

    private static Table<Measured> engines(List<Measured> rows) {
        Table<Measured> table = Table.of(rows);
        for (String system : systems(rows)) {
            table.column(system, row -> row.result(system));
        }
        for (String rival : systems(rows)) {
            if (!rival.equals(BLOCKDB)) {
                table.column("to " + rival, speed(BLOCKDB, rival));
            }
        }
        return table;
    }

    private static Table<Measured> besideEtcd(List<Measured> rows) {
        return Table.of(rows)
                .column("etcd", row -> row.result(ETCD))
                .column("gRPC", row -> row.result(GRPC))
                .column("HTTP", row -> row.result(HTTP))
                .column("gRPC to etcd", speed(GRPC, ETCD))
                .column("HTTP to etcd", speed(HTTP, ETCD));
    }

    private static Table<Measured> latencies(List<Measured> rows, List<String> systems) {
        Table<Measured> table = Table.of(rows);
        for (String system : systems) {
            table.column(
                    system,
                    row -> row.of(system, P50_MICROS).isEmpty()
                            ? Figures.NONE
                            : Figures.time(row.median(system, P50_MICROS)) + " / "
                                    + Figures.time(row.median(system, P99_MICROS)));
        }
        return table;
    }

    static Table<Measured> warmUp(Results results) {
        return Table.of(Measured.rows(results, ServersPart.WARM_UP))
                .column("warm-up", median("BlockDB", MICROS, Figures::time))
                .column("the compilers' share at its end", median("BlockDB", COMPILER_SHARE, Figures::percent));
    }

    private static Table<Measured> pair(List<Measured> rows, String rival, String own) {
        return Table.of(rows)
                .column(rival, row -> row.result(rival))
                .column(own, row -> row.result(own))
                .column("ratio", speed(own, rival));
    }

    private void server(Results results) {
        List<Measured> rows = Measured.rows(results, BESIDE_ETCD);
        all.put("server-run", run(results));
        put(
                "server-start",
                durations(
                        Measured.rows(results, ServerPart.START), ServerPart.WITHOUT_ARCHIVE, ServerPart.WITH_ARCHIVE));
        put("server-warm-up", warmUp(results));
        put("server-etcd", besideEtcd(rows));
        put("server-latencies", latencies(rows, List.of(ETCD, GRPC, HTTP)));
        put("server-redis", pair(Measured.rows(results, ServerPart.BESIDE_REDIS), ServerPart.REDIS, ServerPart.RESP));
        put(
                "server-stream",
                Table.of(Measured.rows(results, ServerPart.STREAM))
                        .column(
                                "entries a second",
                                row -> row.of(GRPC, Figure.PER_SECOND).text(Figures::number)));
    }

    private void cluster(Results results) {
        List<Measured> rows = Measured.rows(results, BESIDE_ETCD);
        Map<Boolean, List<Measured>> following = rows.stream()
                .collect(Collectors.partitioningBy(row -> row.title().equals(Step.PUT_FOLLOWING.title())));
        List<Measured> generated = following.getOrDefault(false, List.of());
        all.put("cluster-run", run(results));
        put("cluster-warm-up", warmUp(results));
        put("cluster-early", pair(Measured.rows(results, ClusterPart.EARLY), ETCD, GRPC));
        put("cluster-etcd", besideEtcd(generated));
        put("cluster-latencies", latencies(generated, List.of(ETCD, GRPC, HTTP)));
        Measured clients = new Measured(results, BESIDE_ETCD, Step.PUT_FOLLOWING.title());
        Map<String, String> who = Map.of(
                ETCD, "etcd, the load generator",
                HTTP, "BlockDB, the Java client over HTTP",
                GRPC, "BlockDB, the load generator over gRPC");
        put(
                "cluster-clients",
                new Table<>(
                                clients.systems().isEmpty() ? List.of() : List.of(ETCD, HTTP, GRPC),
                                each -> who.getOrDefault(each, each))
                        .column("puts a second", clients::result)
                        .column(
                                "to etcd",
                                each -> each.equals(ETCD)
                                        ? ""
                                        : speed(each, ETCD).apply(clients))
                        .column(
                                "the client's processor time for a put",
                                each -> Figures.time(clients.median(each, CLIENT_CPU_MICROS))));
        put(
                "cluster-machines",
                Table.of(rows.stream()
                                .filter(row -> row.systems().contains(ClusterPart.SINGLE))
                                .toList())
                        .column("one server", median(ClusterPart.SINGLE, CPU_MICROS, Figures::time))
                        .column("the leader", median(GRPC, CPU_MICROS, Figures::time))
                        .column("a follower", median(GRPC, FOLLOWER_CPU_MICROS, Figures::time))
                        .column(
                                "three machines to one server, calculated",
                                row -> row.ratio(ClusterPart.SINGLE, GRPC, CPU_MICROS)
                                        .text(Figures::percent)));
        faults(results);
    }

    private void faults(Results results) {
        put(
                "cluster-catch-up",
                Table.of(Measured.rows(results, ClusterPart.CATCH_UP))
                        .column("missed", median(GRPC, BYTES, Figures::bytes))
                        .column("a second, with the JVM's start", median(GRPC, BYTES_PER_SECOND, Figures::bytes))
                        .column(
                                "a second, from its open port",
                                row -> Figures.bytes(row.median(GRPC, BYTES)
                                        * 1e6
                                        / (row.median(GRPC, MICROS) - row.median(GRPC, START_MICROS))))
                        .column(
                                "puts meanwhile, to before",
                                row -> Figures.ratio(row.median(GRPC, WRITES_PER_SECOND)
                                        / row.median(GRPC, WRITES_BEFORE_PER_SECOND))));
        put(
                "cluster-failover",
                Table.of(Measured.rows(results, ClusterPart.KILL))
                        .column(
                                "kills",
                                row -> Integer.toString(
                                        row.of(GRPC, MICROS).sorted().size()))
                        .column("etcd", row -> row.of(ETCD, MICROS).text(Figures::time))
                        .column("BlockDB", row -> row.of(GRPC, MICROS).text(Figures::time)));
    }

    private void proofs(Results results) {
        all.put("proofs-run", run(results));
        put(
                "proofs-import",
                durations(Measured.rows(results, ProvedImport.GROUP), ProvedImport.ALONE, ProvedImport.WITH_PROOF));
        Map.of("proofs-receipts", ProofsPart.PROOFS, "proofs-state", ProofsPart.STATE, "proofs-whole", ProofsPart.WHOLE)
                .forEach((name, group) -> {
                    List<Measured> rows = Measured.rows(results, group);
                    Table<Measured> table = Table.of(rows);
                    for (String system : systems(rows)) {
                        table.column(
                                system,
                                row -> row.result(system)
                                        + (row.isTime() ? ", " + Figures.bytes(row.median(system, BYTES)) : ""));
                    }
                    put(name, table);
                });
    }

    /** The tables of the part {@code compressed}. */
    static Map<String, String> ofCompressed(Results results) {
        List<Measured> rows = Measured.rows(results, CompressedPart.PROOFS);
        Table<Measured> table = Table.of(rows);
        systems(rows).forEach(system -> table.column(system, row -> row.result(system)));
        return Map.of("compressed-run", run(results), "compressed-proofs", table.text());
    }

    private void verified(Results results) {
        all.put("verified-run", run(results));
        put(
                "verified-calls",
                Table.of(Measured.rows(results, VerifiedPart.CALLS))
                        .column("plain", row -> row.result(VerifiedPart.PLAIN))
                        .column("with its proof", row -> row.result(VerifiedPart.CHECKED))
                        .column("ratio", speed(VerifiedPart.CHECKED, VerifiedPart.PLAIN))
                        .column("without Bouncy Castle", row -> row.result(VerifiedPart.JDK_ONLY))
                        .column("its ratio", speed(VerifiedPart.JDK_ONLY, VerifiedPart.PLAIN))
                        .column("the longest", median(VerifiedPart.CHECKED, MAX_MICROS, Figures::time)));
        put(
                "verified-space",
                Table.of(Measured.rows(results, VerifiedPart.SPACE))
                        .column("bytes on disk", median(VerifiedPart.STORED, Figure.BYTES, Figures::number)));
    }

    /** Every figure of every row, as lowest–median–highest. */
    static String raw(String part, Results results) {
        StringBuilder text = new StringBuilder("# All figures of the part " + part + "\n\n" + run(results));
        for (String group :
                results.samples().stream().map(Sample::group).distinct().toList()) {
            List<Map.Entry<Measured, String>> lines = Measured.rows(results, group).stream()
                    .flatMap(row -> row.systems().stream().map(system -> Map.entry(row, system)))
                    .toList();
            Table<Map.Entry<Measured, String>> table =
                    new Table<>(lines, line -> line.getKey().title() + ": " + line.getValue());
            for (Figure figure : Figure.values()) {
                Function<Map.Entry<Measured, String>, Spread> values =
                        line -> line.getKey().of(line.getValue(), figure);
                if (!lines.stream().map(values).allMatch(Spread::isEmpty)) {
                    table.column(figure.toString(), line -> values.apply(line).text(Figures::number));
                }
            }
            text.append("\n## ").append(group).append("\n\n").append(table.text());
        }
        return text.toString();
    }
}
