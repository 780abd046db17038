package io.blockdb.db.stateproofs;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The outcome of one attempt by a proof request to obtain a signed confirmation of a sufficiently recent table root.
 */
sealed interface ConfirmationAttempt {
    /** The attempt succeeded. The caller must release the prover's runs. */
    record Confirmed(PageProver prover) implements ConfirmationAttempt {}

    /**
     * The table needs a new root, but the rate limit allows one only {@code pauseNanos} from now. {@code rootSequence}
     * is the sequence of the table's newest entry in {@code _state}.
     */
    record TooEarly(long rootSequence, long pauseNanos) implements ConfirmationAttempt {
        /** Sleeps for the pause. An interrupt does not end it, and the interrupt flag is preserved. */
        void await() {
            new CompletableFuture<Boolean>()
                    .completeOnTimeout(true, pauseNanos, TimeUnit.NANOSECONDS)
                    .join();
        }
    }

    /** Another member committed a root first, and that root is too old for the request. The caller retries. */
    record Overtaken() implements ConfirmationAttempt {}
}
