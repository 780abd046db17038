package io.blockdb.bench.servers;

import io.blockdb.bench.load.ClientLoad;
import io.blockdb.bench.load.Entries;
import io.blockdb.bench.load.LeaderHint;
import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.load.RequestLoad;
import io.blockdb.bench.load.Traffic;
import io.blockdb.bench.load.Work;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Machine;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.HdrHistogram.Histogram;

/**
 * Servers, and the protocol in which they are asked.
 *
 * @param name the system in the results
 */
record Contender(String name, Members members, Protocol protocol) {
    static final int SHARDS = 4;

    /** The keys that gets choose from. They are the first ones of set 0. */
    private static final int KEYS_READ = 20_000;

    private static final AtomicInteger SETS = new AtomicInteger();

    /** The unmeasured time before a measurement, as a part of the measured time. */
    private static final double LEAD_IN = 0.2;

    /** A measurement fails if a larger part of its requests is refused. */
    private static final double REFUSED_MAX = 0.01;

    /** A measurement without any answer goes on for so long. */
    private static final long STALL_NANOS = 10_000_000_000L;

    /** Keys that no server has yet. */
    static Entries fresh() {
        return Entries.fresh(SETS.incrementAndGet());
    }

    /** Puts the keys that gets ask for. */
    void fill() throws IOException {
        Work work = protocol == Protocol.RESP ? Work.PUT : Work.BATCH;
        int depth = protocol == Protocol.RESP ? 100 : 1;
        try (RequestLoad load =
                new RequestLoad(members.addresses(protocol), protocol, work, 4, depth, Entries.fresh(0))) {
            load.send(KEYS_READ / work.entries());
        }
    }

    /** Starts the requests of a step. */
    Traffic traffic(Step step, int leader) throws IOException {
        Entries entries = step.work.reads() ? Entries.existing(0, KEYS_READ) : fresh();
        if (step == Step.TRANSACTION_SPREAD || step == Step.TRANSACTION_SPREAD_64) {
            entries = entries.alternating(SHARDS);
        }
        List<InetSocketAddress> targets = members.addresses(protocol);
        if (step.route == Step.Route.LEADER) {
            targets = List.of(targets.get(leader));
        } else if (step.route == Step.Route.FOLLOWING && protocol == Protocol.HTTP) {
            return new ClientLoad(targets, step.connections, entries);
        } else if (step.route == Step.Route.FOLLOWING && protocol == Protocol.GRPC) {
            targets = LeaderHint.follow(targets, entries);
        }
        return new RequestLoad(targets, protocol, step.work, step.connections, step.depth, entries);
    }

    /** Runs a step for some time, after a short lead-in. */
    Map<Figure, Double> measure(Step step, double seconds) throws IOException, InterruptedException {
        int leader = members.leader();
        List<ProcessHandle> all = members.processes();
        try (Traffic traffic = traffic(step, leader)) {
            traffic.run(seconds * LEAD_IN);
            long ofAll = -ProcessorTime.of(all);
            long ofLeader = -ProcessorTime.of(all.get(leader));
            long ofClient = -Machine.processorNanos();
            long begun = System.nanoTime();
            Traffic.Answers answers;
            do {
                answers = traffic.run(seconds);
            } while (answers.nanos().getTotalCount() + answers.refused() == 0
                    && System.nanoTime() - begun < STALL_NANOS);
            long nanos = System.nanoTime() - begun;
            ofClient += Machine.processorNanos();
            ofLeader += ProcessorTime.of(all.get(leader));
            ofAll += ProcessorTime.of(all);

            Histogram times = answers.nanos();
            if (times.getTotalCount() == 0 || answers.refused() > times.getTotalCount() * REFUSED_MAX) {
                throw new IOException("%,d requests were refused, and %,d served"
                        .formatted(answers.refused(), times.getTotalCount()));
            }
            double entries = (double) times.getTotalCount() * step.work.entries();
            double thousands = entries * 1e3;
            Map<Figure, Double> figures = new EnumMap<>(Figure.class);
            figures.put(Figure.PER_SECOND, entries * 1e9 / nanos);
            figures.put(Figure.P50_MICROS, times.getValueAtPercentile(50) / 1e3);
            figures.put(Figure.P99_MICROS, times.getValueAtPercentile(99) / 1e3);
            figures.put(Figure.CPU_MICROS, ofLeader / thousands);
            if (all.size() > 1) {
                figures.put(Figure.FOLLOWER_CPU_MICROS, (ofAll - ofLeader) / thousands / (all.size() - 1));
                figures.put(Figure.MEMBERS_CPU_MICROS, ofAll / thousands);
            }
            figures.put(Figure.CLIENT_CPU_MICROS, ofClient / thousands);
            figures.put(Figure.REFUSED, (double) answers.refused());
            return figures;
        }
    }
}
