package io.blockdb.bench.report;

import static io.blockdb.bench.engine.LongPart.ROCKSDB;
import static io.blockdb.bench.engine.LongPart.VERSIONED;
import static io.blockdb.bench.engine.LongPart.WRITE_ONCE;
import static io.blockdb.bench.run.Figure.PER_SECOND;
import static io.blockdb.bench.servers.ServersPart.BESIDE_ETCD;
import static io.blockdb.bench.servers.ServersPart.ETCD;

import io.blockdb.bench.engine.LongPart;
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
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The one table of the README. The choice of rows is fixed, so a run cannot drop a loss. Each ratio is the quotient of
 * the two medians in its row, so that a reader can reproduce it.
 */
record ReadmeTable(
        Results longLoad, Results longEngine, Results server, Results cluster, Results longCluster, Results verified) {
    /** The name in its marker. */
    static final String NAME = "readme";

    /** @param variant what follows the baseline's name in the system that corresponds to {@code own} */
    private record Line(String title, Measured row, Figure figure, String own, String rival, String variant) {
        Line titled(String other) {
            return new Line(other, row, figure, own, rival, variant);
        }

        /** The quotient of the medians: above 1 if {@code own} is better, and NaN if either was not measured. */
        double quotient() {
            return row.gain(own, rival, figure).value();
        }

        Optional<String> baseline() {
            return row.systems().stream()
                    .filter(Baseline::isBaseline)
                    .filter(system -> variant.isEmpty() ? !system.contains(", ") : system.endsWith(variant))
                    .findFirst();
        }
    }

    String text() {
        String table = new Table<>(headlines(), Line::title)
                .column("BlockDB", line -> line.row.text(line.own, line.figure))
                .column(
                        "compared with",
                        line -> (line.rival.equals(ROCKSDB) ? "RocksDB with LZ4" : line.rival) + ": "
                                + line.row.text(line.rival, line.figure))
                .column("ratio", line -> Figures.ratio(line.quotient()))
                .text();
        return table
                + Tables.origin(Map.of(
                        "embedded", longLoad,
                        "one server", server,
                        "puts to three members", cluster,
                        "latency", longCluster,
                        "proofs", verified));
    }

    /** The main figures of which a baseline was measured too; {@link Table#EMPTY} if there is none. */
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

    /** The rows of the README, whose titles state their conditions. Two rows give the range of the cluster's puts. */
    private List<Line> headlines() {
        List<Line> puts = Stream.of(Step.PUT_ALONE, Step.PUT_16, Step.PUT_64, Step.PUT_256)
                .map(this::clusterPuts)
                .sorted(Comparator.comparingDouble(Line::quotient))
                .toList();
        Line worst = puts.get(0);
        Line best = puts.get(puts.size() - 1);
        String rate = longCluster.facts().getOrDefault("puts a second", Figures.NONE);
        return List.of(
                embedded(load(1) + ", in unsynced batches", LongPart.LOAD, PER_SECOND, WRITE_ONCE),
                embedded(
                        "bytes on disk for a record of 257 bytes, after compression",
                        LongPart.SPACE,
                        Figure.BYTES,
                        WRITE_ONCE),
                redisGets().titled("one server: Redis gets a second, 64 connections"),
                withProof("verified writes a second, 16 threads", VerifiedPart.WRITE),
                worst.titled(worst.title + ", the worst of four loads (" + worst.row.title() + ")"),
                best.titled(best.title + ", the best of them (" + best.row.title() + ")"),
                latency("p99, at " + rate + " puts a second with TLS", Figure.P99_MICROS));
    }

    private List<Line> lines() {
        return List.of(
                embedded(load(0.25), LongPart.EARLY_LOAD, PER_SECOND, WRITE_ONCE),
                embedded(load(1), LongPart.LOAD, PER_SECOND, WRITE_ONCE),
                embedded("the longest batch of that load", LongPart.LONGEST_BATCH, Figure.MICROS, WRITE_ONCE),
                embedded("bytes on disk for a record", LongPart.SPACE, Figure.BYTES, WRITE_ONCE),
                embedded("calls a second, half gets and half updates", Mix.A.title(), PER_SECOND, VERSIONED),
                redisGets(),
                withProof("proved gets a second, beside a writer", VerifiedPart.PROVED_GET + VerifiedPart.BESIDE),
                withProof("verified writes a second", VerifiedPart.WRITE),
                clusterPuts(Step.PUT_64),
                latency("median", Figure.P50_MICROS),
                latency("p99", Figure.P99_MICROS));
    }

    private Line redisGets() {
        return new Line(
                "one server: gets a second by the Redis protocol",
                new Measured(server, ServerPart.BESIDE_REDIS, Step.GET_64.title()),
                PER_SECOND,
                ServerPart.RESP,
                ServerPart.REDIS,
                Protocol.RESP.name());
    }

    private Line clusterPuts(Step step) {
        return new Line(
                "three members: puts a second",
                new Measured(cluster, BESIDE_ETCD, step.title()),
                PER_SECOND,
                ServersPart.GRPC,
                ETCD,
                Protocol.GRPC.name());
    }

    /** The title for the first part of the load. */
    private String load(double part) {
        double entries = Double.parseDouble(
                longLoad.facts().getOrDefault("entries", "NaN").replace(",", ""));
        return "puts a second, " + Figures.number(part * entries / 1e6) + " million into the default table";
    }

    private Line embedded(String title, String row, Figure figure, String table) {
        Measured measured = new Measured(table.equals(WRITE_ONCE) ? longLoad : longEngine, LongPart.GROUP, row);
        String variant = table.equals(WRITE_ONCE) ? LongPart.DEFAULT_TABLE : "";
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
