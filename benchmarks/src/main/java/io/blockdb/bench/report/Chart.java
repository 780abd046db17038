package io.blockdb.bench.report;

import java.util.List;

/**
 * The chart of the summary, as SVG. A bar goes from "as fast" to the ratio on a logarithmic axis, so a loss is as long
 * as the same gain.
 */
final class Chart {
    private static final int LINE = 22;
    private static final int TOP = 62;
    private static final int MIDDLE = 562;
    private static final int PER_DOUBLING = 60;
    private static final List<String> TICKS = List.of("⅛", "¼", "½", "1", "2", "4", "8");
    private static final int DOUBLINGS = TICKS.size() / 2;

    private final long height;
    private final Svg svg;

    private Chart(List<Headline> rows) {
        long sections = rows.stream().map(Headline::section).distinct().count();
        this.height = TOP + (rows.size() + sections) * LINE + LINE / 2;
        this.svg = new Svg(height);
    }

    static String of(List<Headline> rows) {
        return new Chart(rows).draw(rows);
    }

    private String draw(List<Headline> rows) {
        svg.text("head", 16, 24, "start", "How many times as fast BlockDB is");
        svg.text("note", 16, 44, "start", "Bar: ratio of the medians. Line: lowest to highest round.");
        svg.text("note", MIDDLE - 12, 24, "end", "← slower");
        svg.text("note", MIDDLE + 12, 24, "start", "faster →");
        svg.text("note", Svg.WIDTH - 16, 44, "end", "ratio");
        for (int i = 0; i < TICKS.size(); i++) {
            int x = MIDDLE + (i - DOUBLINGS) * PER_DOUBLING;
            svg.text("note", x, 44, "middle", TICKS.get(i));
            svg.add("<path class='%s' d='M%d %dV%d'/>", x == MIDDLE ? "mark" : "grid", x, TOP - 10, height - 10);
        }
        int y = TOP - LINE / 2;
        String section = "";
        for (Headline row : rows) {
            if (!row.section().equals(section)) {
                section = row.section();
                y += LINE;
                svg.text("head", 16, y + 4, "start", section);
            }
            y += LINE;
            bar(row, y);
        }
        return svg.end();
    }

    private void bar(Headline row, int y) {
        Ratio speed = row.speed();
        svg.text("row", 28, y + 4, "start", row.title());
        svg.text("head", Svg.WIDTH - 16, y + 4, "end", Figures.ratio(speed.value()));
        if (!speed.rounds().isEmpty()) {
            long x = x(speed.value());
            svg.add(
                    "<rect class='%s' x='%d' y='%d' width='%d' height='14'/>",
                    speed.value() < 1 ? "loss" : "gain", Math.min(x, MIDDLE), y - 7, Math.abs(x - MIDDLE));
            svg.add(
                    "<path class='mark' d='M%d %dH%d'/>",
                    x(speed.rounds().min()), y, x(speed.rounds().max()));
        }
    }

    /** A ratio beyond the axis is drawn a little beyond its end. */
    private static long x(double ratio) {
        double end = DOUBLINGS + 0.3;
        return MIDDLE + Math.round(Math.max(-end, Math.min(end, Math.log(ratio) / Math.log(2))) * PER_DOUBLING);
    }
}
