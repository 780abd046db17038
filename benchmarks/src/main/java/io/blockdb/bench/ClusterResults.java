package io.blockdb.bench;

import io.blockdb.bench.load.ClusterMeasurement;
import io.blockdb.bench.load.FollowerReturn;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The results of a comparison of clusters.
 *
 * @param machine where they were measured
 * @param parameters how they were measured
 * @param measurements one for each system, step and round
 * @param leaderKills milliseconds from the death of a leader to the next acknowledged write, by system
 * @param followerReturn how a follower caught up; null if that was not measured
 */
record ClusterResults(
        Machine machine,
        Map<String, String> parameters,
        List<ClusterMeasurement> measurements,
        Map<String, List<Double>> leaderKills,
        @Nullable FollowerReturn followerReturn) {}
