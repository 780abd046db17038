package io.blockdb.bench.report;

import java.util.List;
import java.util.Locale;

/**
 * The chart of the summary, as SVG. A bar goes from "as fast" to the median on a logarithmic axis, so a loss is as long
 * as the same gain. The chart has its own background, because a page may be dark in a browser that prefers light.
 */
final class Chart {
    private static final int WIDTH = 860;
    private static final int LINE = 22;
    private static final int TOP = 62;
    private static final int MIDDLE = 562;
    private static final int PER_DOUBLING = 60;
    private static final List<String> TICKS = List.of("⅛", "¼", "½", "1", "2", "4", "8");
    private static final int DOUBLINGS = TICKS.size() / 2;

    private static final String STYLE = """
            <style>
            text { font: 13px system-ui, sans-serif; fill: #1f2328 }
            .head { font-weight: 600 } .note { fill: #59636e } .ground { fill: #fff }
            .grid { stroke: #d8dee4 } .mark { stroke: #1f2328 } .gain { fill: #5aa2e8 } .loss { fill: #f0923b }
            @media (prefers-color-scheme: dark) {
              text { fill: #e6edf3 } .note { fill: #9da7b3 } .ground { fill: #0d1117 }
              .grid { stroke: #30363d } .mark { stroke: #e6edf3 } .gain { fill: #2f74c0 } .loss { fill: #b8601a }
            }
            </style>
            """;

    private final StringBuilder svg = new StringBuilder();

    private Chart() {}

    static String of(List<Headline> rows) {
        return new Chart().draw(rows);
    }

    private String draw(List<Headline> rows) {
        long sections = rows.stream().map(Headline::section).distinct().count();
        long height = TOP + (rows.size() + sections) * LINE + LINE / 2;
        add("<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' viewBox='0 0 %1$d %2$d'>", WIDTH, height);
        svg.append(STYLE);
        add("<rect class='ground' width='%d' height='%d' rx='6'/>", WIDTH, height);
        text("head", 16, 24, "start", "How many times as fast BlockDB is");
        text("note", 16, 44, "start", "Bar: median. Line: lowest to highest round.");
        text("note", MIDDLE - 12, 24, "end", "← slower");
        text("note", MIDDLE + 12, 24, "start", "faster →");
        text("note", WIDTH - 16, 44, "end", "median");
        for (int i = 0; i < TICKS.size(); i++) {
            int x = MIDDLE + (i - DOUBLINGS) * PER_DOUBLING;
            text("note", x, 44, "middle", TICKS.get(i));
            add("<path class='%s' d='M%d %dV%d'/>", x == MIDDLE ? "mark" : "grid", x, TOP - 10, height - 10);
        }
        int y = TOP - LINE / 2;
        String section = "";
        for (Headline row : rows) {
            if (!row.section().equals(section)) {
                section = row.section();
                y += LINE;
                text("head", 16, y + 4, "start", section);
            }
            y += LINE;
            bar(row, y);
        }
        return svg + "</svg>\n";
    }

    private void bar(Headline row, int y) {
        Spread speed = row.speed();
        text("row", 28, y + 4, "start", row.title());
        text("head", WIDTH - 16, y + 4, "end", Figures.ratio(speed.median()));
        if (!speed.isEmpty()) {
            long x = x(speed.median());
            add(
                    "<rect class='%s' x='%d' y='%d' width='%d' height='14'/>",
                    speed.median() < 1 ? "loss" : "gain", Math.min(x, MIDDLE), y - 7, Math.abs(x - MIDDLE));
            add("<path class='mark' d='M%d %dH%d'/>", x(speed.min()), y, x(speed.max()));
        }
    }

    /** A ratio beyond the axis is drawn a little beyond its end. */
    private static long x(double ratio) {
        double end = DOUBLINGS + 0.3;
        return MIDDLE + Math.round(Math.max(-end, Math.min(end, Math.log(ratio) / Math.log(2))) * PER_DOUBLING);
    }

    private void text(String style, int x, int y, String anchor, String text) {
        add("<text class='%s' x='%d' y='%d' text-anchor='%s'>%s</text>", style, x, y, anchor, text);
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation's library is not a dependency.
    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
