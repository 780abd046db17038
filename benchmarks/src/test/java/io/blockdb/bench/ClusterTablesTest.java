package io.blockdb.bench;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bench.load.ClusterKind;
import io.blockdb.bench.load.ClusterMeasurement;
import io.blockdb.bench.load.ClusterStep;
import io.blockdb.bench.load.FollowerReturn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The section of the report on clusters. */
class ClusterTablesTest {
    private static ClusterMeasurement measurement(ClusterKind kind, ClusterStep step, int round, double perSecond) {
        return new ClusterMeasurement(
                kind.toString(), step.name(), round, perSecond, 1_000, 6_000, 9_000, 0, 50, 40, 5);
    }

    @Test
    void theMediansOfTheRoundsDecide() {
        List<ClusterMeasurement> all = new ArrayList<>();
        double[] ratios = {1.6, 9, 1.2};
        for (int round = 1; round <= ratios.length; round++) {
            double speed = 1_000 * round;
            all.add(measurement(ClusterKind.ETCD, ClusterStep.PUT_LEADER_16, round, speed));
            all.add(measurement(ClusterKind.BLOCKDB, ClusterStep.PUT_LEADER_16, round, speed * ratios[round - 1]));
        }
        all.add(measurement(ClusterKind.BLOCKDB, ClusterStep.PUT_ALONE, 1, 500));
        Machine machine = new Machine("a cpu", 2, 24, "Linux 1", "ext4", "a JVM", 1800, Map.of());
        Map<String, List<Double>> kills =
                Map.of("blockdb", List.of(600.0, 650.0, 2_500.0), "etcd", List.of(1_500.0, 1_400.0, 1_900.0));
        Markdown page = new Markdown();

        ClusterTables.write(
                page,
                new ClusterResults(
                        machine,
                        Map.of("rounds", "3", "seconds", "5.0"),
                        all,
                        kills,
                        new FollowerReturn(1000, 10, 400, 200)));

        String text = page.toString();
        assertTrue(text.contains("\n- The client is one thread"), text);
        for (String row : List.of(
                "| puts, 16 connections to the leader | ratio to etcd | ≥ 1.50 | ≥ 2.00 | 1.20–1.60–9.00 | must only |",
                "| eventual gets, 64 connections to all members | ratio to etcd | ≥ 5.00 | ≥ 8.00 | – | not measured |",
                "| puts, one connection to the leader | p99, ms | ≤ 10.0 | ≤ 5.00 | 6.00 | must only |",
                "| MB/s | ≥ 50.0 | ≥ 150 | 100 | must only |",
                "| puts meanwhile | ratio to before | ≥ 0.70 | ≥ 0.70 | 0.50 | **missed** |",
                "| median, ms | ≤ 1,000 | ≤ 700 | 600–650–2,500 | met |",
                "| longest, ms | ≤ 2,000 | ≤ 2,000 | 600–650–2,500 | **missed** |")) {
            assertTrue(text.contains(row), row + " is not in\n" + text);
        }
    }
}
