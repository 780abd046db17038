package io.blockdb.client;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** The client's source of time and random numbers. Tests replace it. */
interface ClientClock {
    /** The implementation that uses the system clock and real random numbers. */
    ClientClock SYSTEM = new ClientClock() {
        private static final SecureRandom RANDOM = new SecureRandom();
        private static final int KEY_LENGTH = 16;

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void after(Duration pause, Runnable task) {
            CompletableFuture.delayedExecutor(pause.toNanos(), TimeUnit.NANOSECONDS)
                    .execute(task);
        }

        @Override
        public double jitter() {
            return ThreadLocalRandom.current().nextDouble();
        }

        @Override
        public String newIdempotencyKey() {
            byte[] key = new byte[KEY_LENGTH];
            RANDOM.nextBytes(key);
            return HexFormat.of().formatHex(key);
        }
    };

    /** Returns a monotonic time in nanoseconds, like {@link System#nanoTime}. */
    long nanoTime();

    /** Schedules a task to run after a pause. */
    void after(Duration pause, Runnable task);

    /** Returns a random number from 0 to 1, for the jitter of a retry's backoff. */
    double jitter();

    /** Returns a new idempotency key, which is unique and unguessable. */
    String newIdempotencyKey();
}
