package io.blockdb.client.wire;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests, and supplies the token and retry policy of a front end such as the Java client or the command
 * line. {@link RetryingCall} decides which failures may be retried.
 *
 * <p>Implementations must be thread-safe.
 */
public interface Transport {
    /**
     * Sends a request once, without retries. The future fails with a {@link CallException}, and cancelling it aborts
     * the exchange.
     */
    CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token);

    /** Returns the bearer token for the next attempt, or null to send none. */
    @Nullable
    String token();

    /** Returns a new retry policy for a call that begins now. */
    RetryPolicy retryPolicy();

    /** Runs a call's next attempt after a backoff pause. */
    void after(Duration pause, Runnable attempt);

    /** Returns a new idempotency key, which is unique and unguessable. */
    String newIdempotencyKey();

    /** Decides how long one call backs off between attempts, and when it gives up. */
    interface RetryPolicy {
        /** Returns the pause before retrying after a retryable failure, or null to give up. */
        @Nullable
        Duration pauseAfter(CallException failure);
    }
}
