package io.blockdb.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Timeline.Point;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The clock is simulated. */
class FixedRateTest {
    private static final long MILLI = 1_000_000;

    private long now = 77 * MILLI;
    private final FixedRate load = new FixedRate(() -> now, nanos -> now += nanos);

    @Test
    void aStallCountsForEveryRequestThatWasDueInIt() throws InterruptedException {
        List<Long> timeouts = new ArrayList<>();
        FixedRate.Result result = load.run(1000, 10, timeout -> {
            now += timeouts.size() == 1000 ? 2000 * MILLI : 0;
            timeouts.add(timeout);
            return CompletableFuture.completedFuture("");
        });

        assertEquals(2_000_000, result.figures().get(Figure.MAX_MICROS), 2000);
        assertEquals(1_990_000, result.figures().get(Figure.P999_MICROS), 2000);
        assertEquals(1_900_000, result.figures().get(Figure.P99_MICROS), 2000);
        assertEquals(FixedRate.TIMEOUT_NANOS - 1999 * MILLI, timeouts.get(1001));
        assertEquals(
                List.of(1000L, 0L, 0L, 3000L, 1000L, 1000L, 1000L, 1000L, 1000L),
                result.points().stream().map(Point::perSecond).toList());
        assertEquals(2_000_000, result.points().get(3).maxMicros());
    }

    @Test
    void theLoadGoesOnWhileItsConditionHolds() throws InterruptedException {
        long start = now;
        FixedRate.Result result =
                load.run(10, 1, () -> now - start < 3000 * MILLI, timeout -> CompletableFuture.completedFuture(""));

        assertEquals(31, result.requests());
    }

    @Test
    void aFailureCountsInTheLatencyButNotInTheRate() throws InterruptedException {
        CompletableFuture<String> first = new CompletableFuture<>();
        long start = now;
        FixedRate.Result result = load.run(1, 5, timeout -> {
            if (now - start == 4000 * MILLI) {
                first.completeExceptionally(new IOException("expected by the test"));
            }
            return now == start ? first : CompletableFuture.completedFuture("");
        });

        assertEquals(1, result.figures().get(Figure.FAILED));
        assertEquals(1, result.figures().get(Figure.PER_SECOND));
        assertEquals(4_000_000, result.figures().get(Figure.MAX_MICROS), 4000);
    }
}
