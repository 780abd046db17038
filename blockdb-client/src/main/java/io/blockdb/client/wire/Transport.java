package io.blockdb.client.wire;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Carries requests to servers, and knows how long its program waits. {@link RetryingCall} decides what may be repeated.
 *
 * <p>Threading: any thread.
 */
public interface Transport {
    /** Sends a request once. The future fails with a {@link CallException}. Cancelling it ends the exchange. */
    CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token);

    /** The token for the next attempt, or null. */
    @Nullable
    String token();

    /** The patience for a call that begins now. */
    RetryPolicy retryPolicy();

    /** Runs the next attempt after a pause. */
    void after(Duration pause, Runnable attempt);

    /** A unique key that nobody can guess. */
    String newIdempotencyKey();

    /** How long a program waits for one call. */
    interface RetryPolicy {
        /** The pause after a failure that allows another attempt; null to give up. */
        @Nullable
        Duration pauseAfter(CallException failure);
    }
}
