package io.blockdb.client;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if no server responds in time, even after retries, or if the call is aborted by an interrupt or by closing the
 * client. Nothing was written: a write that may have committed throws an {@link OutcomeUnknownException} instead.
 */
public final class UnreachableException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    UnreachableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
