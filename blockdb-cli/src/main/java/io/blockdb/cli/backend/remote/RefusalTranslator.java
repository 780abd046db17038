package io.blockdb.cli.backend.remote;

import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.RefusedException;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** Turns a server's error responses into the exceptions that the embedded engine would throw. */
public final class RefusalTranslator {
    private RefusalTranslator() {}

    /**
     * Translates a failed call. If the engine's equivalent exception is unchecked, this method throws it. Otherwise it
     * returns the {@link IOException} for the caller to throw.
     */
    public static IOException of(CallException failure) {
        ApiProblem problem = failure.problem();
        if (problem == null || !problem.ours() || problem.status() >= 500) {
            return failure;
        }
        String message = problem.message();
        if (failure.isInDoubt()) {
            return new CallException(CallException.Kind.UNANSWERED, failure.request(), inDoubtMessage(problem), failure)
                    .inDoubt(true);
        }
        if (problem.code() == ErrorCode.DUPLICATE_KEY) {
            // For a single put, the response does not list the failed operation. There is only one, so its index is 0.
            boolean single = failure.request().path().startsWith("/api/v1/put");
            throw new DuplicateKeyException(single ? List.of(0) : problem.operations(), message);
        }
        for (RefusedException.Reason reason : RefusedException.Reason.values()) {
            if (reason.name().equals(problem.reason())) {
                throw new RefusedException(reason, problem.operations(), message);
            }
        }
        return switch (problem.code()) {
            case ERASED -> throw new ErasedException(problem.erasureSequence());
            case INVALID, TOO_LARGE -> throw new IllegalArgumentException(message, failure);
            case FORBIDDEN -> new NotAllowedException(message);
            default -> failure;
        };
    }

    private static String inDoubtMessage(ApiProblem problem) {
        return problem.code() == ErrorCode.DUPLICATE_KEY
                ? "the response was lost, and you may not read this key: it is not known whether the value was written,"
                        + " or the key already had another one"
                : "the response was lost, so it is not known whether the request was carried out; the retry was rejected: "
                        + problem.message();
    }

    /**
     * Translates a failed write. A NOT_FOUND error without a reason means that a key to be deleted is absent. Other
     * failures are handled by {@link #of}.
     */
    static IOException ofWrite(CallException failure) {
        if (failure.code() == ErrorCode.NOT_FOUND
                && Objects.requireNonNull(failure.problem()).reason() == null) {
            throw new RefusedException(
                    RefusedException.Reason.KEY_ABSENT, List.of(), String.valueOf(failure.getMessage()));
        }
        return of(failure);
    }
}
