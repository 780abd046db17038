package io.blockdb.server.transactions;

import io.blockdb.service.ErrorCode;
import org.jspecify.annotations.Nullable;

/** A transaction has ended, or another request uses it. */
public final class NotOpenException extends RuntimeException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    private final @Nullable String state;

    NotOpenException(@Nullable String state, String message) {
        super(message, null, false, false);
        this.state = state;
    }

    /** {@code committed} or {@code aborted}; null if another request uses the transaction. */
    public @Nullable String state() {
        return state;
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.CONFLICT;
    }
}
