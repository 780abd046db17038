package io.blockdb.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that advances only when the client pauses or a test says so. Pauses end at once. */
final class TestTiming implements ClientClock {
    private final AtomicLong now = new AtomicLong();
    private final AtomicInteger keys = new AtomicInteger();

    /** The pauses that the client made. */
    final List<Duration> pauses = new CopyOnWriteArrayList<>();

    void advance(Duration time) {
        now.addAndGet(time.toNanos());
    }

    @Override
    public long nanoTime() {
        return now.get();
    }

    @Override
    public void after(Duration pause, Runnable task) {
        pauses.add(pause);
        now.addAndGet(pause.toNanos());
        task.run();
    }

    @Override
    public double jitter() {
        return 1;
    }

    @Override
    public String newIdempotencyKey() {
        return "key-" + keys.incrementAndGet();
    }
}
