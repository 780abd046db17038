package io.blockdb.bench.servers;

import io.blockdb.bench.load.FirstWrite;
import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.load.Traffic;
import io.blockdb.bench.run.Baseline;
import io.blockdb.bench.run.Figure;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures three members on this machine. What ends a member comes last, because a new JVM has compiled nothing. */
@Command(name = "cluster", description = "Measures three members beside three of etcd, on the loopback.")
public final class ClusterPart extends ServersPart {
    // Groups and systems in the results.
    public static final String EARLY = "after ten seconds";
    public static final String CATCH_UP = "catching up";
    public static final String KILL = "failover";
    public static final String SINGLE = "one server, gRPC";

    private static final int MEMBERS = 3;

    /** Longer than the heartbeat interval of both systems, so that kills come at any point of it. */
    private static final int KILL_MOMENT_MILLIS = 200;

    @Option(names = "--kills", description = "The leaders to kill (default ${DEFAULT-VALUE}).")
    private int kills = 3;

    @Option(names = "--behind", description = "Megabytes that a follower misses (default ${DEFAULT-VALUE}).")
    private int behind = 500;

    public ClusterPart() {
        super("cluster", 20, 0.8, 180);
    }

    @Override
    void compare() throws Exception {
        Contender etcd = new Contender(ETCD, startEtcd(MEMBERS), Protocol.ETCD);
        Contender grpc = new Contender(GRPC, startBlockDb(MEMBERS, 1), Protocol.GRPC);
        for (Contender contender : List.of(grpc, etcd)) {
            sample(EARLY, Step.PUT_16.title(), contender.name(), 1, () -> early(contender));
            contender.fill();
        }
        attempt(BESIDE_ETCD, () -> besideEtcd(etcd, grpc));
        if (behind > 0) {
            sample(
                    CATCH_UP,
                    "a follower catches up beside writes",
                    GRPC,
                    1,
                    () -> FollowerReturn.measure(grpc, (int) scaled(behind, 10), 2 * seconds()));
        }
        for (int kill = 1; kill <= scaled(kills, Math.min(kills, 1)); kill++) {
            for (Contender contender : turns(List.of(etcd, grpc), kill)) {
                sample(
                        KILL,
                        "from killing the leader to the next write",
                        contender.name(),
                        kill,
                        () -> kill(contender));
            }
        }
    }

    /** Measures a new cluster after its first ten seconds of load. */
    private Map<Figure, Double> early(Contender contender) throws IOException, InterruptedException {
        try (Traffic traffic =
                contender.traffic(Step.PUT_16, contender.members().leader())) {
            traffic.run(scaled(10, 1));
        }
        return contender.measure(Step.PUT_16, seconds());
    }

    private void besideEtcd(Contender etcd, Contender grpc) throws Exception {
        try (Members alone = startBlockDb(1, 1)) {
            Contender http = new Contender(HTTP, grpc.members(), Protocol.HTTP);
            List<Contender> three = List.of(etcd, grpc, http);
            List<Contender> four = new ArrayList<>(three);
            four.add(new Contender(SINGLE, alone, Protocol.GRPC));
            List<Row> rows = new ArrayList<>(rows(three, Step.PUT_ALONE));
            rows.addAll(rows(four, Step.PUT_16));
            rows.addAll(rows(three, Step.PUT_FOLLOWING));
            rows.addAll(rows(four, Step.PUT_64, Step.PUT_256, Step.BATCH));
            rows.addAll(rows(three, Step.TRANSACTION, Step.GET_LINEARIZABLE, Step.GET_EVENTUAL));
            for (Row row : rows(three, Step.PUT_FOLLOWING)) {
                // The client's code is compiled in this JVM, which the warm-up of the members does not watch.
                attempt("the warm-up of the Java client", () -> http.measure(row.step(), scaled(6, 0.3)));
            }
            List<Contender> baseline = startBaseline(MEMBERS, Protocol.GRPC, Protocol.HTTP);
            List<Row> all = withBaseline(rows, baseline);
            warmUp("three members", grpc.members(), all, 1);
            if (!baseline.isEmpty()) {
                Contender first = baseline.get(0);
                settle();
                sample(EARLY, Step.PUT_16.title(), first.name(), 1, () -> early(first));
                first.fill();
                warmUp("three members" + Baseline.ROW, first.members(), all, 1);
            }
            warmUp("one server", alone, all, 0.15);
            runOnce(etcd.members(), all);
            rounds(round -> takeTurns(BESIDE_ETCD, all, round));
            if (!baseline.isEmpty()) {
                baseline.get(0).members().close();
            }
        }
    }

    /** Kills the leader and measures until the next acknowledged write. Afterwards all members serve again. */
    private Map<Figure, Double> kill(Contender contender) throws IOException, InterruptedException {
        settle();
        Members members = contender.members();
        int leader = members.leader();
        List<InetSocketAddress> survivors = new ArrayList<>(members.addresses(contender.protocol()));
        survivors.remove(leader);
        Thread.sleep(ThreadLocalRandom.current().nextInt(KILL_MOMENT_MILLIS));
        long killed = System.nanoTime();
        members.kill(leader);
        try {
            FirstWrite.await(survivors, contender.protocol(), Contender.fresh());
            return Map.of(Figure.MICROS, (System.nanoTime() - killed) / 1e3);
        } finally {
            members.restart(leader);
            members.awaitServing(leader);
        }
    }
}
