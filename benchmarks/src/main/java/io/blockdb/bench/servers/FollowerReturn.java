package io.blockdb.bench.servers;

import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.load.RequestLoad;
import io.blockdb.bench.load.Traffic;
import io.blockdb.bench.load.Work;
import io.blockdb.bench.run.Figure;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;

/** Measures how a follower of BlockDB catches up while clients write to the leader. */
final class FollowerReturn {
    private static final int MEGABYTES_AT_ONCE = 100;
    private static final double SLICE_SECONDS = 0.2;

    private FollowerReturn() {}

    /** Nanoseconds from the start of the follower's process. */
    private record Times(long listening, long serving) {}

    /**
     * Kills a follower, writes values, and starts it again.
     *
     * @param secondsBefore how long the writes are measured before that start
     */
    static Map<Figure, Double> measure(Contender contender, int megabytes, double secondsBefore) throws Exception {
        Members members = contender.members();
        int leader = members.leader();
        int follower = (leader + 1) % members.processes().size();
        List<InetSocketAddress> target =
                List.of(members.addresses(Protocol.HTTP).get(leader));
        members.kill(follower);
        double before;
        try {
            for (int left = megabytes; left > 0; left -= MEGABYTES_AT_ONCE) {
                try (RequestLoad load =
                        new RequestLoad(target, Protocol.HTTP, Work.MEGABYTE, 2, 1, Contender.fresh())) {
                    load.send(Math.min(left, MEGABYTES_AT_ONCE));
                }
            }
            before = contender.measure(Step.PUT_16, secondsBefore).getOrDefault(Figure.PER_SECOND, 0.0);
        } finally {
            members.restart(follower);
        }
        long begun = System.nanoTime();
        FutureTask<Times> waiting = new FutureTask<>(() -> {
            members.awaitListening(follower);
            long listening = System.nanoTime() - begun;
            members.awaitServing(follower);
            return new Times(listening, System.nanoTime() - begun);
        });
        new Thread(waiting, "follower").start();
        long puts = 0;
        try (Traffic traffic = contender.traffic(Step.PUT_16, leader)) {
            while (!waiting.isDone()) {
                puts += traffic.run(SLICE_SECONDS).nanos().getTotalCount();
            }
        }
        double meanwhile = puts * 1e9 / (System.nanoTime() - begun);
        Times times = waiting.get();
        return Map.of(
                Figure.BYTES,
                megabytes * 1e6,
                Figure.MICROS,
                times.serving() / 1e3,
                Figure.START_MICROS,
                times.listening() / 1e3,
                Figure.BYTES_PER_SECOND,
                megabytes * 1e6 / (times.serving() / 1e9),
                Figure.WRITES_PER_SECOND,
                meanwhile,
                Figure.WRITES_BEFORE_PER_SECOND,
                before);
    }
}
