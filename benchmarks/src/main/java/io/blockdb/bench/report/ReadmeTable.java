package io.blockdb.bench.report;

import static io.blockdb.bench.engine.LongEnginePart.ROCKSDB;
import static io.blockdb.bench.engine.LongEnginePart.VERSIONED;
import static io.blockdb.bench.engine.LongEnginePart.WRITE_ONCE;
import static io.blockdb.bench.run.Figure.PER_SECOND;
import static io.blockdb.bench.servers.ServersPart.BESIDE_ETCD;
import static io.blockdb.bench.servers.ServersPart.ETCD;

import io.blockdb.bench.engine.LongEnginePart;
import io.blockdb.bench.engine.Mix;
import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.run.Baseline;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.servers.LongClusterPart;
import io.blockdb.bench.servers.ServerPart;
import io.blockdb.bench.servers.ServersPart;
import io.blockdb.bench.servers.Step;
import io.blockdb.bench.servers.VerifiedPart;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The one table of the README. The choice of rows is fixed, so a run cannot drop a loss. */
record ReadmeTable(Results longEngine, Results server, Results cluster, Results longCluster, Results verified) {
    /** The name in its marker. */
    static final String NAME = "readme";

    /** The name in the marker of the table that compares the same rows with the baseline. */
    static final String BASELINE = "readme-baseline";

    /** @param variant what follows the baseline's name in the system that corresponds to {@code own} */
    private record Line(String title, Measured row, Figure figure, String own, String rival, String variant) {
        Optional<String> baseline() {
            return row.systems().stream()
                    .filter(Baseline::isBaseline)
                    .filter(system -> variant.isEmpty() ? !system.contains(", ") : system.endsWith(variant))
                    .findFirst();
        }
    }

    String text() {
        String table = new Table<>(lines(), Line::title)
                .column("BlockDB", line -> line.row.text(line.own, line.figure))
                .column("compared with", line -> line.rival + ": " + line.row.text(line.rival, line.figure))
                .column(
                        "ratio",
                        line -> Figures.ratio(
                                line.row.gain(line.own, line.rival, line.figure).median()))
                .text();
        return table
                + Tables.origin(Map.of(
                        "embedded", longEngine,
                        "one server", server,
                        "64 connections to three members", cluster,
                        "latency", longCluster,
                        "proofs", verified));
    }

    /** The rows in which a baseline was measured too. */
    String besideBaseline() {
        List<Line> lines =
                lines().stream().filter(line -> line.baseline().isPresent()).toList();
        return new Table<>(lines, Line::title)
                .column("BlockDB", line -> line.row.text(line.own, line.figure))
                .column("baseline", line -> line.row.text(line.baseline().orElseThrow(), line.figure))
                .column(
                        "ratio",
                        line -> line.row
                                .gain(line.own, line.baseline().orElseThrow(), line.figure)
                                .text(Figures::ratio))
                .text();
    }

    private List<Line> lines() {
        return List.of(
                embedded(load(0.25), LongEnginePart.EARLY_LOAD, PER_SECOND, WRITE_ONCE),
                embedded(load(1), LongEnginePart.LOAD, PER_SECOND, WRITE_ONCE),
                embedded("the longest batch of that load", LongEnginePart.LONGEST_BATCH, Figure.MICROS, WRITE_ONCE),
                embedded("bytes on disk for a record", LongEnginePart.SPACE, Figure.BYTES, WRITE_ONCE),
                embedded("calls a second, half gets and half updates", Mix.A.title(), PER_SECOND, VERSIONED),
                new Line(
                        "one server: gets a second by the Redis protocol",
                        new Measured(server, ServerPart.BESIDE_REDIS, Step.GET_64.title()),
                        PER_SECOND,
                        ServerPart.RESP,
                        ServerPart.REDIS,
                        Protocol.RESP.name()),
                withProof("proved gets a second, beside a writer", VerifiedPart.PROVED_GET + VerifiedPart.BESIDE),
                withProof("verified writes a second", VerifiedPart.WRITE),
                new Line(
                        "three members: puts a second",
                        new Measured(cluster, BESIDE_ETCD, Step.PUT_64.title()),
                        PER_SECOND,
                        ServersPart.GRPC,
                        ETCD,
                        Protocol.GRPC.name()),
                latency("median", Figure.P50_MICROS),
                latency("p99", Figure.P99_MICROS));
    }

    /** The title for the first part of the load. */
    private String load(double part) {
        double entries = Double.parseDouble(
                longEngine.facts().getOrDefault("entries", "NaN").replace(",", ""));
        return "puts a second, " + Figures.number(part * entries / 1e6) + " million into the default table";
    }

    private Line embedded(String title, String row, Figure figure, String table) {
        Measured measured = new Measured(longEngine, LongEnginePart.GROUP, row);
        String variant = table.equals(WRITE_ONCE) ? LongEnginePart.DEFAULT_TABLE : "";
        return new Line("embedded: " + title, measured, figure, table, ROCKSDB, variant);
    }

    private Line withProof(String title, String row) {
        Measured calls = new Measured(verified, VerifiedPart.CALLS, row);
        return new Line(
                "one server: " + title,
                calls,
                PER_SECOND,
                VerifiedPart.CHECKED,
                VerifiedPart.PLAIN,
                VerifiedPart.CHECKED);
    }

    private Line latency(String title, Figure figure) {
        Measured puts = new Measured(longCluster, BESIDE_ETCD, LongClusterPart.PUTS);
        return new Line("three members: latency of a put, " + title, puts, figure, LongClusterPart.BLOCKDB, ETCD, "");
    }
}
