package io.blockdb.bench;

import io.blockdb.bench.load.ClusterKind;
import io.blockdb.bench.load.ClusterMeasurement;
import io.blockdb.bench.load.ClusterStep;
import io.blockdb.bench.load.FollowerReturn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Writes the section of the report on clusters. */
final class ClusterTables {
    private static final double KILL_MEDIAN_MUST = 1_000;
    private static final double KILL_MEDIAN_GOAL = 700;
    private static final double KILL_MAX_MUST = 2_000;
    private static final double RETURN_MUST = 50;
    private static final double RETURN_GOAL = 150;
    private static final double KEPT_MUST = 0.7;

    private ClusterTables() {}

    static void write(Markdown page, ClusterResults results) {
        Machine machine = results.machine();
        Map<String, String> how = results.parameters();
        page.heading(2, "A cluster beside etcd");
        page.block("""
                Three members of BlockDB (%s) beside three of etcd %s, measured by `benchmarks/run --cluster` on %s, %d cores. All six
                processes and the load client share these cores, so the figures compare the systems. They do not say what three
                machines reach.

                - The client is one thread with raw sockets. Each connection has one request at a time. BlockDB is asked in JSON over
                  HTTP/1.1, etcd in gRPC, which costs it much less than its JSON gateway.
                - Both have their defaults and write durably before they answer. Only the size at which etcd refuses writes is raised.
                - Keys have 16 bytes, are put once and come in no order. Values have 100 bytes, half of them random. Gets choose from
                  20,000 keys. A batch is a transaction of 100 puts in etcd.
                - The systems take turns at each step, %s s each in %s rounds. The other one only sends heartbeats then.
                  Ratios are taken within a round.
                - Before that, BlockDB runs all steps for %s s, so that its JVMs compile them, and etcd for a tenth of that.
                """.formatted(
                        how.getOrDefault("label", ""),
                        how.getOrDefault("etcd", ""),
                        machine.cpu(),
                        machine.cores(),
                        how.getOrDefault("seconds", "?").replaceFirst("\\.0$", ""),
                        how.getOrDefault("rounds", "?"),
                        how.getOrDefault("warmup", "?").replaceFirst("\\.0$", "")));
        page.table(List.of("what", "measured as", "must", "goal", "measured", "verdict"), goals(results));
        page.block("Medians of the rounds. Times are those of a request. Processor time is that of a process for each"
                + " entry put or read, including the kernel's work for it.");
        page.table(
                List.of(
                        "what",
                        "system",
                        "entries/s",
                        "p50",
                        "p99",
                        "processor: leader",
                        "a follower",
                        "the load client"),
                figures(results));
        long refused = results.measurements().stream()
                .mapToLong(ClusterMeasurement::refused)
                .sum();
        if (refused > 0) {
            page.block("%,d requests were refused and are not counted.".formatted(refused));
        }
    }

    private static List<List<String>> goals(ClusterResults results) {
        List<List<String>> rows = new ArrayList<>();
        for (ClusterStep step : ClusterStep.values()) {
            if (step == ClusterStep.PUT_ALONE) {
                Spread millis = spread(results, ClusterKind.BLOCKDB, step, m -> m.p99Micros() / 1e3);
                rows.add(row(step.title(), "p99, ms", millis, millis.median(), step.must(), step.goal(), true));
            } else {
                Spread ratios = ratios(results, step);
                rows.add(row(step.title(), "ratio to etcd", ratios, ratios.median(), step.must(), step.goal(), false));
            }
        }
        Spread kills = kills(results, ClusterKind.BLOCKDB);
        String what = "leader killed, until the next acknowledged write";
        rows.add(row(what, "median, ms", kills, kills.median(), KILL_MEDIAN_MUST, KILL_MEDIAN_GOAL, true));
        rows.add(row(what, "longest, ms", kills, kills.max(), KILL_MAX_MUST, KILL_MAX_MUST, true));
        Spread rival = kills(results, ClusterKind.ETCD);
        rows.add(List.of(what + ", etcd", "ms", "–", "–", rival.text(Figures::number), "–"));
        FollowerReturn back = results.followerReturn();
        if (back != null) {
            String follower = "a follower that lacks " + Figures.number(back.megabytes())
                    + " MB of values, from its start until it serves";
            double speed = back.megabytes() / back.seconds();
            double kept = back.putsMeanwhile() / back.putsBefore();
            rows.add(row(follower, "MB/s", new Spread(List.of(speed)), speed, RETURN_MUST, RETURN_GOAL, false));
            rows.add(row(
                    "puts meanwhile", "ratio to before", new Spread(List.of(kept)), kept, KEPT_MUST, KEPT_MUST, false));
        }
        return rows;
    }

    private static List<String> row(
            String what, String unit, Spread found, double decisive, double must, double goal, boolean lowerIsBetter) {
        String bound = lowerIsBetter ? "≤ " : "≥ ";
        return List.of(
                what,
                unit,
                bound + Figures.number(must),
                bound + Figures.number(goal),
                found.text(Figures::number),
                Verdict.of(decisive, must, goal, lowerIsBetter).toString());
    }

    /** BlockDB's throughput by etcd's, for each round that has both. */
    static Spread ratios(ClusterResults results, ClusterStep step) {
        int rounds = results.measurements().stream()
                .mapToInt(ClusterMeasurement::round)
                .max()
                .orElse(0);
        return new Spread(IntStream.rangeClosed(1, rounds)
                .mapToObj(round -> perSecond(results, ClusterKind.BLOCKDB, step, round)
                        / perSecond(results, ClusterKind.ETCD, step, round))
                .filter(ratio -> !ratio.isNaN())
                .toList());
    }

    private static double perSecond(ClusterResults results, ClusterKind kind, ClusterStep step, int round) {
        return results.measurements().stream()
                .filter(m -> isOf(m, kind, step) && m.round() == round)
                .mapToDouble(ClusterMeasurement::perSecond)
                .findFirst()
                .orElse(Double.NaN);
    }

    private static boolean isOf(ClusterMeasurement measurement, ClusterKind kind, ClusterStep step) {
        return measurement.system().equals(kind.toString())
                && measurement.step().equals(step.name());
    }

    private static Spread spread(
            ClusterResults results, ClusterKind kind, ClusterStep step, ToDoubleFunction<ClusterMeasurement> figure) {
        return new Spread(results.measurements().stream()
                .filter(m -> isOf(m, kind, step))
                .map(figure::applyAsDouble)
                .toList());
    }

    private static Spread kills(ClusterResults results, ClusterKind kind) {
        return new Spread(results.leaderKills().getOrDefault(kind.toString(), List.of()));
    }

    private static List<List<String>> figures(ClusterResults results) {
        List<List<String>> rows = new ArrayList<>();
        for (ClusterStep step : ClusterStep.values()) {
            for (ClusterKind kind : ClusterKind.values()) {
                rows.add(List.of(
                        step.title(),
                        kind.toString(),
                        Figures.rate(spread(results, kind, step, ClusterMeasurement::perSecond)
                                .median()),
                        time(results, kind, step, ClusterMeasurement::p50Micros),
                        time(results, kind, step, ClusterMeasurement::p99Micros),
                        time(results, kind, step, ClusterMeasurement::leaderMicros),
                        time(results, kind, step, ClusterMeasurement::followerMicros),
                        time(results, kind, step, ClusterMeasurement::clientMicros)));
            }
        }
        return rows;
    }

    private static String time(
            ClusterResults results, ClusterKind kind, ClusterStep step, ToDoubleFunction<ClusterMeasurement> figure) {
        return Figures.time(spread(results, kind, step, figure).median());
    }
}
