package io.blockdb.bench.report;

import java.util.function.DoubleFunction;

/**
 * The ratio of two systems' figures.
 *
 * @param value the quotient of their medians, which a reader can calculate from the table; NaN if one is missing
 * @param rounds the quotients within each round
 */
record Ratio(double value, Spread rounds) {
    /** The value, followed by the lowest and the highest round if there are several. */
    String text(DoubleFunction<String> format) {
        return rounds.sorted().size() < 2
                ? format.apply(value)
                : "%s (%s–%s)".formatted(format.apply(value), format.apply(rounds.min()), format.apply(rounds.max()));
    }
}
