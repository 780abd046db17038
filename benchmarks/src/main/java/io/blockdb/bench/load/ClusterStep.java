package io.blockdb.bench.load;

/** A step of the comparison of clusters, and what is wanted of BlockDB there. */
public enum ClusterStep {
    PUT_LEADER_16("puts, 16 connections to the leader", ClusterWork.PUT, 16, true, 1.5, 2),
    PUT_ALL_16("puts, 16 connections to all members", ClusterWork.PUT, 16, false, 1.5, 2),
    PUT_LEADER_64("puts, 64 connections to the leader", ClusterWork.PUT, 64, true, 2, 4),
    PUT_LEADER_256("puts, 256 connections to the leader", ClusterWork.PUT, 256, true, 2, 4),
    BATCH_LEADER_16("entries in batches of 100, 16 connections to the leader", ClusterWork.BATCH, 16, true, 5, 8),
    TRANSACTION_LEADER_16(
            "entries in transactions of two conditions and two puts, 16 connections to the leader",
            ClusterWork.TRANSACTION,
            16,
            true,
            2,
            4),
    GET_LINEARIZABLE_64(
            "linearizable gets, 64 connections to all members", ClusterWork.GET_LINEARIZABLE, 64, false, 2, 4),
    GET_EVENTUAL_64("eventual gets, 64 connections to all members", ClusterWork.GET_EVENTUAL, 64, false, 5, 8),
    /** Wanted is a p99 in milliseconds, not a ratio. */
    PUT_ALONE("puts, one connection to the leader", ClusterWork.PUT, 1, true, 10, 5);

    private final String title;
    private final ClusterWork work;
    private final int connections;
    private final boolean toLeader;
    private final double must;
    private final double goal;

    ClusterStep(String title, ClusterWork work, int connections, boolean toLeader, double must, double goal) {
        this.title = title;
        this.work = work;
        this.connections = connections;
        this.toLeader = toLeader;
        this.must = must;
        this.goal = goal;
    }

    public String title() {
        return title;
    }

    public ClusterWork work() {
        return work;
    }

    public int connections() {
        return connections;
    }

    /** Whether all requests go to the leader; otherwise the connections are shared out among the members. */
    public boolean toLeader() {
        return toLeader;
    }

    public double must() {
        return must;
    }

    public double goal() {
        return goal;
    }
}
