package io.blockdb.bench.report;

import java.util.List;
import java.util.function.DoubleFunction;

/**
 * The values of several rounds.
 *
 * @param sorted the values, the lowest first
 */
record Spread(List<Double> sorted) {
    Spread {
        sorted = sorted.stream().sorted().toList();
    }

    boolean isEmpty() {
        return sorted.isEmpty();
    }

    double min() {
        return isEmpty() ? Double.NaN : sorted.get(0);
    }

    /** The median, or NaN if there are no values. */
    double median() {
        if (isEmpty()) {
            return Double.NaN;
        }
        int half = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(half) : (sorted.get(half - 1) + sorted.get(half)) / 2;
    }

    double max() {
        return isEmpty() ? Double.NaN : sorted.get(sorted.size() - 1);
    }

    /** Lowest value, median and highest value; a single value alone, or a dash if there is none. */
    String text(DoubleFunction<String> format) {
        return switch (sorted.size()) {
            case 0 -> Figures.NONE;
            case 1 -> format.apply(median());
            default -> format.apply(min()) + "–" + format.apply(median()) + "–" + format.apply(max());
        };
    }
}
