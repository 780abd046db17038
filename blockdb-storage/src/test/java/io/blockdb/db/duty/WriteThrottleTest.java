package io.blockdb.db.duty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A writer that is faster than a simulated disk, on a simulated clock. */
class WriteThrottleTest {
    private static final int BATCH_BYTES = 300_000;
    private static final int BATCH_MICROS = 1_000;
    private static final double STALL_BYTES = 256e6;

    private long micros;
    private double unwritten;
    private int asked;
    private final WriteThrottle throttle = new WriteThrottle(() -> micros);

    private void pass(long time, double megabytesPerSecond) {
        micros += time;
        unwritten = Math.max(0, unwritten - megabytesPerSecond * time);
    }

    /** Writes a batch, and returns its delay in microseconds. */
    private long write(double megabytesPerSecond) {
        long begin = micros;
        while (throttle.delayNanos() > 0) {
            pass(50, megabytesPerSecond);
        }
        long delay = micros - begin;
        throttle.charge(BATCH_BYTES);
        unwritten += BATCH_BYTES;
        pass(BATCH_MICROS, megabytesPerSecond);
        return delay;
    }

    @ParameterizedTest
    @ValueSource(doubles = {2, 20, 100})
    @Tag("gate")
    void delaysGrowGraduallyUntilTheWriterIsAsSlowAsTheDisk(double megabytesPerSecond) {
        throttle.setSource("disk", () -> 2 * unwritten / STALL_BYTES - 1);
        double sustained = BATCH_BYTES / megabytesPerSecond - BATCH_MICROS;
        long last = 0;
        for (int i = 0; i < 3000; i++) {
            long delay = write(megabytesPerSecond);
            assertEquals((double) last, (double) delay, sustained / 15, "the step at batch " + i);
            assertTrue(delay < 1.05 * sustained, "no delay overshoots");
            assertTrue(unwritten < STALL_BYTES, "no stall");
            last = delay;
        }
        assertEquals(sustained, (double) last, sustained / 20);

        unwritten = 0;
        assertEquals(0, write(megabytesPerSecond), "the delay ends with its cause");
    }

    @Test
    void aDelayIsInProportionToTheBytesAndHasALimit() {
        throttle.setSource("disk", () -> 0.5);
        throttle.charge((64 << 10) + 40_000);
        assertEquals(1_000_000, throttle.delayNanos());
        throttle.charge(80_000);
        assertEquals(3_000_000, throttle.delayNanos());
        throttle.setSource("other", () -> 1);
        assertEquals(2e9, (double) throttle.delayNanos(), 1e6);
    }

    @Test
    void withoutPressureFewWritesAskTheSources() {
        throttle.setSource("idle", () -> {
            asked++;
            return 0;
        });
        for (int i = 0; i < 10_000; i++) {
            assertEquals(0, throttle.delayNanos());
            throttle.charge(100);
        }
        assertEquals(15, asked);
    }
}
