package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A call failed. The subclass says what that means:
 *
 * <ul>
 *   <li>{@link RefusedException}: the server said no; nothing was written.
 *   <li>{@link UnreachableException}: no server answered; nothing was written.
 *   <li>{@link OutcomeUnknownException}: it is not known whether a write was carried out.
 *   <li>{@link MalformedAnswerException}: the answer does not follow the protocol.
 *   <li>{@link UnprovedException}, {@link StaleCheckpointException}, {@link LedgerConflictException}: the server's
 *       proof failed a check.
 * </ul>
 *
 * <p>Every other exception of this package, such as {@link IllegalArgumentException} or {@link IllegalStateException},
 * is a mistake of the calling program.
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
     * The exception for a call that has failed.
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
