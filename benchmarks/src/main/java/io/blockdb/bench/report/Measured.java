package io.blockdb.bench.report;

import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The samples of one row of the results. */
record Measured(Results results, String group, String title) {
    /** The rows of a group, in the order in which they were measured. */
    static List<Measured> rows(Results results, String group) {
        return results.samples().stream()
                .filter(sample -> sample.group().equals(group))
                .map(Sample::row)
                .distinct()
                .map(title -> new Measured(results, group, title))
                .toList();
    }

    List<Sample> samples() {
        return results.samples().stream()
                .filter(sample -> sample.group().equals(group) && sample.row().equals(title))
                .toList();
    }

    List<String> systems() {
        return samples().stream().map(Sample::system).distinct().toList();
    }

    private Map<Integer, Double> byRound(String system, Figure figure) {
        Map<Integer, Double> values = new TreeMap<>();
        for (Sample sample : samples()) {
            Double value = sample.figures().get(figure);
            if (sample.system().equals(system) && value != null) {
                values.put(sample.round(), value);
            }
        }
        return values;
    }

    Spread of(String system, Figure figure) {
        return new Spread(List.copyOf(byRound(system, figure).values()));
    }

    /** NaN if it was not measured. */
    double median(String system, Figure figure) {
        return of(system, figure).median();
    }

    /** The figure of one system divided by that of another one. */
    Ratio ratio(String above, String below, Figure figure) {
        Map<Integer, Double> divisors = byRound(below, figure);
        Spread rounds = new Spread(byRound(above, figure).entrySet().stream()
                .map(each -> each.getValue() / divisors.getOrDefault(each.getKey(), Double.NaN))
                .filter(Double::isFinite)
                .toList());
        return new Ratio(median(above, figure) / median(below, figure), rounds);
    }

    /** Above 1 if {@code own} is better: its rate is higher, or its time or size is lower. */
    Ratio gain(String own, String rival, Figure figure) {
        return figure == Figure.PER_SECOND ? ratio(own, rival, figure) : ratio(rival, own, figure);
    }

    /** The median of a figure, with its unit if it is a time. */
    String text(String system, Figure figure) {
        return switch (figure) {
            case MICROS, P50_MICROS, P99_MICROS -> Figures.time(median(system, figure));
            default -> Figures.number(median(system, figure));
        };
    }

    /** Whether the row has times of single events instead of rates. */
    boolean isTime() {
        return samples().stream().noneMatch(sample -> sample.figures().containsKey(Figure.PER_SECOND));
    }

    /** How many times as fast one system is as another one. */
    Ratio speed(String own, String rival) {
        return gain(own, rival, isTime() ? Figure.MICROS : Figure.PER_SECOND);
    }

    /** The median rate, or time. */
    String result(String system) {
        return text(system, isTime() ? Figure.MICROS : Figure.PER_SECOND);
    }
}
