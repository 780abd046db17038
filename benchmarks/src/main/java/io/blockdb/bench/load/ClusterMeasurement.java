package io.blockdb.bench.load;

/**
 * One measurement of one system.
 *
 * @param system which one, see {@link ClusterKind}
 * @param step what was measured, see {@link ClusterStep}
 * @param round number of the round, from 1
 * @param perSecond entries put or read per second
 * @param p50Micros median time of a request
 * @param p99Micros 99th percentile of these times
 * @param maxMicros longest of these times
 * @param refused requests that were answered with an error; they count in no other figure
 * @param leaderMicros processor time of the leader per entry
 * @param followerMicros processor time of a follower per entry
 * @param clientMicros processor time of the load client per entry
 */
public record ClusterMeasurement(
        String system,
        String step,
        int round,
        double perSecond,
        double p50Micros,
        double p99Micros,
        double maxMicros,
        long refused,
        double leaderMicros,
        double followerMicros,
        double clientMicros) {}
