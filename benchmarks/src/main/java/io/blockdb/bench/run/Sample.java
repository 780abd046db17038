package io.blockdb.bench.run;

import java.util.Map;
import java.util.TreeMap;

/**
 * One measurement of one system.
 *
 * @param group the table that it belongs to
 * @param row what was measured, as the table names it
 * @param system who was measured, and over which protocol
 * @param round number of the round, from 1
 */
public record Sample(String group, String row, String system, int round, Map<Figure, Double> figures) {
    public Sample {
        figures = new TreeMap<>(figures);
    }
}
