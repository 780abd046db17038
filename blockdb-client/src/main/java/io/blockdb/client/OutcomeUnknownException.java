package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.wire.ApiRequest;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a write may or may not have committed. Either the write was sent but no valid response arrived, even after
 * all safe retries, or the server acknowledged a verified write whose proof then failed its check. The cause describes
 * the failure.
 *
 * <p>Repeating a put is safe in write-once tables. In other tables, resend the same operations within 24 hours, and
 * pass this exception's {@link #idempotencyKey} to {@link Batch#idempotencyKey(String)}. If the write has already
 * committed, the server then returns the original commit and writes nothing.
 */
public final class OutcomeUnknownException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String idempotencyKey;

    private OutcomeUnknownException(String message, @Nullable String idempotencyKey, Throwable cause) {
        super(message, cause);
        this.idempotencyKey = idempotencyKey;
    }

    /**
     * Creates the exception for a write request with an unknown outcome. The message says whether and how the request
     * can safely be repeated.
     */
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
     * Creates the exception for a verified write that the server has acknowledged but not proved.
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

    /** Returns the idempotency key that was sent with the write, or null if it had none. */
    public @Nullable String idempotencyKey() {
        return idempotencyKey;
    }
}
