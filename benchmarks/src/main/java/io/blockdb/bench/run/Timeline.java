package io.blockdb.bench.run;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * Records the operations of a long measurement. Each one counts in the second in which it ends.
 *
 * <p>Threading: one thread at a time.
 */
public final class Timeline {
    private static final long SECOND = 1_000_000_000;

    private final Histogram latencies = new Histogram(3);
    private final List<Bucket> seconds = new ArrayList<>();
    private long nanos = 1;

    /** One second of a plot. Both figures are 0 if no operation ended in it. */
    @JsonFormat(shape = JsonFormat.Shape.ARRAY)
    @JsonPropertyOrder({"perSecond", "maxMicros"})
    public record Point(long perSecond, long maxMicros) {}

    private static final class Bucket {
        long count;
        long maxNanos;
    }

    /**
     * Adds an operation. Its times are nanoseconds since the start of the measurement.
     *
     * @param count what it adds to the rate
     */
    public void record(long begun, long ended, long count) {
        while (seconds.size() <= ended / SECOND) {
            seconds.add(new Bucket());
        }
        Bucket bucket = seconds.get((int) (ended / SECOND));
        bucket.count += count;
        bucket.maxNanos = Math.max(bucket.maxNanos, ended - begun);
        latencies.recordValue(ended - begun);
        nanos = Math.max(nanos, ended);
    }

    /** The rate and the latencies of the whole time, in a new map. */
    public Map<Figure, Double> figures() {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(
                Figure.PER_SECOND,
                seconds.stream().mapToDouble(each -> each.count * 1e9).sum() / nanos);
        figures.put(Figure.P50_MICROS, latencies.getValueAtPercentile(50) / 1e3);
        figures.put(Figure.P99_MICROS, latencies.getValueAtPercentile(99) / 1e3);
        figures.put(Figure.P999_MICROS, latencies.getValueAtPercentile(99.9) / 1e3);
        figures.put(Figure.MAX_MICROS, latencies.getMaxValue() / 1e3);
        return figures;
    }

    /** A point for each second. The last one includes the incomplete second after it, which would look like a drop. */
    public List<Point> points() {
        List<Point> points = new ArrayList<>();
        int last = Math.max(0, seconds.size() - 2);
        seconds.subList(0, last).forEach(each -> points.add(new Point(each.count, each.maxNanos / 1000)));
        List<Bucket> rest = seconds.subList(last, seconds.size());
        points.add(new Point(
                rest.stream().mapToLong(each -> each.count).sum() * SECOND / (nanos - last * SECOND),
                rest.stream().mapToLong(each -> each.maxNanos).max().orElse(0) / 1000));
        return points;
    }
}
