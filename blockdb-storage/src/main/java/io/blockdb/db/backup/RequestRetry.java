package io.blockdb.db.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Retries the requests of a restore or a verification with exponential backoff while the bucket is unavailable, for at
 * most 15 minutes.
 *
 * <p>Thread-safe.
 */
final class RequestRetry {
    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(15);

    private final Consumer<String> messages;
    private final Countdown untilNextMessage =
            new Countdown(Environment.system().clock()::instant);

    /**
     * The retry timeout. It starts at the first failure after a success, and is shared so that the waits of several
     * threads do not add up.
     */
    private final Countdown timeout = new Countdown(Environment.system().clock()::instant);

    private final AtomicBoolean noted = new AtomicBoolean();
    private volatile boolean failing;

    RequestRetry(Consumer<String> messages) {
        this.messages = messages;
    }

    <T extends @Nullable Object> T send(BucketObjects.Request<T> request) throws IOException {
        for (long pause = FIRST_PAUSE.toMillis(); ; pause = Math.min(2 * pause, LONGEST_PAUSE.toMillis())) {
            try {
                T response = request.send();
                failing = false;
                return response;
            } catch (Bucket.UnavailableException e) {
                failed(e);
            }
            try {
                Thread.sleep(pause);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for the bucket");
            }
        }
    }

    /** Shows a message to the user, on the first call only. */
    void noteOnce(String message) {
        if (!noted.getAndSet(true)) {
            messages.accept(message);
        }
    }

    private synchronized void failed(Bucket.UnavailableException cause) throws IOException {
        if (!failing) {
            failing = true;
            timeout.start(TIMEOUT);
        }
        if (timeout.hasEnded()) {
            throw cause;
        }
        if (untilNextMessage.hasEnded()) {
            untilNextMessage.start(Duration.ofMinutes(1));
            messages.accept("waiting for the bucket, at most " + TIMEOUT.toMinutes() + " minutes in all: "
                    + cause.getMessage());
        }
    }
}
