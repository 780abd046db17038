package io.blockdb.bench;

import io.blockdb.bench.load.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares all engines. Each round runs all engines one after the other, for each size of values and each group of
 * workloads. Each run has its own process and directory.
 */
@Command(
        name = "compare",
        description = "Runs all workloads on all engines, interleaved, and writes the results as JSON.")
final class Compare implements Callable<Integer> {
    /** Workloads that share a process and a directory. The first ones of a group create the data for the others. */
    private static final List<List<Workload>> GROUPS = List.of(
            List.of(Workload.FILLSYNC, Workload.FILLSYNC8, Workload.FILLSYNC64, Workload.FILLBATCHSYNC),
            List.of(Workload.FILLSEQ),
            List.of(Workload.FILLBATCH),
            List.of(Workload.FILLRANDOMONCE),
            List.of(
                    Workload.FILLRANDOM,
                    Workload.READRANDOM,
                    Workload.READRANDOM2,
                    Workload.READMISSING,
                    Workload.SEEKRANDOM,
                    Workload.SCAN,
                    Workload.VERIFY,
                    Workload.OPEN,
                    Workload.OVERWRITE,
                    Workload.READWHILEWRITING),
            List.of(Workload.OPENCRASHED));

    @Option(
            names = "--sizes",
            split = ",",
            defaultValue = "100:1000000,1024:300000",
            description = "Bytes of a value and how many entries, for each size (default ${DEFAULT-VALUE}).")
    private List<String> sizes = List.of();

    @Option(
            names = "--engines",
            defaultValue = "blockdb,rocksdb,rocksdb-default,h2-mvstore,lmdb,sqlite",
            description = "Default ${DEFAULT-VALUE}.")
    private String engines = "";

    @Option(names = "--benchmarks", defaultValue = "", description = "Which workloads; all unless given.")
    private String benchmarks = "";

    @Option(names = "--rounds", defaultValue = "3", description = "Default ${DEFAULT-VALUE}.")
    private int rounds;

    @Option(
            names = "--neighbour-rounds",
            defaultValue = "1",
            description = "Rounds of the runs that no goal needs (default ${DEFAULT-VALUE}).")
    private int neighbourRounds;

    @Option(
            names = "--seconds",
            defaultValue = "60",
            description = "Longest duration of a workload (default ${DEFAULT-VALUE}).")
    private double seconds;

    @Option(
            names = "--neighbour-seconds",
            defaultValue = "5",
            description = "The same for runs that no goal needs (default ${DEFAULT-VALUE}).")
    private double neighbourSeconds;

    @Option(
            names = "--synced-seconds",
            defaultValue = "3",
            description = "The same for workloads that sync (default ${DEFAULT-VALUE}).")
    private double syncedSeconds;

    @Option(
            names = "--process-seconds",
            defaultValue = "300",
            description = "A process that takes longer is ended (default ${DEFAULT-VALUE}).")
    private double processSeconds;

    @Option(names = "--warmup", defaultValue = "250000", description = "Entries (default ${DEFAULT-VALUE}).")
    private long warmup;

    @Option(
            names = "--jvm",
            split = " ",
            defaultValue = "-Xms2g -Xmx2g -XX:+UseG1GC -XX:+AlwaysPreTouch",
            description = "Flags for all engines alike (default ${DEFAULT-VALUE}).")
    private List<String> jvmFlags = List.of();

    @Option(names = "--seed", defaultValue = "1", description = "Of keys and values (default ${DEFAULT-VALUE}).")
    private long seed;

    @Option(names = "--label", defaultValue = "", description = "What was measured: a commit, for instance.")
    private String label = "";

    @Option(
            names = "--dir",
            defaultValue = "target/benchmark-data",
            description = "Directory for the data; what is in it is deleted (default ${DEFAULT-VALUE}).")
    private Path directory = Path.of("");

    @Option(
            names = "--out",
            defaultValue = "benchmarks/results/compare.json",
            description = "Where results go (default ${DEFAULT-VALUE}).")
    private Path out = Path.of("");

    private final List<String> failures = new ArrayList<>();

    /** A size of values with the number of entries to use. */
    private record Size(int valueSize, long entries) {
        static Size parse(String text) {
            String[] parts = text.split(":", -1);
            if (parts.length != 2) {
                throw new IllegalArgumentException("a size is BYTES:ENTRIES, not '" + text + "'");
            }
            return new Size(Integer.parseInt(parts[0]), Long.parseLong(parts[1]));
        }
    }

    @Override
    public Integer call() throws Exception {
        List<EngineKind> all =
                Arrays.stream(engines.split(",", -1)).map(EngineKind::parse).toList();
        List<Workload> wanted = benchmarks.isEmpty() ? List.of(Workload.values()) : Workload.parseList(benchmarks);
        List<Size> parsed = sizes.stream().map(Size::parse).toList();
        Directories.fresh(directory);
        Machine machine = Machine.here(directory);
        Path lines = directory.resolve("results.jsonl");
        long begun = System.nanoTime();
        for (int round = 1; round <= rounds; round++) {
            for (Size size : parsed) {
                for (List<Workload> group : GROUPS) {
                    for (EngineKind engine : inOrder(all, round)) {
                        List<Workload> chosen = chosen(group, share(engine, wanted, size, round));
                        if (!chosen.isEmpty()) {
                            System.out.printf("-- round %d, %s, %d bytes: %s%n", round, engine, size.valueSize, chosen);
                            run(engine, chosen, size, round, lines);
                        }
                    }
                }
            }
        }
        System.out.printf("-- %.0f s in all%n", (System.nanoTime() - begun) / 1e9);
        ResultFiles.write(
                out, new CompareResults(machine, parameters(), ResultFiles.lines(lines, Measurement.class), failures));
        Directories.delete(directory);
        failures.forEach(System.err::println);
        return failures.isEmpty() ? 0 : 1;
    }

    /** The selected workloads of a group, and those that they need. */
    private static List<Workload> chosen(List<Workload> group, List<Workload> wanted) {
        List<Workload> chosen = new ArrayList<>(group);
        chosen.retainAll(wanted);
        Workload first = group.get(0);
        boolean needsFirst = chosen.stream().anyMatch(workload -> workload.kind() != first.kind());
        if (needsFirst && !chosen.contains(first)) {
            chosen.add(0, first);
        }
        return chosen;
    }

    /** Rotates the engines, so that each round starts with another one. */
    private static List<EngineKind> inOrder(List<EngineKind> engines, int round) {
        List<EngineKind> order = new ArrayList<>(engines);
        Collections.rotate(order, -(round - 1));
        return order;
    }

    /** The workloads in which an engine takes part. */
    private List<Workload> share(EngineKind engine, List<Workload> wanted, Size size, int round) {
        List<Workload> share = new ArrayList<>(wanted);
        if (!isMain(engine) && round > neighbourRounds) {
            share.retainAll(Goal.against(engine, size.valueSize));
        }
        if (engine != EngineKind.BLOCKDB) {
            share.remove(Workload.FILLRANDOMONCE);
        }
        return share;
    }

    private static boolean isMain(EngineKind engine) {
        return engine == EngineKind.BLOCKDB || engine == EngineKind.ROCKSDB;
    }

    private void run(EngineKind engine, List<Workload> workloads, Size size, int round, Path lines)
            throws IOException, InterruptedException {
        boolean compared = isMain(engine) || !Collections.disjoint(workloads, Goal.against(engine, size.valueSize));
        String names =
                String.join(",", workloads.stream().map(Workload::toString).toList());
        List<String> arguments = List.of(
                "worker",
                "--engine=" + engine,
                "--dir=" + directory.resolve("data"),
                "--entries=" + size.entries,
                "--value-size=" + size.valueSize,
                "--benchmarks=" + names,
                "--round=" + round,
                "--seconds=" + (compared ? seconds : neighbourSeconds),
                "--synced-seconds=" + syncedSeconds,
                "--warmup=" + warmup,
                "--warmup-seconds=" + (compared ? 3 : 0.5),
                "--seed=" + seed,
                "--json=" + lines);
        // Pending writes of the previous run must not slow down this one.
        Child.run(List.of("sync"), processSeconds);
        List<String> flags = new ArrayList<>(jvmFlags);
        Path temporary = Directories.fresh(directory.resolve("tmp"));
        flags.add("-Djava.io.tmpdir=" + temporary.toAbsolutePath());
        if (!Child.run(Child.command(engine, flags, arguments), processSeconds)) {
            failures.add("round " + round + ", " + engine + ", " + size.valueSize + " bytes, " + names
                    + ": did not end well within " + processSeconds + " s");
        }
    }

    private Map<String, String> parameters() {
        Map<String, String> parameters = new LinkedHashMap<>();
        parameters.put("label", label);
        parameters.put("sizes", String.join(",", sizes));
        parameters.put("rounds", Integer.toString(rounds));
        parameters.put("neighbour-rounds", Integer.toString(neighbourRounds));
        parameters.put("seconds", Double.toString(seconds));
        parameters.put("neighbour-seconds", Double.toString(neighbourSeconds));
        parameters.put("synced-seconds", Double.toString(syncedSeconds));
        parameters.put("warmup", Long.toString(warmup));
        parameters.put("jvm", String.join(" ", jvmFlags));
        parameters.put("seed", Long.toString(seed));
        return parameters;
    }
}
