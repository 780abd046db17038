package io.blockdb.bench;

import io.blockdb.bench.load.ClusterEntries;
import io.blockdb.bench.load.ClusterKind;
import io.blockdb.bench.load.ClusterLoad;
import io.blockdb.bench.load.ClusterMeasurement;
import io.blockdb.bench.load.ClusterMembers;
import io.blockdb.bench.load.ClusterWork;
import io.blockdb.bench.load.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures what shards cost on one machine. Two clusters of three members take turns at each step. */
@Command(
        name = "shards",
        description = "Measures three members with four shards beside three with one ledger, and prints the tables.")
final class ShardCompare implements Callable<Integer> {
    private static final int SHARDS = 4;
    private static final int KEYS_READ = 20_000;

    private static final Step PUTS = new Step("puts, 64 clients", ClusterWork.PUT, 64);
    private static final Step TRANSACTIONS = new Step("transactions, 64 clients", ClusterWork.TRANSACTION, 64);
    private static final Step LONE_PUT = new Step("puts, one client", ClusterWork.PUT, 1);
    private static final Step LONE_TRANSACTION = new Step("transactions, one client", ClusterWork.TRANSACTION, 1);
    private static final Step GETS = new Step("linearizable gets, 64 clients", ClusterWork.GET_LINEARIZABLE, 64);
    private static final Step EVENTUAL_GETS = new Step("eventual gets, 64 clients", ClusterWork.GET_EVENTUAL, 64);
    private static final List<Step> STEPS =
            List.of(PUTS, TRANSACTIONS, LONE_PUT, LONE_TRANSACTION, GETS, EVENTUAL_GETS);

    private record Step(String title, ClusterWork work, int clients) {}

    private record Row(Step step, int shards) {}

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
            description = "Rounds in which the JVMs compile (default ${DEFAULT-VALUE}).")
    private int warmup;

    @Option(names = "--seconds", defaultValue = "4", description = "Duration of a step (default ${DEFAULT-VALUE}).")
    private double seconds;

    @Option(names = "--port", defaultValue = "24100", description = "First of 6 ports (default ${DEFAULT-VALUE}).")
    private int port;

    @Option(
            names = "--dir",
            defaultValue = "target/benchmark-data",
            description = "Directory for the data; what is in it is deleted (default ${DEFAULT-VALUE}).")
    private Path directory = Path.of("");

    private final Map<Row, List<ClusterMeasurement>> measured = new LinkedHashMap<>();
    private int sets;

    @Override
    public Integer call() throws Exception {
        Directories.fresh(directory);
        try (ClusterMembers one = members(1, port);
                ClusterMembers several = members(SHARDS, port + ClusterKind.MEMBERS)) {
            for (ClusterMembers members : List.of(one, several)) {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> ClusterCompare.stop(members)));
                members.start();
                members.awaitBalance();
                new ClusterLoad(members, ClusterWork.BATCH, ClusterEntries.fresh(0))
                        .send(members.addresses(), ClusterKind.MEMBERS, KEYS_READ / ClusterWork.BATCH.entries());
            }
            for (int round = -warmup; round < rounds; round++) {
                for (Step step : STEPS) {
                    measure(one, new Row(step, 1), round);
                    measure(several, new Row(step, SHARDS), round);
                }
            }
        }
        Directories.delete(directory);
        printRatios();
        printRows();
        return 0;
    }

    private ClusterMembers members(int shards, int firstPort) throws IOException {
        return new ClusterMembers(
                ClusterKind.BLOCKDB,
                ClusterKind.MEMBERS,
                blockdb,
                directory.resolve("shards-" + shards),
                firstPort,
                "--shards=" + shards);
    }

    private void measure(ClusterMembers members, Row row, int round) throws IOException {
        Step step = row.step;
        ClusterEntries entries = step.work.reads()
                ? ClusterEntries.existing(0, KEYS_READ)
                : ClusterEntries.fresh(++sets).alternating(SHARDS);
        ClusterMeasurement found = new ClusterLoad(members, step.work, entries)
                .measure(step.title, step.clients, round, members.addresses(), 0, seconds / 5, seconds);
        if (round >= 0) {
            measured.computeIfAbsent(row, unused -> new ArrayList<>()).add(found);
        }
    }

    private void printRatios() {
        System.out.println("| what | must | lowest–median–highest |\n|---|--:|--:|");
        printRatio(
                "transactions over two shards a second, to puts | ≥ 0.25",
                perSecond(TRANSACTIONS, SHARDS),
                perSecond(PUTS, SHARDS));
        printRatio(
                "median time of a lone transaction, to a put's | ≤ 2.5",
                of(new Row(LONE_TRANSACTION, SHARDS), ClusterMeasurement::p50Micros),
                of(new Row(LONE_PUT, SHARDS), ClusterMeasurement::p50Micros));
        printRatio("linearizable gets, four shards to one | ≥ 1", perSecond(GETS, SHARDS), perSecond(GETS, 1));
        printRatio(
                "eventual gets, four shards to one | ≥ 1",
                perSecond(EVENTUAL_GETS, SHARDS),
                perSecond(EVENTUAL_GETS, 1));
        printRatio("puts, four shards to one | –", perSecond(PUTS, SHARDS), perSecond(PUTS, 1));
    }

    private void printRatio(String what, double[] above, double[] below) {
        double[] ratios = IntStream.range(0, rounds)
                .mapToDouble(i -> above[i] / below[i])
                .sorted()
                .toArray();
        System.out.printf(
                Locale.ROOT, "| %s | %.2f–%.2f–%.2f |%n", what, ratios[0], median(ratios), ratios[rounds - 1]);
    }

    private void printRows() {
        System.out.println(
                "\n| what | shards | requests/s | p50 | processor, all members | refused |\n|---|--:|--:|--:|--:|--:|");
        for (Row row : measured.keySet()) {
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %d | %,.0f | %.1f ms | %,.0f µs | %.0f |%n",
                    row.step.title,
                    row.shards,
                    median(perSecond(row.step, row.shards)),
                    median(of(row, ClusterMeasurement::p50Micros)) / 1e3,
                    row.step.work.entries()
                            * median(of(
                                    row,
                                    each -> each.leaderMicros() + (ClusterKind.MEMBERS - 1) * each.followerMicros())),
                    Arrays.stream(of(row, each -> (double) each.refused())).sum());
        }
    }

    private double[] perSecond(Step step, int shards) {
        return of(new Row(step, shards), each -> each.perSecond() / step.work.entries());
    }

    private double[] of(Row row, ToDoubleFunction<ClusterMeasurement> figure) {
        return measured.getOrDefault(row, List.of()).stream()
                .mapToDouble(figure)
                .toArray();
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
