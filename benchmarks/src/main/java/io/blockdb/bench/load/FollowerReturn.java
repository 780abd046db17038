package io.blockdb.bench.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * How a follower of BlockDB catches up while clients write to the leader.
 *
 * @param megabytes how many megabytes of values it had missed
 * @param seconds from the start of its process until it serves
 * @param putsBefore puts a second just before its start
 * @param putsMeanwhile puts a second until it serves
 */
public record FollowerReturn(int megabytes, double seconds, double putsBefore, double putsMeanwhile) {

    private static final ClusterStep LOAD = ClusterStep.PUT_LEADER_16;
    private static final double BEFORE_SECONDS = 4;
    private static final int MEGABYTES_AT_ONCE = 100;

    /** Kills a follower, writes, and starts it again. */
    public static FollowerReturn measure(ClusterMembers members, ClusterEntries entries, int megabytes)
            throws IOException, InterruptedException {
        int leader = members.leader();
        int follower = (leader + 1) % ClusterKind.MEMBERS;
        List<InetSocketAddress> target = List.of(members.address(leader));
        members.kill(follower);
        for (int left = megabytes; left > 0; left -= MEGABYTES_AT_ONCE) {
            new ClusterLoad(members, ClusterWork.MEGABYTE, entries).send(target, 2, Math.min(left, MEGABYTES_AT_ONCE));
        }
        double before = new ClusterLoad(members, LOAD.work(), entries)
                .measure(LOAD.name(), LOAD.connections(), 0, target, leader, BEFORE_SECONDS, BEFORE_SECONDS)
                .perSecond();
        FutureTask<Double> restart = new FutureTask<>(() -> {
            long begin = System.nanoTime();
            members.restart(follower);
            return (System.nanoTime() - begin) / 1e9;
        });
        new Thread(restart, "restart").start();
        DoubleSummaryStatistics meanwhile = new DoubleSummaryStatistics();
        while (!restart.isDone()) {
            meanwhile.accept(new ClusterLoad(members, LOAD.work(), entries)
                    .measure(LOAD.name(), LOAD.connections(), 0, target, leader, 0, 1)
                    .perSecond());
        }
        try {
            return new FollowerReturn(megabytes, restart.get(), before, meanwhile.getAverage());
        } catch (ExecutionException e) {
            throw new IOException("the follower did not come back", e.getCause());
        }
    }
}
