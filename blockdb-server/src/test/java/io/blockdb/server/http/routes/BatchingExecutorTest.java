package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Only the test moves the clock, and it counts in hours. So no wait ends by itself. */
final class BatchingExecutorTest {
    private final AtomicLong hours = new AtomicLong();
    private final Queue<Runnable> serial = new ConcurrentLinkedQueue<>();
    private final BatchingExecutor executor =
            new BatchingExecutor(serial::add, Duration.ofHours(5), () -> TimeUnit.HOURS.toNanos(hours.get()));

    /** Each task takes an hour. */
    private void submit(int tasks) {
        for (int i = 0; i < tasks; i++) {
            executor.execute(hours::incrementAndGet);
        }
    }

    /** Runs the queued tasks in a new thread, until that ends or waits. */
    private Thread runUntil(Thread.State expected) throws InterruptedException {
        Thread thread = new Thread(() -> {
            while (!serial.isEmpty()) {
                serial.remove().run();
            }
        });
        thread.setDaemon(true);
        thread.start();
        while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
            thread.join(1);
        }
        assertEquals(expected, thread.getState());
        return thread;
    }

    private void runWithoutWaiting(int tasks) throws InterruptedException {
        submit(tasks);
        runUntil(Thread.State.TERMINATED).join();
    }

    @Test
    void aLoneCallerNeverWaitsAlsoIfItReturnsBeforeItsTaskEnds() throws InterruptedException {
        executor.execute(() -> submit(1));
        runWithoutWaiting(0);
        runWithoutWaiting(1);
        runWithoutWaiting(1);
        assertEquals(3, hours.get());
    }

    @Test
    void twoHalvesBecomeOneBatch() throws InterruptedException {
        executor.execute(() -> submit(3));
        submit(2);
        Thread thread = runUntil(Thread.State.TIMED_WAITING);
        assertEquals(2, hours.get());

        submit(2);
        thread.join();
        runWithoutWaiting(0);
        assertEquals(7, hours.get());
    }

    @Test
    void callersThatStayAwayAreAwaitedOnceAndOnlyAsLongAsTheirBatchTook() throws InterruptedException {
        runWithoutWaiting(3);
        hours.addAndGet(3);
        runWithoutWaiting(1);
        runWithoutWaiting(1);
    }

    @Test
    void aSlowBatchCausesNoLongWait() throws InterruptedException {
        runWithoutWaiting(20);
        hours.addAndGet(5);
        runWithoutWaiting(1);
    }

    @Test
    void neitherAFailureNorAnInterruptLosesATask() throws InterruptedException {
        executor.execute(() -> {
            throw new IllegalStateException();
        });
        submit(2);
        assertThrows(IllegalStateException.class, serial.remove()::run);
        runWithoutWaiting(0);

        submit(1);
        Thread thread = runUntil(Thread.State.TIMED_WAITING);
        thread.interrupt();
        thread.join();
        assertEquals(3, hours.get());
    }
}
