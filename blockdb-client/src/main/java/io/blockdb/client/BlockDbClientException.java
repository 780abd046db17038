package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the exceptions for a failed call to a server. The subclass tells you what happened:
 * <ul>
 *   <li>{@link RefusedException}: the server rejected the request, and nothing was written.
 *   <li>{@link UnreachableException}: no server responded, and nothing was written.
 *   <li>{@link OutcomeUnknownException}: a write may or may not have committed.
 *   <li>{@link MalformedAnswerException}: the response violates the protocol.
 *   <li>{@link UnprovedException}, {@link StaleCheckpointException}, {@link LedgerConflictException}: the server's
 *       proof failed a check.
 * </ul>
 *
 * <p>If the {@link CheckpointStore} cannot be read or written, the client throws an
 * {@link java.io.UncheckedIOException}. Any other exception, such as {@link IllegalArgumentException} or
 * {@link IllegalStateException}, indicates a bug in the calling program.
 */
public abstract sealed class BlockDbClientException extends RuntimeException
        permits RefusedException,
                UnreachableException,
                OutcomeUnknownException,
                MalformedAnswerException,
                UnprovedException,
                StaleCheckpointException,
                LedgerConflictException {
    private static final long serialVersionUID = 1L;

    BlockDbClientException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * Converts the failure of a low-level call to the matching public exception.
     *
     * @hidden
     */
    @Internal
    public static BlockDbClientException of(CallException failure) {
        ApiProblem problem = failure.problem();
        String message = String.valueOf(failure.getMessage());
        BlockDbClientException reason = switch (failure.kind()) {
            case UNUSABLE, NOT_SENT, UNANSWERED -> new UnreachableException(message, failure.getCause());
            case REFUSED -> new RefusedException(Objects.requireNonNull(problem));
            case MALFORMED ->
                new MalformedAnswerException(
                        problem != null && problem.status() >= 300
                                ? message + ": a redirect is not followed; give the client its target"
                                : message,
                        failure.getCause());
        };
        return failure.isInDoubt() ? OutcomeUnknownException.of(failure.request(), reason) : reason;
    }
}
