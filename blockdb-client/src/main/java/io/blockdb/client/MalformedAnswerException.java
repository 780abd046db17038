package io.blockdb.client;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a response violates the protocol. It may come from another program, a failing proxy, a server version that
 * this client does not support, or a malicious server. Only reads throw this exception directly. A write throws an
 * {@link OutcomeUnknownException} with this exception as its cause.
 */
public final class MalformedAnswerException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    MalformedAnswerException(String message) {
        this(message, null);
    }

    MalformedAnswerException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
