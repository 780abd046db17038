package io.blockdb.bench;

import io.blockdb.bench.load.ClusterEntries;
import io.blockdb.bench.load.ClusterKind;
import io.blockdb.bench.load.ClusterLoad;
import io.blockdb.bench.load.ClusterMeasurement;
import io.blockdb.bench.load.ClusterMembers;
import io.blockdb.bench.load.ClusterStep;
import io.blockdb.bench.load.ClusterWork;
import io.blockdb.bench.load.Directories;
import io.blockdb.bench.load.FollowerReturn;
import io.blockdb.bench.load.LeaderKill;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares a cluster of BlockDB with one of etcd. Both have three members on this machine, which take turns. */
@Command(name = "cluster", description = "Measures three members of BlockDB beside three of etcd, on the loopback.")
final class ClusterCompare implements Callable<Integer> {
    /** Keys that gets choose from. */
    private static final int KEYS_READ = 20_000;

    private static final int WARMUP_ROUNDS = 6;
    private static final double SYNC_SECONDS_MAX = 20;

    @Option(names = "--etcd", defaultValue = "", description = "The program etcd; default: the one on the PATH.")
    private String etcd = "";

    @Option(
            names = "--blockdb",
            defaultValue = "target/blockdb/bin/blockdb-server",
            description = "The server of BlockDB (default ${DEFAULT-VALUE}).")
    private Path blockdb = Path.of("");

    @Option(
            names = "--steps",
            split = ",",
            description = "What to measure: ${COMPLETION-CANDIDATES}; all unless given.")
    private List<ClusterStep> steps = List.of(ClusterStep.values());

    @Option(names = "--rounds", defaultValue = "3", description = "Default ${DEFAULT-VALUE}.")
    private int rounds;

    @Option(names = "--seconds", defaultValue = "4", description = "Duration of a step (default ${DEFAULT-VALUE}).")
    private double seconds;

    @Option(
            names = "--warmup",
            defaultValue = "180",
            description = "Seconds in which the JVMs compile before the first round (default ${DEFAULT-VALUE}).")
    private double warmup;

    @Option(names = "--kills", defaultValue = "20", description = "Leaders to kill (default ${DEFAULT-VALUE}).")
    private int kills;

    @Option(
            names = "--behind",
            defaultValue = "1000",
            description = "Megabytes that a follower misses (default ${DEFAULT-VALUE}).")
    private int behind;

    @Option(
            names = "--minutes",
            defaultValue = "20",
            description = "After this time nothing new is measured (default ${DEFAULT-VALUE}).")
    private double minutes;

    @Option(names = "--port", defaultValue = "24100", description = "First of 23 ports (default ${DEFAULT-VALUE}).")
    private int port;

    @Option(names = "--label", defaultValue = "", description = "What was measured: a commit, for instance.")
    private String label = "";

    @Option(
            names = "--dir",
            defaultValue = "target/benchmark-data",
            description = "Directory for the data; what is in it is deleted (default ${DEFAULT-VALUE}).")
    private Path directory = Path.of("");

    @Option(
            names = "--out",
            defaultValue = "benchmarks/results/cluster.json",
            description = "Where results go (default ${DEFAULT-VALUE}).")
    private Path out = Path.of("");

    private final List<ClusterMeasurement> measurements = new ArrayList<>();
    private final Map<String, List<Double>> leaderKills = new TreeMap<>();
    private @Nullable FollowerReturn followerReturn;
    private int sets;
    private long deadline;

    @Override
    public Integer call() throws Exception {
        deadline = System.nanoTime() + (long) (minutes * 60e9);
        String rival = etcd.isEmpty() ? onPath("etcd") : etcd;
        if (rival.isEmpty() || !Files.isExecutable(Path.of(rival))) {
            System.err.println(
                    "The program etcd is missing. Debian's package etcd-server and conda-forge's etcd have it, and"
                            + " https://github.com/etcd-io/etcd/releases. Put it on the PATH, or give its place with"
                            + " --etcd.");
            return 1;
        }
        if (!Files.isExecutable(blockdb)) {
            System.err.println(blockdb + " is missing. Build it with mvn -q -B -DskipTests package");
            return 1;
        }
        Directories.fresh(directory);
        Machine machine = Machine.here(directory);
        boolean complete;
        try (ClusterMembers first = new ClusterMembers(ClusterKind.ETCD, ClusterKind.MEMBERS, rival, directory, port);
                ClusterMembers second = new ClusterMembers(
                        ClusterKind.BLOCKDB, ClusterKind.MEMBERS, blockdb.toString(), directory, port)) {
            List<ClusterMembers> both = List.of(first, second);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> both.forEach(ClusterCompare::stop)));
            complete = compare(both);
        }
        ResultFiles.write(
                out, new ClusterResults(machine, parameters(rival), measurements, leaderKills, followerReturn));
        Directories.delete(directory);
        if (!complete) {
            System.err.println("The time was over before everything was measured.");
        }
        return complete ? 0 : 1;
    }

    private static String onPath(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(folder -> Path.of(folder, program))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElse("");
    }

    static void stop(ClusterMembers members) {
        try {
            members.close();
        } catch (IOException e) {
            System.err.println("The data of " + members.kind() + " could not be deleted: " + e);
        }
    }

    /** Measures everything. Returns false if the time was over before. */
    private boolean compare(List<ClusterMembers> both) throws IOException, InterruptedException {
        Map<ClusterKind, Integer> existing = new EnumMap<>(ClusterKind.class);
        for (ClusterMembers members : both) {
            members.start();
            existing.put(members.kind(), prepare(members));
        }
        for (int round = 1; round <= rounds; round++) {
            for (ClusterStep step : steps) {
                for (ClusterMembers members : inOrder(both, round)) {
                    if (System.nanoTime() > deadline) {
                        return false;
                    }
                    measure(members, step, round, existing.getOrDefault(members.kind(), 0));
                }
            }
        }
        if (behind > 0) {
            followerReturn = FollowerReturn.measure(both.get(1), ClusterEntries.fresh(++sets), behind);
            print("%s%n", followerReturn);
        }
        for (int kill = 1; kill <= kills; kill++) {
            for (ClusterMembers members : inOrder(both, kill)) {
                if (System.nanoTime() > deadline) {
                    return false;
                }
                double millis = LeaderKill.millis(members, ClusterEntries.fresh(++sets));
                leaderKills
                        .computeIfAbsent(members.kind().toString(), name -> new ArrayList<>())
                        .add(millis);
                print("%-8s leader killed, next write after %,.0f ms%n", members.kind(), millis);
            }
        }
        return true;
    }

    /** The system that begins changes with each round. */
    private static List<ClusterMembers> inOrder(List<ClusterMembers> both, int round) {
        return round % 2 == 1 ? both : List.of(both.get(1), both.get(0));
    }

    /** Puts the keys for gets and warms up. Returns the set of these keys. */
    private int prepare(ClusterMembers members) throws IOException, InterruptedException {
        int set = ++sets;
        new ClusterLoad(members, ClusterWork.BATCH, ClusterEntries.fresh(set))
                .send(members.addresses(), ClusterKind.MEMBERS, KEYS_READ / ClusterWork.BATCH.entries());
        // etcd is compiled already.
        double each = (members.kind() == ClusterKind.ETCD ? warmup / 10 : warmup) / WARMUP_ROUNDS / steps.size();
        for (int round = 0; round < WARMUP_ROUNDS; round++) {
            for (ClusterStep step : steps) {
                run(members, step, 0, set, each);
            }
        }
        return set;
    }

    private void measure(ClusterMembers members, ClusterStep step, int round, int existing)
            throws IOException, InterruptedException {
        // Pending writes of the other system must not slow down this one.
        Child.run(List.of("sync"), SYNC_SECONDS_MAX);
        ClusterMeasurement found = run(members, step, round, existing, seconds);
        measurements.add(found);
        print(
                "%-8s %-55s %,9.0f/s  p50 %7.2f ms  p99 %7.2f ms  CPU of leader %5.1f µs, follower %5.1f µs, client"
                        + " %4.1f µs%s%n",
                members.kind(),
                step.title(),
                found.perSecond(),
                found.p50Micros() / 1e3,
                found.p99Micros() / 1e3,
                found.leaderMicros(),
                found.followerMicros(),
                found.clientMicros(),
                found.refused() == 0 ? "" : "  refused: " + found.refused());
    }

    private ClusterMeasurement run(ClusterMembers members, ClusterStep step, int round, int existing, double duration)
            throws IOException, InterruptedException {
        int leader = members.leader();
        ClusterEntries entries =
                step.work().reads() ? ClusterEntries.existing(existing, KEYS_READ) : ClusterEntries.fresh(++sets);
        return new ClusterLoad(members, step.work(), entries)
                .measure(
                        step.name(),
                        step.connections(),
                        round,
                        step.toLeader() ? List.of(members.address(leader)) : members.addresses(),
                        leader,
                        duration / 5,
                        duration);
    }

    private static void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, format, values);
    }

    private Map<String, String> parameters(String rival) throws IOException {
        Process version = new ProcessBuilder(rival, "--version").start();
        String etcdVersion = new String(version.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .findFirst()
                .orElse("")
                .replace("etcd Version: ", "");
        Map<String, String> parameters = new LinkedHashMap<>();
        parameters.put("label", label);
        parameters.put("etcd", etcdVersion);
        parameters.put("rounds", Integer.toString(rounds));
        parameters.put("seconds", Double.toString(seconds));
        parameters.put("warmup", Double.toString(warmup));
        parameters.put("kills", Integer.toString(kills));
        parameters.put("java-opts", System.getenv().getOrDefault("BLOCKDB_JAVA_OPTS", ""));
        return parameters;
    }
}
