package io.blockdb.bench.load;

import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Timeline;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests on a schedule, whether or not earlier ones are answered. Latency counts from when a request was due,
 * so a stall counts for every request that it delays. An instance runs once.
 *
 * <p>Threading: one thread sends. Answers may come in any thread.
 */
public final class FixedRate {
    /** A request fails if it has no answer so long after it was due. So a run ends even if the servers hang. */
    static final long TIMEOUT_NANOS = 30_000_000_000L;

    /** Further requests wait in the client, as they would for a pool of connections. */
    private static final int OPEN_MAX = 256;

    private final LongSupplier clock;
    private final LongConsumer sleep;
    private final Semaphore room = new Semaphore(OPEN_MAX);
    private final Timeline timeline = new Timeline();
    private long sent;
    private long failed;

    /** What a run has measured. */
    public record Result(long requests, Map<Figure, Double> figures, List<Timeline.Point> points) {}

    public FixedRate() {
        this(System::nanoTime, LockSupport::parkNanos);
    }

    FixedRate(LongSupplier clock, LongConsumer sleep) {
        this.clock = clock;
        this.sleep = sleep;
    }

    /**
     * Returns when every request has ended.
     *
     * @param request starts a request, which must end within the given nanoseconds
     */
    public Result run(int perSecond, double seconds, LongFunction<CompletableFuture<?>> request)
            throws InterruptedException {
        return run(perSecond, seconds, () -> false, request);
    }

    /** As {@link #run(int, double, LongFunction)}, but goes on after that time while a condition holds. */
    public Result run(int perSecond, double seconds, BooleanSupplier goesOn, LongFunction<CompletableFuture<?>> request)
            throws InterruptedException {
        long start = clock.getAsLong();
        LongSupplier now = () -> clock.getAsLong() - start;
        for (; sent < perSecond * seconds || goesOn.getAsBoolean(); sent++) {
            long due = sent * 1_000_000_000 / perSecond;
            for (long early; (early = due - now.getAsLong()) > 0; ) {
                sleep.accept(early);
            }
            room.acquire();
            var unused = request.apply(due + TIMEOUT_NANOS - now.getAsLong())
                    .whenComplete((answer, failure) -> end(due, now.getAsLong(), failure));
        }
        room.acquire(OPEN_MAX);
        Map<Figure, Double> figures = timeline.figures();
        figures.put(Figure.FAILED, (double) failed);
        return new Result(sent, figures, timeline.points());
    }

    private synchronized void end(long due, long ended, @Nullable Throwable failure) {
        if (failure != null && failed++ == 0) {
            System.err.println("The first request that failed: " + failure);
        }
        timeline.record(due, ended, failure == null ? 1 : 0);
        room.release();
    }
}
