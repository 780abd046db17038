package io.blockdb.bench.run;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One measurement of one system.
 *
 * @param group the table that it belongs to
 * @param row what was measured, as the table names it
 * @param system who was measured, and over which protocol
 * @param round number of the round, from 1
 * @param timeline each second of a long measurement; empty for the others
 */
public record Sample(
        String group,
        String row,
        String system,
        int round,
        Map<Figure, Double> figures,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<Timeline.Point> timeline) {
    public Sample {
        figures = new TreeMap<>(figures);
    }

    public Sample(String group, String row, String system, int round, Map<Figure, Double> figures) {
        this(group, row, system, round, figures, List.of());
    }
}
