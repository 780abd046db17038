package io.blockdb.server.transactions;

import io.blockdb.service.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Thrown if a request cannot use a transaction, because it has ended or another request is using it. */
public final class NotOpenException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final @Nullable String state;

    NotOpenException(@Nullable String state, String message) {
        super(message, null, false, false);
        this.state = state;
    }

    /**
     * Returns how the transaction ended, {@code committed} or {@code aborted}; null if it is in use by another request.
     */
    public @Nullable String state() {
        return state;
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.CONFLICT;
    }
}
