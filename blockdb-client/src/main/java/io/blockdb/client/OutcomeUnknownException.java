package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.wire.ApiRequest;
import org.jspecify.annotations.Nullable;

/**
 * It is not known whether a write was carried out. It was sent, but no valid answer arrived, even after all retries
 * that were safe. Or it is a verified write that the server has confirmed, and its check has failed with the cause of
 * this exception.
 *
 * <p>Repeating the same call is safe in write-once tables. Elsewhere it is safe for 24 hours with the same
 * {@link #idempotencyKey}, given to {@link Batch#idempotencyKey(String)}, and the same operations: the server then
 * answers a write that was carried out with its commit, and does not repeat it.
 */
public final class OutcomeUnknownException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String idempotencyKey;

    private OutcomeUnknownException(String message, @Nullable String idempotencyKey, Throwable cause) {
        super(message, cause);
        this.idempotencyKey = idempotencyKey;
    }

    /** The exception for a call that failed with the given cause. */
    static OutcomeUnknownException of(ApiRequest call, Throwable cause) {
        String repeat = call.idempotencyKey() != null
                ? "repeating it with the idempotency key " + call.idempotencyKey() + " is safe for 24 hours"
                : call.repeat() == ApiRequest.Idempotency.SAFE_WRITE
                        ? "repeating it is safe"
                        : "check the current state before you repeat it";
        return new OutcomeUnknownException(
                "it is not known whether " + call + " was carried out; " + repeat + ". Last failure: "
                        + cause.getMessage(),
                call.idempotencyKey(),
                cause);
    }

    /**
     * The exception for a write that the server has confirmed and not proved.
     *
     * @hidden
     */
    @Internal
    public static OutcomeUnknownException unproved(String write, @Nullable String idempotencyKey, Throwable cause) {
        return new OutcomeUnknownException(
                write + " is acknowledged, not verified. It was perhaps carried out: "
                        + String.valueOf(cause.getMessage()).replaceFirst("\\.$", "")
                        + ". Do not repeat it under another id before you have checked the current state",
                idempotencyKey,
                cause);
    }

    /** The idempotency key that was sent with the write; null if there was none. */
    public @Nullable String idempotencyKey() {
        return idempotencyKey;
    }
}
