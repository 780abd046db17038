package io.blockdb.bench.servers;

import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.load.Work;
import io.blockdb.bench.run.Figure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/**
 * Measures writes that arrive at any member, and that most members must forward. It runs nothing else, so the JIT compilers
 * have less to do than in {@link ClusterPart}.
 */
@Command(
        name = "forwarding",
        description = "Measures writes that are spread over three members: beside etcd, and with four shards.")
public final class ForwardingPart extends ServersPart {
    // The group, the rows and a system in the results. Each Raft group has 16 connections.
    public static final String SPREAD = "spread over all members";
    public static final String PUTS = "puts";
    public static final String TRANSACTIONS = "transactions";
    public static final String FOUR_SHARDS = "four shards, gRPC";

    private static final int MEMBERS = 3;

    /** The members with shards get the rest of the warm-up. They run more code, and fewer writes a second. */
    private static final double ONE_LEDGER_SHARE = 0.4;

    public ForwardingPart() {
        super("forwarding", 12, 2, 200);
    }

    @Override
    void compare() throws Exception {
        Members etcd = startEtcd(MEMBERS);
        List<Row> all = new ArrayList<>(rows(List.of(new Contender(ETCD, etcd, Protocol.ETCD)), Step.PUT_SPREAD));
        all.addAll(warm("one ledger", GRPC, 1, ONE_LEDGER_SHARE, Step.PUT_SPREAD, Step.TRANSACTION_SPREAD));
        attempt(
                FOUR_SHARDS,
                () -> all.addAll(warm(
                        "four shards",
                        FOUR_SHARDS,
                        Contender.SHARDS,
                        1 - ONE_LEDGER_SHARE,
                        Step.PUT_SPREAD_64,
                        Step.TRANSACTION_SPREAD_64)));
        runOnce(etcd, all);
        rounds(round -> {
            for (Row row : turns(all, round)) {
                Contender contender = row.contenders().get(0);
                String title = row.step().work == Work.PUT ? PUTS : TRANSACTIONS;
                sample(SPREAD, title, contender.name(), round, () -> measure(contender, row.step()));
            }
        });
    }

    /** Starts a cluster and warms it up, unless none of its steps is wanted. Returns its rows. */
    private List<Row> warm(String title, String system, int shards, double share, Step... steps)
            throws IOException, InterruptedException {
        if (rows(List.of(), steps).isEmpty()) {
            return List.of();
        }
        Members members = startBlockDb(MEMBERS, shards);
        if (shards > 1) {
            members.awaitBalance();
        }
        List<Row> rows = rows(List.of(new Contender(system, members, Protocol.GRPC)), steps);
        warmUp(title, members, rows, share);
        return rows;
    }

    private Map<Figure, Double> measure(Contender contender, Step step) throws IOException, InterruptedException {
        settle();
        ProcessorTime used = ProcessorTime.from(contender.members().processes());
        Map<Figure, Double> figures = new EnumMap<>(contender.measure(step, seconds()));
        figures.put(Figure.COMPILER_SHARE, used.compilerShare());
        return figures;
    }
}
