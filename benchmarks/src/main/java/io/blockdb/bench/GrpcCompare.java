package io.blockdb.bench;

import io.blockdb.bench.load.ClusterEntries;
import io.blockdb.bench.load.ClusterKind;
import io.blockdb.bench.load.ClusterLoad;
import io.blockdb.bench.load.ClusterMeasurement;
import io.blockdb.bench.load.ClusterMembers;
import io.blockdb.bench.load.ClusterWork;
import io.blockdb.bench.load.Directories;
import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.load.StreamLoad;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures gRPC on one server: beside HTTP on the same server, beside one etcd, and beside the embedded engine. */
@Command(
        name = "grpc",
        description = "Measures gRPC on one server beside HTTP, etcd and the engine, and prints the tables.")
final class GrpcCompare implements Callable<Integer> {
    private static final int KEYS_READ = 20_000;
    private static final int IN_FLIGHT = 64;

    /** A client of gRPC may have a connection for each call, or share a few. */
    private static final List<Integer> CONNECTIONS = List.of(IN_FLIGHT, 4);

    private static final List<ClusterWork> WORKS = List.of(ClusterWork.PUT, ClusterWork.GET_LINEARIZABLE);
    private static final double WORKER_SECONDS_MAX = 300;

    private record Row(ClusterWork work, Protocol protocol, int connections) {}

    @Option(names = "--etcd", defaultValue = "etcd", description = "The program etcd, 3.5 or newer.")
    private String etcd = "";

    @Option(
            names = "--blockdb",
            defaultValue = "target/blockdb/bin/blockdb-server",
            description = "The server (default ${DEFAULT-VALUE}).")
    private String blockdb = "";

    @Option(names = "--rounds", defaultValue = "3", description = "Default ${DEFAULT-VALUE}.")
    private int rounds;

    @Option(
            names = "--warmup",
            defaultValue = "6",
            description = "Rounds in which the JVM compiles (default ${DEFAULT-VALUE}).")
    private int warmup;

    @Option(names = "--seconds", defaultValue = "3", description = "Duration of a step (default ${DEFAULT-VALUE}).")
    private double seconds;

    @Option(names = "--port", defaultValue = "24100", description = "First of 21 ports (default ${DEFAULT-VALUE}).")
    private int port;

    @Option(
            names = "--dir",
            defaultValue = "target/benchmark-data",
            description = "Directory for the data; what is in it is deleted (default ${DEFAULT-VALUE}).")
    private Path directory = Path.of("");

    private final Map<Row, List<ClusterMeasurement>> measured = new LinkedHashMap<>();
    private final List<Double> streamed = new ArrayList<>();
    private final List<Double> embedded = new ArrayList<>();
    private int sets;

    @Override
    public Integer call() throws Exception {
        Directories.fresh(directory);
        try (ClusterMembers rival = new ClusterMembers(ClusterKind.ETCD, 1, etcd, directory, port);
                ClusterMembers own = new ClusterMembers(ClusterKind.BLOCKDB, 1, blockdb, directory, port)) {
            for (ClusterMembers server : List.of(rival, own)) {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> ClusterCompare.stop(server)));
                server.start();
                new ClusterLoad(server, ClusterWork.BATCH, ClusterEntries.fresh(0))
                        .send(server.addresses(), 1, KEYS_READ / ClusterWork.BATCH.entries());
            }
            for (int round = -warmup; round < rounds; round++) {
                for (ClusterWork work : WORKS) {
                    measure(own, new Row(work, Protocol.HTTP, IN_FLIGHT), round);
                    for (int connections : CONNECTIONS) {
                        measure(own, new Row(work, Protocol.GRPC, connections), round);
                        if (round >= -1) {
                            measure(rival, new Row(work, Protocol.ETCD, connections), round);
                        }
                    }
                }
            }
        }
        stream();
        Directories.delete(directory);
        print();
        return 0;
    }

    private void measure(ClusterMembers server, Row row, int round) throws IOException {
        ClusterEntries entries =
                row.work.reads() ? ClusterEntries.existing(0, KEYS_READ) : ClusterEntries.fresh(++sets);
        ClusterMeasurement found = new ClusterLoad(server, row.protocol, IN_FLIGHT / row.connections, row.work, entries)
                .measure(row.toString(), row.connections, round, server.addresses(), 0, seconds / 5, seconds);
        if (found.refused() > 0) {
            throw new IOException(row + ": " + found.refused() + " requests were refused");
        }
        if (round >= 0) {
            measured.computeIfAbsent(row, unused -> new ArrayList<>()).add(found);
        }
    }

    /** The engine gets an empty database in each round. The server keeps its own, which has the warm-up in it. */
    private void stream() throws IOException, InterruptedException {
        try (ClusterMembers own = new ClusterMembers(ClusterKind.BLOCKDB, 1, blockdb, directory, port)) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> ClusterCompare.stop(own)));
            own.start();
            double unused = StreamLoad.perSecond(own.address(0), ClusterEntries.fresh(++sets), warmup * seconds / 2);
            Path results = directory.resolve("embedded.json");
            for (int round = 0; round < rounds; round++) {
                List<String> worker = List.of(
                        "worker",
                        "--engine=blockdb",
                        "--benchmarks=fillbatchsync",
                        "--entries=10000000",
                        "--synced-seconds=" + seconds,
                        "--dir=" + directory.resolve("embedded"),
                        "--json=" + results);
                own.awaitIdle();
                if (!Child.run(Child.command(EngineKind.parse("blockdb"), List.of(), worker), WORKER_SECONDS_MAX)) {
                    throw new IOException("the embedded engine was not measured");
                }
                streamed.add(StreamLoad.perSecond(own.address(0), ClusterEntries.fresh(++sets), seconds));
            }
            ResultFiles.lines(results, Measurement.class).forEach(found -> embedded.add(found.perSecond()));
        }
    }

    private void print() {
        System.out.println(
                "| what | a second | p99 | processor time of the server | gRPC to this |\n|---|--:|--:|--:|--:|");
        measured.forEach((row, all) -> System.out.printf(
                "| %s, %s, %d connections | %s | %s | %s | %s |%n",
                row.work.reads() ? "gets" : "puts",
                row.protocol,
                row.connections,
                Figures.rate(new Spread(of(row, ClusterMeasurement::perSecond)).median()),
                Figures.time(new Spread(of(row, ClusterMeasurement::p99Micros)).median()),
                Figures.time(new Spread(of(row, ClusterMeasurement::leaderMicros)).median()),
                ratios(
                        of(new Row(row.work, Protocol.GRPC, row.connections), ClusterMeasurement::perSecond),
                        of(row, ClusterMeasurement::perSecond))));
        System.out.printf("| entries, StreamWrite | %s | | | |%n", Figures.rate(new Spread(streamed).median()));
        System.out.printf(
                "| entries, embedded | %s | | | %s |%n",
                Figures.rate(new Spread(embedded).median()), ratios(streamed, embedded));
    }

    private List<Double> of(Row row, Function<ClusterMeasurement, Double> figure) {
        return measured.getOrDefault(row, List.of()).stream().map(figure).toList();
    }

    /** Lowest, median and highest ratio within a round. */
    private static String ratios(List<Double> own, List<Double> other) {
        return new Spread(IntStream.range(0, own.size())
                        .mapToObj(i -> own.get(i) / other.get(i))
                        .toList())
                .text(Figures::number);
    }
}
