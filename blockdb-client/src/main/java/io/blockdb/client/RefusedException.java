package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.service.ErrorCode;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if the server rejects a request, with the reason that it gave in {@code application/problem+json}. If the
 * request was a write, nothing was written. The client has already retried if the error was temporary.
 */
public final class RefusedException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    private final transient ApiProblem problem;

    RefusedException(ApiProblem problem) {
        super(problem.error() + " (" + problem.status() + "): " + problem.message(), null);
        this.problem = problem;
    }

    /**
     * Creates the exception for a read at a point in time that the database does not have.
     *
     * @hidden
     */
    @Internal
    public static RefusedException missingMoment(String message) {
        return new RefusedException(ApiProblem.missingMoment(message));
    }

    /**
     * Creates the exception for a put of a write-once key that already exists.
     *
     * @hidden
     */
    @Internal
    public static RefusedException duplicateKey(String message) {
        return new RefusedException(ApiProblem.of(409, "DuplicateKey", message));
    }

    /**
     * Returns the server's error message, without the error name and status.
     *
     * @hidden
     */
    @Internal
    public String detail() {
        return problem.message();
    }

    /** Returns the HTTP status of the response, 400 to 599. */
    public int status() {
        return problem.status();
    }

    /**
     * Returns the name of the error, as listed in the server's documentation: {@code DuplicateKey}, {@code Conflict},
     * {@code Erased}, {@code Forbidden}, {@code DiskFull} and so on.
     */
    public String error() {
        return problem.error();
    }

    /**
     * Returns whether a key of a write-once table already has another value. For a caller who may not read the table,
     * this is also true if the value is the same. Most callers need to handle this case.
     */
    public boolean isDuplicateKey() {
        return error().equals("DuplicateKey");
    }

    /**
     * Returns whether a read requested a point in time that does not exist: a future timestamp, or a block that the
     * ledger does not have.
     */
    public boolean isMissingMoment() {
        return problem.isMissingMoment();
    }

    /** Returns whether a write's condition, such as one set with {@link Batch#expect}, did not hold. */
    public boolean isConditionFailed() {
        return "CONDITION_FAILED".equals(problem.reason());
    }

    /**
     * Returns whether a transaction failed because of a conflict, a deadlock or a lock timeout, or because the server
     * aborted it. Retrying in a new transaction may succeed.
     */
    public boolean isTransactionConflict() {
        return isConditionFailed()
                || problem.code() == ErrorCode.DEADLOCK
                || problem.code() == ErrorCode.LOCKED
                || problem.isTransactionAborted();
    }

    /** Returns whether the write violates a unique index, because another key has the same values in its fields. */
    public boolean isDuplicateValue() {
        return "DUPLICATE_VALUE".equals(problem.reason());
    }

    /**
     * Returns whether a value violates its table's {@linkplain BlockDbClient#setRule constraint}. The message names the
     * part of the constraint that failed.
     */
    public boolean isRuleViolated() {
        return "RULE_VIOLATED".equals(problem.reason());
    }

    /** Returns whether an erasure was rejected because of a retention rule or a legal hold. */
    public boolean isRetained() {
        return "RETAINED".equals(problem.reason());
    }

    /**
     * Returns the sequence number of the newest revision of the key whose condition failed, or that of the erasure if
     * that revision's value was erased. Returns -1 if that key is absent, or if the request was rejected for another
     * reason.
     */
    public long currentSequence() {
        return problem.currentSequence();
    }

    /**
     * Returns the zero-based indexes of the batch's operations that caused the rejection, or an empty list if the
     * request was rejected as a whole.
     */
    public List<Integer> operations() {
        return problem.operations();
    }

    /**
     * Returns the sequence number of the entry that erased the requested value, or -1 if the request was rejected for
     * another reason.
     */
    public long erasureSequence() {
        return problem.erasureSequence();
    }

    /**
     * Returns how long the server asks the client to wait before retrying ({@code Retry-After}), or null if it does not
     * say.
     */
    public @Nullable Duration retryAfter() {
        return problem.retryAfter();
    }
}
