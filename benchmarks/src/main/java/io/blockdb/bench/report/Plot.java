package io.blockdb.bench.report;

import io.blockdb.bench.run.Sample;
import io.blockdb.bench.run.Timeline.Point;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.function.DoubleFunction;
import java.util.function.ToDoubleFunction;

/** Rate and latency over time, as SVG. Each row of the results has two panels, with a line for each system. */
final class Plot {
    private static final int TOP = 40;
    private static final int ROW = 215;
    private static final int PANEL_WIDTH = 335;
    private static final int PANEL_HEIGHT = 130;
    private static final int RATE_LEFT = 75;
    private static final int LATENCY_LEFT = 495;
    private static final int LEGEND_STEP = 190;
    private static final int TICKS_MAX = 6;
    private static final List<String> COLORS = List.of("#2f81f7", "#e8801a", "#2da58a", "#a371d7");

    private final Svg svg;
    private final List<String> systems;

    /** An axis has a tick at each multiple of its step. */
    private record Axis(double min, double max, double step, DoubleFunction<String> label) {
        static Axis linear(double max, DoubleFunction<String> label) {
            double least = Math.max(1, max / TICKS_MAX);
            double power = Math.pow(10, Math.floor(Math.log10(least)));
            double step = power * (least <= power ? 1 : least <= 2 * power ? 2 : least <= 5 * power ? 5 : 10);
            return new Axis(0, Math.max(1, Math.ceil(max / step)) * step, step, label);
        }

        double share(double value) {
            return (value - min) / (max - min);
        }
    }

    private Plot(int rows, List<String> systems) {
        this.svg = new Svg(TOP + (long) rows * ROW);
        this.systems = systems;
    }

    /** Draws the first round of some rows, for these systems only. Their order decides their colors. */
    static String of(List<Measured> rows, List<String> systems) {
        Plot plot = new Plot(rows.size(), systems);
        for (int i = 0; i < systems.size(); i++) {
            plot.svg.add("<path d='M%d 20h22' stroke='%s' stroke-width='3'/>", 16 + i * LEGEND_STEP, COLORS.get(i));
            plot.svg.text("row", 44 + i * LEGEND_STEP, 24, "start", systems.get(i));
        }
        for (int i = 0; i < rows.size(); i++) {
            plot.row(rows.get(i), TOP + i * ROW);
        }
        return plot.svg.end();
    }

    private void row(Measured row, int top) {
        List<Sample> lines = row.samples().stream()
                .filter(sample -> sample.round() == 1 && systems.contains(sample.system()))
                .toList();
        List<Point> points =
                lines.stream().flatMap(line -> line.timeline().stream()).toList();
        LongSummaryStatistics micros = points.stream()
                .mapToLong(Point::maxMicros)
                .filter(each -> each > 0)
                .summaryStatistics();
        svg.text("head", 16, top + 16, "start", row.title());
        if (micros.getCount() == 0) {
            return;
        }
        Axis rate = Axis.linear(
                (double) points.stream().mapToLong(Point::perSecond).max().orElseThrow(), Figures::number);
        Axis latency = new Axis(
                Math.floor(Math.log10((double) micros.getMin())),
                Math.floor(Math.log10((double) micros.getMax())) + 1,
                1,
                exponent -> Figures.time(Math.pow(10, exponent)));
        int bottom = top + 50 + PANEL_HEIGHT;
        panel("completed in each second", RATE_LEFT, bottom, rate, lines, point -> (double) point.perSecond());
        panel(
                "the longest call in each second",
                LATENCY_LEFT,
                bottom,
                latency,
                lines,
                point -> Math.log10((double) point.maxMicros()));
    }

    private void panel(
            String title, int left, int bottom, Axis axis, List<Sample> lines, ToDoubleFunction<Point> value) {
        svg.text("note", left, bottom - PANEL_HEIGHT - 12, "start", title);
        for (double tick = axis.min; tick <= axis.max; tick += axis.step) {
            int y = bottom - (int) Math.round(axis.share(tick) * PANEL_HEIGHT);
            svg.add("<path class='grid' d='M%d %dh%d'/>", left, y, PANEL_WIDTH);
            svg.text("note", left - 6, y + 4, "end", axis.label.apply(tick));
        }
        Axis time = Axis.linear(
                lines.stream().mapToInt(line -> line.timeline().size()).max().orElseThrow(),
                seconds -> Figures.number(seconds) + " s");
        for (double tick = 0; tick <= time.max; tick += time.step) {
            svg.text(
                    "note",
                    left + (int) (time.share(tick) * PANEL_WIDTH),
                    bottom + 19,
                    "middle",
                    time.label.apply(tick));
        }
        for (Sample line : lines) {
            StringBuilder points = new StringBuilder();
            for (int i = 0; i < line.timeline().size(); i++) {
                double y =
                        bottom - axis.share(value.applyAsDouble(line.timeline().get(i))) * PANEL_HEIGHT;
                // A second in which no call ended has no latency.
                if (Double.isFinite(y)) {
                    points.append(String.format(Locale.ROOT, "%.1f,%.1f ", left + time.share(i + 1) * PANEL_WIDTH, y));
                }
            }
            svg.add(
                    "<polyline fill='none' stroke='%s' stroke-width='1.2' stroke-linejoin='round' opacity='0.85' points='%s'/>",
                    COLORS.get(systems.indexOf(line.system())),
                    points.toString().strip());
        }
    }
}
