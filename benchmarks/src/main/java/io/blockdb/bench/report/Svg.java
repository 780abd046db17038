package io.blockdb.bench.report;

import java.util.Locale;

/** A picture for the pages. It has its own background, because a page may be dark in a browser that prefers light. */
final class Svg {
    static final int WIDTH = 860;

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

    Svg(long height) {
        add("<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' viewBox='0 0 %1$d %2$d'>", WIDTH, height);
        svg.append(STYLE);
        add("<rect class='ground' width='%d' height='%d' rx='6'/>", WIDTH, height);
    }

    String end() {
        return svg + "</svg>\n";
    }

    void text(String style, int x, int y, String anchor, String text) {
        add("<text class='%s' x='%d' y='%d' text-anchor='%s'>%s</text>", style, x, y, anchor, text);
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation's library is not a dependency.
    void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
